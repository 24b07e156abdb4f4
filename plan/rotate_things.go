package plan

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"hardway/artifact"
	"hardway/cluster"
	"hardway/controlplane"
	"hardway/pki"
	"hardway/rotate"
)

// rotation is a thing with how it is turned in the work directory, and what has to be so in the cluster.
type rotation struct {
	thing rotate.Thing
	how   Rotating
	// reached is how far the work directory is; turn gives the files for a way from one state to the next.
	reached func() (pki.Rotation, error)
	turn    func(from, to pki.Rotation) (write []artifact.Local, gone []string, err error)
	// hasSigned: the next one does not sign, and did before it was taken back.
	hasSigned func() bool
	// settle waits, once hosts hold what they should, for what no gate asks.
	settle func(ctx context.Context) error
	// mayUse is an error with everything that would refuse the next one.
	mayUse func(ctx context.Context) error
	// mayForget is an error with everything that still depends on the old one. Where only time has to pass, it says until when.
	mayForget func(ctx context.Context) (wait string, err error)
	// mayUndo is the same of the next one, where prepare is taken back: it has made nothing, or it is seen to here.
	mayUndo func(ctx context.Context) error
}

func (e *Env) rotation(t rotate.Thing, how Rotating) rotation {
	r := rotation{
		thing: t, how: how,
		reached: func() (pki.Rotation, error) { return e.store().Rotation(t.Name), nil },
		turn: func(from, to pki.Rotation) ([]artifact.Local, []string, error) {
			return e.store().Turn(t.Name, from, to, e.Now())
		},
		hasSigned: func() bool { return e.store().NextHasSigned(t.Name) },
		settle:    func(context.Context) error { return nil },
		mayUse:    func(context.Context) error { return nil },
		mayForget: func(context.Context) (string, error) { return "", nil },
		mayUndo:   func(context.Context) error { return nil },
	}
	switch t.Name {
	case pki.Kubernetes:
		e.seesToPeople(&r)
	case pki.Etcd:
		r.mayForget = func(ctx context.Context) (string, error) { return "", e.shownByServers(ctx, t.Name) }
		r.mayUndo = func(ctx context.Context) error { return e.shownByServers(ctx, t.Name) }
	case pki.FrontProxy:
		r.settle = func(ctx context.Context) error { return e.trustInside(ctx, t.Name) }
	case pki.ServiceAccount:
		r.turn = e.turnTokenKey
		r.mayForget = func(ctx context.Context) (string, error) { return e.tokensEnd(ctx, how) }
		r.mayUndo = func(ctx context.Context) error {
			if !e.store().NextHasSigned(t.Name) {
				return nil
			}
			_, err := e.tokensEnd(ctx, Rotating{Stage: rotate.Finish, RevokeTokens: how.RevokeTokens, RestartWorkloads: how.RestartWorkloads})
			return err // asked for by its stage it never says until when, but fails
		}
	case rotate.EncryptionKey:
		r.reached = func() (pki.Rotation, error) { return controlplane.EncryptionRotation(e.Work) }
		r.turn = func(from, to pki.Rotation) ([]artifact.Local, []string, error) {
			file, err := controlplane.TurnEncryption(e.Work, from, to, e.Rand)
			return []artifact.Local{file}, nil, err
		}
		r.settle = e.settleEncryption
		r.mayForget = func(ctx context.Context) (string, error) { return "", e.storedAnew(ctx) }
	}
	return r
}

// seesToPeople is what the authority of the API needs besides: people, pods and kubelets go by it.
func (e *Env) seesToPeople(r *rotation) {
	r.settle = func(ctx context.Context) error {
		if err := e.awaitRoots(ctx); err != nil {
			return err
		}
		e.meetKubelets(ctx)
		if err := e.trustInside(ctx, r.thing.Name); err != nil {
			return err
		}
		return e.awaitAddOns(ctx)
	}
	r.mayUse = func(ctx context.Context) error {
		if err := e.trustedByPeople(ctx); err != nil {
			return err
		}
		return e.renewRoots(ctx, r.how.RestartWorkloads)
	}
	r.mayForget = func(ctx context.Context) (string, error) {
		_, old, err := e.store().Promoted(r.thing.Name)
		return "", errors.Join(err, e.shownByPeople(ctx, old), e.shownByServers(ctx, r.thing.Name))
	}
	r.mayUndo = func(ctx context.Context) error {
		next, err := e.store().Following(r.thing.Name)
		return errors.Join(err, e.shownByPeople(ctx, next), e.shownByServers(ctx, r.thing.Name))
	}
}

// within asks again until nothing is left to wait for, or time is up: left is what that is, for a person.
func (e *Env) within(ctx context.Context, limit time.Duration, ask func(context.Context) (left []cluster.Problem, err error)) error {
	const pause = time.Second
	told := ""
	for end := time.Now().Add(limit); ; {
		left, err := ask(ctx)
		if err != nil || len(left) == 0 {
			return err
		}
		if !time.Now().Before(end) {
			return cluster.Problems(left)
		}
		if left[0].Message != told {
			told = left[0].Message
			e.tell("", left[0].Host, "waiting: "+left[0].Subject+" "+told)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pause):
		}
	}
}

// untilNone asks again until nothing is left. Many take long: time is up when there have not got fewer for as long as the limit.
func (e *Env) untilNone(ctx context.Context, limit time.Duration, ask func(context.Context) (left int, waiting []cluster.Problem, err error)) error {
	for least := math.MaxInt; least > 0; {
		err := e.within(ctx, limit, func(ctx context.Context) ([]cluster.Problem, error) {
			left, waiting, err := ask(ctx)
			if err != nil || left < least {
				least = left
				return nil, err
			}
			return waiting, nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// thingOf is what can be rotated by its name.
func thingOf(name string) rotate.Thing {
	things := rotate.Things()
	return things[slices.IndexFunc(things, func(t rotate.Thing) bool { return t.Name == name })]
}

func rotateCommand(name string) string { return thingOf(name).Command() }
