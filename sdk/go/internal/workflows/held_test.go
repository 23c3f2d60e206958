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
