package workflows

import (
	"context"
	"errors"
	"testing"

	"orrery"
)

func TestHeldChildIsCompletedByHand(t *testing.T) {
	s := newScene(t)
	refund := s.child("refund")
	pay := orrery.JobType[string, string]{Name: "pay-" + s.id, Retry: &orrery.Retry{Attempts: 1, Exhausted: orrery.ExhaustedHold}}
	ids := make(chan string, 1)
	s.handlers = append(s.handlers, pay.Handle(func(ctx context.Context, _ string) (string, error) {
		ids <- orrery.AttemptOf(ctx).JobID
		return "", errors.New("no answer")
	}))
	s.start(func(ctx context.Context) (string, error) {
		must(orrery.StepWith(ctx, "book", s.effect("book"), &options{Undo: refund.Undo(nil)}))
		return orrery.Step(ctx, "mail", s.effect(must(pay.Call(ctx, "", nil))))
	})
	child := pay.Job(s.client, <-ids)
	s.eventually("the hold", func() bool { return !must(child.Get(t.Context())).HeldSince.IsZero() })
	for range 2 {
		job := must(child.Complete(t.Context(), "paid", &orrery.CompleteOptions{IdempotencyKey: "once"}))
		equal(t, job.CompletedBy, "(anonymous)")
	}
	s.completes("book, paid")
	_, err := child.Complete(t.Context(), "paid", nil)
	contains(t, err.Error(), "already completed")
}
