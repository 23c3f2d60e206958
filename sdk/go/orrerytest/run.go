// Package orrerytest tests handlers, and code that submits jobs, without a node.
//
// [Run] runs one attempt of a handler in a real worker. A [Recorder] has a client that only records its jobs,
// and [SubmittedIn] and [SubmittedPgx] read those of a transaction.
//
// Nothing here schedules: no job is retried, deduplicated or collected, no submitted job or undo runs, and options
// aren't checked. A call that only a node could answer, such as a wait, fails the test.
package orrerytest

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"orrery"
)

// Options describe the attempt of [Run]. All are optional.
type Options struct {
	Attempt    int // its number; default: 1
	Checkpoint any // what an earlier attempt has stored

	// These are the job's; default: the JobType's Defaults.
	Tags           []string
	Metadata       map[string]string
	ConcurrencyKey string

	// These are as in orrery.WorkerOptions.
	Defaults    string
	Strict      bool
	NotStrict   bool
	Timeout     time.Duration
	IdleTimeout time.Duration
	Middleware  func(ctx context.Context, next func(context.Context) error) error
}

// Outcome is what an attempt has done.
type Outcome struct {
	Result    json.RawMessage
	Err       error         // nil only if the job has completed; errors.Is and errors.As find the handler's own
	Permanent bool          // Err rules out retries, whatever the job's Retry says
	Postponed bool          // Err is from orrery.Postpone or the like
	Delay     time.Duration // that of orrery.Postpone or orrery.RetryAfter

	Steps      []string          // those that have completed, in order: "NAME", or "NAME [key KEY]"
	Emitted    []json.RawMessage // the chunks of those steps, in order; those of failed steps are discarded
	Logs       []string
	Progress   float64 // the last one, like Status and Checkpoint
	Status     json.RawMessage
	Checkpoint json.RawMessage
	Submitted  []Submission // by SubmitOnCompletion, so none unless the job has completed
}

// Run runs one attempt of handler, and returns when that has ended. The payload travels as JSON, and the
// JobType's Timeout applies. options may be nil. For a handler that collects, payload is the whole list; any
// other value is a list of one.
//
// The test fails if the handler sleeps, waits for a signal, calls children, retries a step or continues as new.
func Run(t testing.TB, handler orrery.Handler, payload any, options *Options) Outcome {
	t.Helper()
	o := *cmp.Or(options, &Options{})
	node, err := newAttemptNode(payload, o)
	check(t, err)
	var failure atomic.Pointer[error] // a handler that ignores its timeout may return at any time
	worker, err := orrery.NewWorker(clientOf(t, node.answer), orrery.WorkerOptions{
		Handlers:    []orrery.Handler{handler},
		Defaults:    o.Defaults,
		NotStrict:   o.NotStrict,
		Timeout:     o.Timeout,
		IdleTimeout: o.IdleTimeout,
		Lease:       time.Hour, // for breakpoints
		Logger:      slog.New(slog.DiscardHandler),
		OnFailed:    func(_ context.Context, err error) { failure.Store(&err) },
		Middleware: func(ctx context.Context, next func(context.Context) error) (err error) {
			defer func() { failure.CompareAndSwap(nil, &err) }() // no listener gets a postponement
			if o.Middleware == nil {
				return next(ctx)
			}
			return o.Middleware(ctx, next)
		},
	})
	check(t, err)
	check(t, worker.Start(t.Context()))
	unsupported := <-node.ended
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	if unsupported != nil {
		interrupt()
	}
	check(t, cmp.Or(unsupported, worker.Stop(ctx)))
	outcome := node.outcome
	outcome.Emitted = node.keptChunks()
	if err := failure.Load(); err != nil {
		outcome.Err = withTimeoutAdvice(*err, node.failure, o)
	}
	if outcome.Err == nil && outcome.Result == nil {
		check(t, needsNode("a handler that is suspended"))
	}
	return outcome
}

// withTimeoutAdvice names the option behind a time-out, as a node does, because the handler's code may not mention it.
func withTimeoutAdvice(err error, failure report, o Options) error {
	if failure.Kind == "timeout" && (o.Timeout > 0 || o.IdleTimeout > 0 || o.Defaults != "") {
		return fmt.Errorf("%w. Handlers have a default Timeout or IdleTimeout here (docs/context.md#timeouts), unless they set their own, or NoTimeout", err)
	}
	return err
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("orrerytest: %v", err)
	}
}
