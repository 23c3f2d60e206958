package orrery

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"
)

const statusCharsMax = 1024

// Attempt describes the attempt that a handler is running.
type Attempt struct {
	JobID          string
	Name           string
	Queue          string
	ConcurrencyKey string    // the job's, or ""
	Number         int       // 1 for the first attempt
	MaxAttempts    int       // the number of the last attempt that the retry rules allow; it grows when a step that had failed succeeds
	IsLastAttempt  bool      // no retry follows if it fails or, in a step with Retry, this try; an error that isn't retried fails the job earlier
	IdempotencyKey string    // for services that deduplicate; the same in every attempt, until steps are undone
	Fence          int64     // grows with every attempt, for storage that rejects outdated writers
	ScheduledFor   time.Time // when the job was due
	CreatedAt      time.Time // when the job was created
	Traceparent    string    // the W3C trace context of the attempt's span, if the node traces
}

type attemptKey struct{}

func attemptIn(ctx context.Context, function string) (*attempt, error) {
	if a, ok := ctx.Value(attemptKey{}).(*attempt); ok {
		return a, nil
	}
	return nil, fmt.Errorf("orrery: %s needs the context of a handler", function)
}

// AttemptOf returns the attempt that ctx belongs to. Outside a handler it is the zero value.
func AttemptOf(ctx context.Context) Attempt {
	a, err := attemptIn(ctx, "AttemptOf")
	if err != nil {
		return Attempt{}
	}
	return Attempt{
		JobID:          a.JobID,
		Name:           a.Name,
		Queue:          a.Queue,
		ConcurrencyKey: a.ConcurrencyKey,
		Number:         a.Attempt,
		MaxAttempts:    a.maxAttempts(),
		IsLastAttempt:  a.isLastAttempt(stepIn(ctx)),
		IdempotencyKey: a.IdempotencyKey,
		Fence:          a.Fence,
		ScheduledFor:   time.UnixMilli(a.ScheduledForMs),
		CreatedAt:      time.UnixMilli(cmp.Or(a.CreatedAtMs, a.ScheduledForMs)),
		Traceparent:    a.Traceparent,
	}
}

// Tags returns the job's tags: none outside a handler.
func Tags(ctx context.Context) []string {
	if a, err := attemptIn(ctx, "Tags"); err == nil {
		return slices.Clone(a.Tags)
	}
	return nil
}

// Metadata returns the job's metadata: none outside a handler.
func Metadata(ctx context.Context) map[string]string {
	if a, err := attemptIn(ctx, "Metadata"); err == nil {
		return maps.Clone(a.Metadata)
	}
	return nil
}

// Logf adds a line to the job's log without waiting. Outside a handler it does nothing.
func Logf(ctx context.Context, format string, args ...any) {
	if a, err := attemptIn(ctx, "Logf"); err == nil && !a.isMuted(ctx) {
		a.worker.queueLogLine(a, fmt.Sprintf(format, args...))
	}
}

// Progress reports 0 to 100 percent without waiting. Outside a handler it does nothing.
func Progress(ctx context.Context, percent float64) {
	if math.IsNaN(percent) || percent < 0 || percent > 100 {
		Logf(ctx, "progress must be from 0 to 100, but was %v", percent)
	} else if a, err := attemptIn(ctx, "Progress"); err == nil && (!a.isMuted(ctx) || a.needsProgress()) {
		a.noteProgress()
		a.worker.queueLatest(a, &a.lastProgress, reportBody{Kind: "progress", Percent: &percent})
	}
}

// Status reports what the job is doing, without waiting: a value of up to 1,024 characters as JSON, which
// shows in [Job].Status and the job's events. A replay doesn't set it back. Outside a handler it does nothing.
func Status(ctx context.Context, value any) {
	a, err := attemptIn(ctx, "Status")
	if err != nil || a.suspension.Load() != nil {
		return
	}
	text, err := storable("it", value)
	if size := chars(text); size > statusCharsMax {
		err = fmt.Errorf("it has %d characters as JSON, but can have %d", size, statusCharsMax)
	}
	inStep := callerIn(ctx).inStep
	a.mu.Lock()
	defer a.mu.Unlock()
	switch isRepeated := a.isRepeating(ctx) || !inStep && a.isCatchingUp(); {
	case err == nil:
		a.noteStatus(text, stepIn(ctx), isRepeated)
	case !isRepeated && !a.hasIgnoredStatus:
		a.hasIgnoredStatus = true
		a.worker.queueLogLine(a, "the status is ignored: "+err.Error())
	}
}

// noteStatus sends a status, unless an earlier attempt has set it at this place. After a rerun or a failure, the
// last of those is kept for restoreStatus. The caller holds a.mu.
func (a *attempt) noteStatus(text string, within *runningStep, isRepeated bool) {
	for step := within; step != nil; step = step.outer {
		step.status = text
	}
	a.reachedStatus = text
	if isRepeated && a.RestoresStatus {
		a.repeatedStatus = text
	} else if !isRepeated {
		a.repeatedStatus = ""
		a.worker.queueLatest(a, &a.lastStatus, reportBody{Kind: "status", Value: text, BeforeError: a.statusAtError})
	}
}

// noteStatusAtError is called with a.mu, when the handler gets the error of a step or child. Any later status may
// only report that error.
func (a *attempt) noteStatusAtError() {
	if status := a.reachedStatus; a.statusAtError == nil {
		a.statusAtError = &status
	}
}

// restoreStatus is called with a.mu, when the replay has caught up.
func (a *attempt) restoreStatus() {
	if a.repeatedStatus != "" {
		a.noteStatus(a.repeatedStatus, nil, false)
	}
}

// isMuted tells whether log lines and progress would only repeat what another run of the handler reports.
func (a *attempt) isMuted(ctx context.Context) bool {
	return a.suspension.Load() != nil || a.isRepeating(ctx)
}

// Parent is how a job ended that the current job of a flow depends on.
type Parent[R any] struct {
	State  State        `json:"state"`
	Result R            `json:"result"`
	Error  *ErrorReport `json:"error"`

	// Omitted says that Result and Error are left out, because those of all parents are too large
	// together. Read them from the parent's job.
	Omitted bool `json:"omitted,omitempty"`
}

// Parents returns the jobs that this job of a flow depends on, by key. If their results differ in
// type, use [json.RawMessage] for R.
func Parents[R any](ctx context.Context) (map[string]Parent[R], error) {
	a, err := attemptIn(ctx, "Parents")
	if err != nil || a.Parents == "" {
		return nil, err
	}
	parents, err := decode[map[string]Parent[R]](json.RawMessage(a.Parents))
	if err != nil {
		return nil, fmt.Errorf("orrery: can't read the results of the job's parents: %w", err)
	}
	return parents, nil
}
