package orrery

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"
)

// NoTimeout is the Timeout or IdleTimeout of a [JobType] or a worker that declines the default one. A single job can't have it.
const NoTimeout = -time.Millisecond

// WorkerOptions configure a [Worker]. Only Handlers is required.
type WorkerOptions struct {
	Handlers    []Handler
	Concurrency int           // how many jobs run at once: up to 5,000; default: 10
	Queues      []string      // takes jobs only from these; default: from all that the key allows
	Lease       time.Duration // a job runs elsewhere after this long without a heartbeat; default: 15 s
	Name        string        // shown in the dashboard; default: the program's name
	Logger      *slog.Logger  // for failed attempts and problems with the connection; default: slog.Default()
	Timeout     time.Duration // for its handlers without their own, or [NoTimeout]

	// IdleTimeout ends an attempt that has stored no step, checkpoint, cursor or progress for this long, unless
	// its handler or job sets a Timeout or an IdleTimeout. Its context is then cancelled with the cause [ErrTimeout].
	IdleTimeout time.Duration

	// URLs are those of several nodes, in place of the client's URL. A random one is used, and the next when it fails.
	URLs []string

	// Middleware runs around every handler, for example to start a span. It must call next.
	Middleware func(ctx context.Context, next func(context.Context) error) error

	// OnCompleted, OnRetry and OnFailed are called once the node has stored the end of an attempt: its job has
	// completed, will be retried, or has failed for good. Each call has a goroutine of its own. ctx has the
	// values of the handler's context, so [AttemptOf] works. After a time-out, err is [ErrTimeout].
	OnCompleted func(ctx context.Context, result json.RawMessage)
	OnRetry     func(ctx context.Context, err error)
	OnFailed    func(ctx context.Context, err error)

	DropLateResults   bool // has no effect: late results that may be incomplete are always dropped
	NoDropLateResults bool // is refused by [NewWorker]

	Defaults  string // "0.10" stands for an IdleTimeout of ten minutes, unless you set that; refused beside Timeout
	Strict    bool   // has no effect: every handler follows the rules of replays
	NotStrict bool   // is refused by [NewWorker]
}

// checked refuses options that are invalid or contradict each other, and fills in what Defaults stands for.
func (o WorkerOptions) checked() (WorkerOptions, error) {
	if o.Defaults != "" && o.Defaults != "0.10" {
		return o, fmt.Errorf(`orrery: Defaults must be "0.10" or empty, but is %q: see %s`, o.Defaults, upgradesPage)
	}
	if o.NotStrict {
		return o, notStrictError("the worker")
	}
	if o.Defaults != "" && o.Timeout != 0 {
		spellings := fmt.Sprintf("Remove Defaults. To end only attempts that store no progress, write IdleTimeout: %v "+
			"instead. To limit the whole attempt, keep Timeout: %[1]v", o.Timeout)
		if o.Timeout == NoTimeout {
			spellings = "Remove both"
		}
		return o, fmt.Errorf("orrery: the worker's Timeout can't be used beside Defaults, which has changed its meaning. %s: see %s", spellings, upgradesPage)
	}
	if o.IdleTimeout < 0 && o.IdleTimeout != NoTimeout {
		return o, fmt.Errorf("orrery: the worker's IdleTimeout must be above zero or NoTimeout, but is %v", o.IdleTimeout)
	}
	if o.NoDropLateResults {
		return o, fmt.Errorf("orrery: the worker has NoDropLateResults. Remove it, and give a step whose late result must stay the option KeepLateResult: see %s", upgradesPage)
	}
	if o.Timeout < 0 && o.Timeout != NoTimeout {
		return o, fmt.Errorf("orrery: the worker's Timeout must be above zero or NoTimeout, but is %v", o.Timeout)
	}
	if o.Defaults != "" {
		o.IdleTimeout = cmp.Or(o.IdleTimeout, 10*time.Minute)
	}
	return o, nil
}

func notStrictError(what string) error {
	return fmt.Errorf("orrery: %s has NotStrict, but every handler is strict. Remove that option: see %s", what, storedWorkflowsPage)
}

// sdk names the library, and tells the nodes of the worker's Defaults and IdleTimeout.
func (o WorkerOptions) sdk() string {
	sdk := "orrery-go/" + Version
	if o.Defaults != "" {
		sdk += " defaults/" + o.Defaults
	}
	if o.IdleTimeout <= 0 {
		return sdk
	}
	if slices.ContainsFunc(o.Handlers, Handler.declinesTimeouts) {
		return fmt.Sprintf("%s idle-partly/%d", sdk, millis(o.IdleTimeout))
	}
	return fmt.Sprintf("%s idle/%d", sdk, millis(o.IdleTimeout))
}

// declinesTimeouts tells whether the handler has NoTimeout, and no other limit.
func (h Handler) declinesTimeouts() bool {
	whole, _ := h.declaration["timeout"].(int64)
	idle, _ := h.declaration["idleTimeout"].(int64)
	return min(whole, idle) < 0 && max(whole, idle) <= 0
}

// declaredWith returns the handler's declaration for a worker that has this Timeout.
func (h Handler) declaredWith(timeout time.Duration) object {
	declaration := maps.Clone(h.declaration)
	if _, hasOwn := declaration["timeout"]; !hasOwn {
		set(declaration, "timeout", millis(timeout))
	}
	for _, limit := range []string{"timeout", "idleTimeout"} {
		if declaration[limit] == millis(NoTimeout) {
			delete(declaration, limit)
		}
	}
	return declaration
}
