package orrery

import (
	"context"
	"testing"
)

func TestTimeoutOfTheJobUsesUpATry(t *testing.T) {
	for name, attempts := range map[string]int{"last": 1, "first": 2} {
		t.Run(name, func(t *testing.T) {
			node := newFakeNode(t)
			node.attempts <- &assignment{Token: "t", Name: "test", Payload: "null", Revision: holdRevision}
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
