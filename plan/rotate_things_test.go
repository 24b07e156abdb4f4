package plan

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"hardway/cluster"
)

// Whoever gets fewer has as much time again; who does not is told what is left.
func TestTimeIsUpWhenNothingGetsFewer(t *testing.T) {
	for name, c := range map[string]struct {
		// gone is when one of three is.
		gone  []time.Duration
		fails bool
		want  time.Duration
	}{
		"one after the other": {[]time.Duration{8 * time.Second, 16 * time.Second, 24 * time.Second}, false, 24 * time.Second},
		"one stays":           {[]time.Duration{8 * time.Second, 16 * time.Second}, true, 26 * time.Second},
		"there are none":      {[]time.Duration{0, 0, 0}, false, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				err := (&Env{}).untilNone(t.Context(), 10*time.Second, func(context.Context) (int, []cluster.Problem, error) {
					left := 3
					for _, at := range c.gone {
						if time.Since(began) >= at {
							left--
						}
					}
					return left, []cluster.Problem{{Message: "is there"}}, nil
				})
				if took := time.Since(began); (err != nil) != c.fails || took < c.want || took > c.want+2*time.Second {
					t.Errorf("after %v, want %v: %v", took, c.want, err)
				}
			})
		})
	}
}
