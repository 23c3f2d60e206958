package orrery

import (
	"context"
	"slices"
	"testing"
	"time"
)

// reportsOfStopped runs a handler that stops its own attempt as a deploy does, and returns the steps and checkpoints
// that it reports.
func reportsOfStopped(t *testing.T, run func(ctx context.Context, stop func())) (stored []string) {
	node := newFakeNode(t)
	// A busy machine would miss the grace period of testJob.
	handler := JobType[any, any]{Name: "test"}.Handle(func(ctx context.Context, _ any) (any, error) {
		run(ctx, func() { must(attemptIn(ctx, "")).stop(ErrShutdown) })
		return "half", nil
	})
	node.attempts <- &assignment{Token: "t", Name: "test", Payload: "null"}
	node.start(WorkerOptions{Handlers: []Handler{handler}})
	for {
		switch report := receive(t, node.reports); report.Kind {
		case "step":
			stored = append(stored, report.Name)
		case "checkpoint":
			stored = append(stored, report.Kind)
		case "completed", "failed", "interrupted":
			equal(t, report.Kind, "interrupted")
			return stored
		}
	}
}

func do(ctx context.Context, name string, options *StepOptions[any], run func(context.Context)) {
	_, _ = StepWith(ctx, name, func(ctx context.Context) (any, error) { run(ctx); return nil, nil }, options)
}

func TestWhatCanHaveHeardOfAStopIsNotStored(t *testing.T) {
	for name, run := range map[string]func(ctx context.Context, stop func()){
		"its error": func(ctx context.Context, stop func()) {
			do(ctx, "count", nil, func(ctx context.Context) { stop(); _ = ctx.Err() })
		},
		"its cause": func(ctx context.Context, stop func()) {
			do(ctx, "count", nil, func(ctx context.Context) { stop(); _ = context.Cause(ctx) })
		},
		"a derived context": func(ctx context.Context, stop func()) {
			do(ctx, "count", nil, func(ctx context.Context) {
				derived, cancel := context.WithCancel(ctx)
				defer cancel()
				stop()
				<-derived.Done()
			})
		},
		"a closure": func(ctx context.Context, stop func()) {
			done := ctx.Done()
			do(ctx, "count", nil, func(context.Context) { stop(); <-done })
		},
		"the step around it": func(ctx context.Context, stop func()) {
			do(ctx, "outer", nil, func(outer context.Context) {
				do(outer, "count", nil, func(context.Context) { stop(); <-outer.Done() })
			})
		},
		"a refused inner step": func(ctx context.Context, stop func()) {
			do(ctx, "count", nil, func(ctx context.Context) { stop(); do(ctx, "row", nil, func(context.Context) {}) })
		},
		"a checkpoint after a look": func(ctx context.Context, stop func()) {
			stop()
			equal(t, Checkpoint(ctx, ctx.Err() != nil), ErrShutdown)
		},
		"a checkpoint after a refused step": func(ctx context.Context, stop func()) {
			stop()
			do(ctx, "row", nil, func(context.Context) {})
			equal(t, Checkpoint(ctx, 1), ErrShutdown)
		},
	} {
		t.Run(name, func(t *testing.T) { equal(t, len(reportsOfStopped(t, run)), 0) })
	}
}

func TestAPaymentThatIgnoresAStopIsStored(t *testing.T) {
	type spanKey struct{}
	stored := reportsOfStopped(t, func(ctx context.Context, stop func()) {
		ctx = context.WithValue(ctx, spanKey{}, 1)
		do(ctx, "look up", nil, func(ctx context.Context) { _ = ctx.Done() })
		do(ctx, "pay", &StepOptions[any]{Timeout: time.Hour}, func(ctx context.Context) {
			equal(t, ctx.Err(), nil)
			equal(t, ctx.Value(spanKey{}), any(1))
			stop()
			equal(t, context.WithoutCancel(ctx).Err(), nil)
		})
		equal(t, Checkpoint(ctx, 1), nil)
	})
	equal(t, slices.Equal(stored, []string{"look up", "pay", "checkpoint"}), true)
}

func TestLateWorkIsStoredIfItAsksForThat(t *testing.T) {
	stored := reportsOfStopped(t, func(ctx context.Context, stop func()) {
		do(ctx, "pay", &StepOptions[any]{KeepLateResult: true}, func(ctx context.Context) { stop(); <-ctx.Done() })
		<-ctx.Done()
		equal(t, Checkpoint(context.WithoutCancel(ctx), 1), nil)
	})
	equal(t, slices.Equal(stored, []string{"pay", "checkpoint"}), true)
}

func TestAFailureInAGroupDoesNotRepeatAPaymentThatIgnoresIt(t *testing.T) {
	stored := reportsOfStopped(t, func(ctx context.Context, stop func()) {
		group, cancel := context.WithCancel(ctx)
		defer cancel()
		do(group, "pay", nil, func(context.Context) { cancel() })
		stop()
	})
	equal(t, slices.Equal(stored, []string{"pay"}), true)
}
