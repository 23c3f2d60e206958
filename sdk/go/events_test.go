package orrery

import (
	"context"
	"fmt"
	"io/fs"
	"log/slog"
	"testing"
)

// logLines gets each record of a logger as one text.
type logLines chan string

func (l logLines) Write(line []byte) (int, error) {
	l <- string(line)
	return len(line), nil
}

func TestAFailureIsLoggedWhateverItsVerdict(t *testing.T) {
	pathErr := fmt.Errorf("reading: %w", &fs.PathError{Op: "open", Path: "x", Err: fs.ErrNotExist})
	for title, c := range map[string]struct {
		assignment
		err     error
		verdict verdict
		level   string
	}{
		"without a state":   {assignment{Attempt: 1, MaxAttempts: 1}, pathErr, verdict{Verdict: verdictOK}, "ERROR"},
		"stale":             {assignment{Attempt: 2, MaxAttempts: 2}, pathErr, verdict{Verdict: verdictStale}, `WARN msg="orrery: an attempt failed, and the node didn't confirm`},
		"stale, but stored": {assignment{Attempt: 1, MaxAttempts: 2}, pathErr, verdict{Verdict: verdictStale, State: StateFailed}, "ERROR"},
	} {
		t.Run(title, func(t *testing.T) {
			node, lines := newFakeNode(t), make(logLines, 10)
			node.judge = func(reportBody) verdict { return c.verdict }
			c.Token, c.Name, c.Payload = "t", "test", "null"
			node.attempts <- &c.assignment
			node.start(WorkerOptions{
				Logger: slog.New(slog.NewTextHandler(lines, nil)),
				Handlers: []Handler{testJob.Handle(func(ctx context.Context, _ any) (any, error) {
					equal(t, AttemptOf(ctx).MaxAttempts, c.MaxAttempts)
					return nil, c.err
				})},
			})
			contains(t, jsonOf(node.expect("failed")), `"bases"`)
			contains(t, receive(t, lines), "level="+c.level)
		})
	}
}

func TestStopWaitsForAListenerAndLogsItsPanic(t *testing.T) {
	node, lines := newFakeNode(t), make(logLines, 10)
	node.attempts <- &assignment{Token: "t", Name: "test", Payload: "null"}
	called := make(chan struct{})
	worker := node.start(WorkerOptions{
		Logger:   slog.New(slog.NewTextHandler(lines, nil)),
		Handlers: []Handler{testJob.Handle(func(context.Context, any) (any, error) { return nil, fs.ErrClosed })},
		OnFailed: func(context.Context, error) {
			close(called)
			for (<-node.beats).State != "stopped" {
			}
			panic("in the listener")
		},
	})
	receive(t, called)
	equal(t, worker.Stop(t.Context()), nil)
	equal(t, len(lines), 2)
	contains(t, receive(t, lines), "a job failed")
	contains(t, receive(t, lines), `panic="in the listener"`)
}
