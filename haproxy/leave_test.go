package haproxy_test

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"hardway/haproxy"
)

// Whoever leaves a drained server gives the others time to follow; who stays keeps nobody for ever.
func TestLeaveGoesOnWhileClientsLeave(t *testing.T) {
	for name, c := range map[string]struct {
		// leave is when one of four clients does.
		leave []time.Duration
		want  time.Duration
	}{
		"nobody leaves":         {nil, 10 * time.Second},
		"all leave soon":        {[]time.Duration{time.Second, time.Second, 2 * time.Second, 3 * time.Second}, 3 * time.Second},
		"two stay":              {[]time.Duration{4 * time.Second, 9 * time.Second}, 19 * time.Second},
		"they go on for longer": {[]time.Duration{9 * time.Second, 18 * time.Second, 27 * time.Second, time.Minute}, 30 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				r := haproxy.Runtime{Dial: func(context.Context, string, string) (net.Conn, error) {
					open := 4
					for _, at := range c.leave {
						if time.Since(began) >= at {
							open--
						}
					}
					return statistics(open), nil
				}}
				if err := r.Leave(t.Context(), "kmaster1"); err != nil {
					t.Fatal(err)
				}
				if took := time.Since(began); took < c.want || took > c.want+time.Second {
					t.Errorf("it waits for %v, want %v", took, c.want)
				}
			})
		})
	}
}

// statistics answers one question with how many connections lead to kmaster1.
func statistics(open int) net.Conn {
	here, there := net.Pipe()
	go func() {
		defer there.Close()
		_, _ = bufio.NewReader(there).ReadString('\n')
		_, _ = fmt.Fprintf(there, "# pxname,svname,scur\n%s,kmaster1,%d\n\n", haproxy.Backend, open)
	}()
	return here
}
