package artifact

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/coreos/go-systemd/v22/unit"
)

// InputsVariable is the environment variable that carries the hash of what a unit reads only at its start. A unit is
// stale when the value in its rendered file differs from the one in /proc/<MainPID>/environ.
const InputsVariable = "HARDWAY_INPUTS"

// UnitDir is where units of hardway stand on a host.
const UnitDir = "/etc/systemd/system"

// HelperDir is where scripts of hardway stand on a host that its units run.
const HelperDir = "/usr/local/lib/hardway"

// HelperUnitDir is where units stand that work beside the services, such as timers: systemd looks there for those of the administrator's
// software, and they are none of the services that hardway starts in turn.
const HelperUnitDir = "/usr/local/lib/systemd/system"

// Flag is one --name=value of a command line.
type Flag struct {
	Name, Value string
	// Inert: the running process does not depend on the value (etcd's --initial-cluster-token counts only for the very
	// first start), so a change of it makes no unit stale.
	Inert bool
}

// String is the flag as it is written.
func (f Flag) String() string { return "--" + f.Name + "=" + f.Value }

// Service is a systemd service as data.
type Service struct {
	// Name is the unit's name with its suffix, as in etcd.service.
	Name          string
	Description   string
	Documentation string
	After, Wants  []string
	// Binary is the absolute path of the executable, Version what it should be: both are inputs.
	Binary, Version string
	Flags           []Flag
	// UnitOptions are further lines of [Unit], Options of [Service], in order.
	UnitOptions, Options []Option
}

// Option is one Name=Value line of a unit's section. Inert is as for a Flag.
type Option struct {
	Name, Value string
	Inert       bool
}

// File renders the service with the hash of its inputs: its own definition without what is inert, its binary's version,
// and every file of files that the reads say this unit reads only at start. files may hold more than the unit reads.
func (s Service) File(component string, files []File, reads []Read) (File, error) {
	inputs, err := s.inputs(files, reads)
	if err != nil {
		return File{}, fmt.Errorf("failed to hash the inputs of %s: %w", s.Name, err)
	}
	text, err := s.Text(inputs)
	if err != nil {
		return File{}, err
	}
	// 0600: CIS wants units unreadable for others.
	return File{Path: UnitDir + "/" + s.Name, Mode: 0o600, Component: component, Content: Bytes(text)}, nil
}

func (s Service) options(flags []Flag, inputs string) []*unit.UnitOption {
	out := []*unit.UnitOption{unit.NewUnitOption("Unit", "Description", s.Description)}
	if s.Documentation != "" {
		out = append(out, unit.NewUnitOption("Unit", "Documentation", s.Documentation))
	}
	for _, order := range []struct {
		name  string
		units []string
	}{{"Wants", s.Wants}, {"After", s.After}} {
		if len(order.units) > 0 {
			out = append(out, unit.NewUnitOption("Unit", order.name, strings.Join(order.units, " ")))
		}
	}
	for _, o := range s.UnitOptions {
		out = append(out, unit.NewUnitOption("Unit", o.Name, o.Value))
	}
	out = append(out, unit.NewUnitOption("Service", "Environment", InputsVariable+"="+inputs))
	out = append(out, unit.NewUnitOption("Service", "ExecStart", commandLine(s.Binary, flags)))
	for _, o := range s.Options {
		out = append(out, unit.NewUnitOption("Service", o.Name, o.Value))
	}
	return append(out, unit.NewUnitOption("Install", "WantedBy", "multi-user.target"))
}

// commandLine puts one flag on a line, so that a person can read it and a review shows the one that changed.
func commandLine(binary string, flags []Flag) string {
	words := []string{binary}
	for _, f := range flags {
		words = append(words, f.String())
	}
	return strings.Join(words, " \\\n  ")
}

func (s Service) inputs(files []File, reads []Read) (string, error) {
	definition, err := s.Definition()
	if err != nil {
		return "", err
	}
	return Inputs(s.Name, definition, files, reads)
}

// Text is the unit as it is written, with inputs as the hash of what it reads only at start.
func (s Service) Text(inputs string) ([]byte, error) {
	text, err := io.ReadAll(unit.Serialize(s.options(s.Flags, inputs)))
	if err != nil {
		return nil, fmt.Errorf("failed to render %s: %w", s.Name, err)
	}
	return text, nil
}

// Definition is the part of the inputs that is the service itself: all but what is inert, with its binary's version.
func (s Service) Definition() ([]byte, error) {
	live := slices.DeleteFunc(slices.Clone(s.Flags), func(f Flag) bool { return f.Inert })
	s.Options = slices.DeleteFunc(slices.Clone(s.Options), func(o Option) bool { return o.Inert })
	return io.ReadAll(unit.Serialize(s.options(live, s.Version)))
}

// certificates is those of a file, of which there is one at least.
func certificates(c Content) ([]*x509.Certificate, error) {
	data, err := ReadAll(c)
	if err != nil {
		return nil, err
	}
	var der []byte
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		der = append(der, block.Bytes...)
	}
	certs, err := x509.ParseCertificates(der)
	if err == nil && len(certs) == 0 {
		err = errors.New("it holds no certificate")
	}
	return certs, err
}

// issuer is the key that has signed the first certificate of a file, as that names it (RFC 5280, 4.2.1.1): two generations of an
// authority have one name.
func issuer(c Content) (string, error) {
	certs, err := certificates(c)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("%X", certs[0].AuthorityKeyId), nil
}

// newest is the last certificate of a trust bundle: authorities stand there in the order in which they sign.
func newest(c Content) (string, error) {
	certs, err := certificates(c)
	if err != nil {
		return "", err
	}
	return Digest(certs[len(certs)-1].Raw), nil
}

// inputs is what of a file is part of a unit's inputs, by what a change of it needs; the rest is none.
var inputs = map[Effect]func(Content) (string, error){Restart: Content.SHA256, RestartForIssuer: issuer, RestartForTrust: newest}

// AtStart is the files of which a unit's inputs hold something, by their path, each with what a change of it needs. Of certificates it is not
// more than who has signed them, or is trusted anew; a key changes with its certificate.
func AtStart(unitName string, reads []Read) map[string]Effect {
	effects := map[string]Effect{}
	for _, r := range reads {
		counts := r.Effect == Restart || inputs[r.Effect] != nil && path.Ext(r.Path) == ".crt"
		if r.Unit == unitName && counts && effects[r.Path] != Restart {
			effects[r.Path] = r.Effect
		}
	}
	return effects
}

// Inputs hashes a unit's definition together with what it has to know anew of files when that changes.
func Inputs(unitName string, definition []byte, files []File, reads []Read) (string, error) {
	effects := AtStart(unitName, reads)
	lines := []string{Digest(definition)}
	for _, f := range files {
		of := inputs[effects[f.Path]]
		if of == nil || f.IsDir() {
			continue
		}
		input, err := of(f.Content)
		if err != nil {
			return "", fmt.Errorf("%s: %w", f.Path, err)
		}
		lines = append(lines, input+" "+f.Path)
	}
	slices.Sort(lines)
	return Digest([]byte(strings.Join(lines, "\n"))), nil
}
