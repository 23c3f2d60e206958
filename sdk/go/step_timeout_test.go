package orrery

import (
	"context"
	"testing"
	"time"
)

func TestTimeoutOfTheJobUsesUpATry(t *testing.T) {
	for name, attempts := range map[string]int{"last": 1, "first": 2} {
		t.Run(name, func(t *testing.T) {
			node := newFakeNode(t)
			node.attempts <- &assignment{Token: "t", Name: "test", Payload: "null"}
			finish := make(chan struct{})
			handler := JobType[any, int]{Name: "test", Grace: waitDelayMax}.Handle(func(ctx context.Context, _ any) (int, error) {
				return StepWith(ctx, "pay", func(ctx context.Context) (int, error) {
					must(attemptIn(ctx, "")).stop(ErrTimeout)
					<-finish
					return 7, nil
				}, &StepOptions[int]{Retry: &Retry{Attempts: attempts, On: []string{"AttemptTimeoutError"}}})
			})
			node.start(WorkerOptions{Handlers: []Handler{handler}})
			failed := node.expect("step")
			equal(t, failed.Error.Name, "TimeoutError")
			equal(t, failed.BackoffMs == nil, name == "last")
			close(finish)
			late := node.expect("step")
			equal(t, jsonOf([]any{late.Try, late.Result}), `[2,"7"]`)
			node.expect("timeout")
		})
	}
}

func TestAKeptResultCountsAndItsOverrunIsLogged(t *testing.T) {
	node := newFakeNode(t)
	node.run(assignment{}, func(ctx context.Context) (any, error) {
		_, _ = StepWith(ctx, "quick", func(context.Context) (int, error) { return 1, nil }, &StepOptions[int]{Timeout: time.Hour})
		return StepWith(ctx, "pay", func(ctx context.Context) (int, error) {
			<-ctx.Done()
			return 7, nil
		}, &StepOptions[int]{Timeout: time.Millisecond, KeepLateResult: true})
	})
	var logged []string
	report := receive(t, node.reports)
	for ; report.Kind != "completed"; report = receive(t, node.reports) {
		logged = append(logged, report.Lines...)
	}
	equal(t, jsonOf(report.Result), `"7"`)
	equal(t, len(logged), 1)
	contains(t, jsonOf(logged), "has gone on after its Timeout of 1ms")
}
