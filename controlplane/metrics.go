package controlplane

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"maps"
	"net/http"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"hardway/cluster"
)

// Self is what an API server says of itself in its metrics.
type Self struct {
	// Started is when its process began, Now its clock.
	Started, Now time.Time
	// Encryption is the SHA-256, in lower-case hex, of the configuration of encryption that it goes by.
	Encryption string
}

// metricsBytes bounds an answer: that of a busy API server has some ten megabytes.
const metricsBytes = 256 << 20

// The metrics that are read, as https://kubernetes.io/docs/reference/instrumentation/metrics/ has them.
const (
	startMetric      = "process_start_time_seconds"
	encryptionMetric = "apiserver_encryption_config_controller_last_config_info"
)

// AskSelf asks the API server of a master; config is that of a client who may read its metrics.
func AskSelf(ctx context.Context, node cluster.Node, config *tls.Config, dial DialFunc) (Self, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*healthTimeout)
	defer cancel()
	response, err := ask(ctx, node, config, dial, "/metrics", nil)
	if err != nil {
		return Self{}, fmt.Errorf("%s: its API server gives no metrics: %w", node.Name, err)
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return Self{}, fmt.Errorf("%s: its API server gives no metrics: %s", node.Name, response.Status)
	}
	self, err := readSelf(io.LimitReader(response.Body, metricsBytes))
	if err != nil {
		return Self{}, fmt.Errorf("%s: failed to read the metrics of its API server: %w", node.Name, err)
	}
	self.Now, err = http.ParseTime(response.Header.Get("Date"))
	return self, err
}

// ask sends one request to the API server of a master, over a connection of its own.
func ask(ctx context.Context, node cluster.Node, config *tls.Config, dial DialFunc, path string, header http.Header) (*http.Response, error) {
	at := Ready(node)
	config = config.Clone()
	config.ServerName = at.ServerName
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+at.Address+path, nil)
	if err != nil {
		return nil, err
	}
	maps.Copy(request.Header, header)
	transport := &http.Transport{TLSClientConfig: config, DisableKeepAlives: true, DialContext: dial}
	return transport.RoundTrip(request)
}

func readSelf(text io.Reader) (Self, error) {
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(text)
	if err != nil {
		return Self{}, err
	}
	started := families[startMetric].GetMetric()
	if len(started) == 0 {
		return Self{}, fmt.Errorf("it has no %s", startMetric)
	}
	self := Self{Started: time.UnixMilli(int64(started[0].GetGauge().GetValue() * 1000))}
	for _, m := range families[encryptionMetric].GetMetric() {
		self.Encryption = digestIn(m.GetLabel())
	}
	return self, nil
}

// digestIn is the hash among labels, which is written as sha256:<hex>.
func digestIn(labels []*dto.LabelPair) string {
	for _, l := range labels {
		if l.GetName() == "hash" && len(l.GetValue()) > len("sha256:") {
			return l.GetValue()[len("sha256:"):]
		}
	}
	return ""
}
