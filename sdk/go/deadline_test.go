package orrery

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"testing"
)

func TestDeadlineIsNamedInTheCauseAndInTheLog(t *testing.T) {
	stopAtDeadline(t, "deadline", 3_600_000)
}

func TestDeadlineStopsAnAttemptWithoutAnOrder(t *testing.T) {
	stopAtDeadline(t, "", 20)
}

func stopAtDeadline(t *testing.T, order string, cancelInMs int64) {
	node, lines := newFakeNode(t), make(logLines, 10)
	causes, mayEnd := make(chan error, 1), make(chan struct{})
	defer close(mayEnd)
	if order != "" {
		node.stop = func(string) string { return order }
	}
	node.attempts <- &assignment{Token: "t", Name: "test", Payload: "null", CancelInMs: cancelInMs}
	node.start(WorkerOptions{
		Logger:   slog.New(slog.NewTextHandler(lines, nil)),
		OnFailed: func(context.Context, error) { t.Error("OnFailed was called") },
		Handlers: []Handler{testJob.Handle(func(ctx context.Context, _ any) (any, error) {
			<-ctx.Done()
			causes <- context.Cause(ctx)
			<-mayEnd
			return nil, nil
		})},
	})
	cause := receive(t, causes)
	equal(t, errors.Is(cause, ErrCancelled), true)
	contains(t, cause.Error(), "SLA.CancelAfter has run out")
	node.expect("cancelled")
	contains(t, receive(t, lines), "OnFailed isn't called")
	contains(t, receive(t, lines), "still runs after its grace period")
	contains(t, receive(t, lines), "cancelled, because its SLA.CancelAfter has run out")
}

func TestCancelAfterWithoutAUnitIsRefused(t *testing.T) {
	const advice = "SLA.CancelAfter is 600ns, which is less than a millisecond: give it a unit, as in 600 * time.Second"
	options := SubmitOptions{SLA: &SLA{CancelAfter: 600}}
	_, err := json.Marshal(JobRequest{Name: "test", Options: options})
	contains(t, err.Error(), advice)
	_, err = requestText(JobRequest{Name: "test", Options: options})
	contains(t, err.Error(), advice)
	handler := JobType[any, any]{Name: "test", Defaults: &options}.Handle(func(context.Context, any) (any, error) { return nil, nil })
	_, err = NewWorker(must(NewClient(ClientOptions{URL: "http://127.0.0.1:25000"})), WorkerOptions{Handlers: []Handler{handler}})
	contains(t, err.Error(), advice)
}
