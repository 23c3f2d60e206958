package workflows

import (
	"context"
	"errors"
	"testing"
	"time"

	"orrery"
)

// awaitPart starts a handler that waits for a job of its own worker, and returns that job's result or the refusal.
func (s *scene) awaitPart(slots int) string {
	s.slots = slots
	part := s.child("part")
	s.start(func(ctx context.Context) (string, error) {
		result, err := must(part.Submit(ctx, s.client, "", nil)).Result(ctx)
		if refusal, ok := errors.AsType[*orrery.RefusedError](err); ok {
			return refusal.Detail, nil
		}
		return result, err
	})
	s.completes("part")
	return must(s.job.Result(s.t.Context()))
}

func TestAWaitForAResultIsRefusedIfItsHandlerHasTheOnlySlot(t *testing.T) {
	refusal := newScene(t).awaitPart(1)
	contains(t, refusal, "slots of its worker")
	contains(t, refusal, "orrery.Call")
}

func TestAWaitForAResultGoesOnWithAFreeSlot(t *testing.T) {
	equal(t, newScene(t).awaitPart(2), "part")
}

func TestAWaitWithADeadlineEndsThereAlthoughItsHandlerHasTheOnlySlot(t *testing.T) {
	s := newScene(t)
	s.slots = 1
	part := s.child("part")
	s.start(func(ctx context.Context) (string, error) {
		job := must(part.Submit(ctx, s.client, "", nil))
		ctx, cancel := context.WithTimeout(ctx, 1500*time.Millisecond)
		defer cancel()
		if _, err := job.Result(ctx); !errors.Is(err, context.DeadlineExceeded) {
			return "", err
		}
		return "", nil
	})
	s.completes("part")
}

func TestAWaitInTheBackgroundGetsItsResultAfterItsHandlerHasEnded(t *testing.T) {
	s := newScene(t)
	s.slots = 1
	part := s.child("part")
	later := make(chan error, 1)
	s.start(func(ctx context.Context) (string, error) {
		job := must(part.Submit(ctx, s.client, "", nil))
		go func() {
			_, err := job.Result(context.WithoutCancel(ctx))
			later <- err
		}()
		time.Sleep(1500 * time.Millisecond)
		return "", nil
	})
	equal(t, <-later, nil)
}
