package workflows

import (
	"context"
	"sync/atomic"
	"testing"

	"orrery"
)

func TestHeldJobUndoesNothingAndGoesOn(t *testing.T) {
	for name, accept := range map[string]bool{"after a rollback": false, "once the change is accepted": true} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t)
			refund, pack := s.child("refund"), s.child("pack")
			var payload atomic.Value
			payload.Store("old")
			s.start(func(ctx context.Context) (string, error) {
				must(orrery.StepWith(ctx, "charge", s.effect("charge"), &options{Undo: refund.Undo(nil)}))
				must(pack.Call(ctx, payload.Load().(string), nil))
				return orrery.Step(ctx, "ship", s.effect(must(orrery.WaitFor[string](ctx, "approval", nil))))
			})
			s.awaitSuspension("approval", 1)
			payload.Store("new")
			s.signal("approval", "ship")
			s.strays("charge, pack old")
			if !accept {
				payload.Store("old")
			}
			s.eventually("the retry", func() bool { // The node also retries it by itself.
				_, err := s.job.RetryWith(t.Context(), orrery.RetryOptions{AcceptChange: accept})
				return err == nil || s.count("ship") > 0
			})
			s.completes("charge, pack old, ship")
		})
	}
}

// readAs reads a text as a T.
func readAs[T any](ctx context.Context, source, childName string) (err error) {
	child := orrery.JobType[string, T]{Name: childName}
	switch source {
	case "step":
		_, err = orrery.Step(ctx, "load", func(context.Context) (value T, _ error) { return value, nil })
	case "signal":
		_, err = orrery.WaitFor[T](ctx, "data", nil)
	case "child":
		_, err = child.Call(ctx, "", nil)
	case "fan-out":
		for one, readErr := range must(child.CallEach(ctx, orrery.Items([]string{""}), nil)).Children(ctx) {
			err = must(one, readErr).Err
		}
	}
	return err
}

func TestChangedTypeOfAResultHoldsTheJob(t *testing.T) {
	for _, source := range []string{"step", "signal", "child", "fan-out"} {
		t.Run(source, func(t *testing.T) {
			s := newScene(t)
			refund := s.child("refund")
			child := s.handle("load", func(context.Context, string) (string, error) { return "text", nil })
			var isChanged, hasRead atomic.Bool
			s.start(func(ctx context.Context) (string, error) {
				must(orrery.StepWith(ctx, "charge", s.effect("charge"), &options{Undo: refund.Undo(nil)}))
				approval := orrery.StartWaitFor[string](ctx, "approval", nil) // so the replay reaches all that is stored
				read := readAs[string]
				if isChanged.Load() {
					read = readAs[int]
				}
				if err := read(ctx, source, child.Name); err != nil {
					return "", err
				}
				hasRead.Store(true)
				return orrery.Step(ctx, "ship", s.effect(must(approval.Get(ctx))))
			})
			s.signal("data", "text")
			s.eventually("the read", hasRead.Load)
			s.awaitSuspension("approval", 1)
			isChanged.Store(true)
			s.signal("approval", "ship")
			contains(t, s.strays("charge").Message, "doesn't fit its Go type")
			isChanged.Store(false)
			s.eventually("the retry", func() bool {
				_, err := s.job.RetryWith(t.Context(), orrery.RetryOptions{})
				return err == nil || s.count("ship") > 0
			})
			s.completes("charge, ship")
		})
	}
}

func TestMalformedSignalsDoNotHoldTheJob(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		if _, err := orrery.WaitFor[int](ctx, "first", nil); err != nil {
			s.step(ctx, "ask again")
		}
		_, err := orrery.WaitFor[int](ctx, "second", nil)
		return "", err
	})
	s.signal("first", "text")
	s.awaitSuspension("second", 1)
	s.signal("second", "text")
	contains(t, s.fails("ask again").Error.Message, `can't read the body of the signal "second"`)
}
