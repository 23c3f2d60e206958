package orrery

import (
	"context"
	"log/slog"
	"testing"
	"time"
)

func TestAttemptsBeyondALoweredConcurrencyAreGivenBack(t *testing.T) {
	node := newFakeNode(t)
	handler := testJob.Handle(func(ctx context.Context, _ any) (any, error) { <-ctx.Done(); return nil, nil })
	worker := node.start(WorkerOptions{Handlers: []Handler{handler}, Concurrency: 3})
	worker.Pause()
	equal(t, worker.awaitIdle(t.Context()), true)

	// The answer to a poll that was sent before the change.
	worker.mu.Lock()
	worker.paused = false
	sent := worker.openPoll(0)
	worker.resize(1)
	worker.closePoll(sent, &workAnswer{Attempts: []*assignment{
		{Token: "a", Name: "test", Payload: "null", Revision: revision}, {Token: "b", Name: "test", Payload: "null", Revision: revision},
	}}, time.Now())
	worker.mu.Unlock()
	end := node.expect("interrupted")
	equal(t, end.Token+jsonOf(end.Begun), "bfalse")
	contains(t, worker.SetConcurrency(0).Error(), "from 1 to 5000")
}

type lines chan string

func (l lines) Write(line []byte) (int, error) {
	l <- string(line)
	return len(line), nil
}

func TestJobFromAnotherQueueIsWarnedOf(t *testing.T) {
	node := newFakeNode(t)
	node.attempts <- &assignment{Token: "a", JobID: "own", Name: "test", Queue: "mail", Payload: "null"}
	node.attempts <- &assignment{Token: "b", JobID: "stray", Name: "test", Queue: "search", Payload: "null"}
	logged := make(lines, 10)
	handler := JobType[any, any]{Name: "test", Queue: "mail"}.Handle(func(context.Context, any) (any, error) { return nil, nil })
	node.start(WorkerOptions{Handlers: []Handler{handler}, Logger: slog.New(slog.NewTextHandler(logged, nil))})
	contains(t, receive(t, logged), "declares the queue mail, but got job stray from the queue search")
}
