package orrery

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"runtime/debug"
	"time"
)

// This file tells the application how attempts have ended, once the node has decided what follows.

// listenersTimeout is how long Stop waits for the logger and the listeners.
const listenersTimeout = 5 * time.Second

// listeners are those of [WorkerOptions]; each may be nil.
type listeners struct {
	completed     func(context.Context, json.RawMessage)
	retry, failed func(context.Context, error)
}

// tellEnd logs an attempt's end and calls its listener, in a goroutine so that neither holds up the
// worker. v is the zero value if no verdict came. The caller holds w.mu.
func (w *Worker) tellEnd(a *attempt, end *reportBody, v verdict) {
	err := end.failure
	if v.Error != nil {
		err = Named(v.Error.Name, errors.New(v.Error.Message))
	}
	isCompleted := end.Kind == "completed" && v.isStored() && w.listeners.completed != nil
	isInterrupted := end.Kind == "interrupted" && end.Begun == nil
	isPastDeadline := end.Kind == "cancelled" && context.Cause(a.ctx) == errPastDeadline
	if err == nil && !isCompleted && !isInterrupted && !isPastDeadline {
		return
	}
	w.telling++
	go func() {
		defer w.endTelling(a)
		if isInterrupted {
			message := "orrery: a job was interrupted, because the worker stops; it will run again, unless its delivery is at-most-once. Its stored steps won't run again"
			a.logWarning(message)
		}
		if isPastDeadline {
			a.logWarning("orrery: a job was cancelled, because its SLA.CancelAfter has run out")
		}
		if err != nil {
			w.tellFailure(a, err, a.stateAfter(end, v), v.Held)
		} else if isCompleted {
			w.listeners.completed(a.contextAfterEnd(), json.RawMessage(end.Result))
		}
	}()
}

// logWarning writes to the worker's log.
func (a *attempt) logWarning(message string) {
	a.worker.log.WarnContext(a.contextAfterEnd(), message, "job", a.JobID, "handler", a.Name)
}

// warnOfUncalledListener does so once. No worker hears of it when a deadline cancels a job that waits.
func (a *attempt) warnOfUncalledListener() {
	if a.CancelInMs > 0 && a.worker.listeners.failed != nil && !a.worker.hasToldOfDeadlines.Swap(true) {
		a.logWarning("orrery: OnFailed isn't called for a job that its SLA.CancelAfter cancels: to hear of those, use a webhook or an alert rule")
	}
}

// isStored tells whether the end that has this verdict is known to be stored.
func (v verdict) isStored() bool {
	return v.Verdict == verdictOK || v.State != ""
}

// stateAfter returns what a failure has made of the job, or "" if it isn't known to be stored. If the
// verdict doesn't say, it counts as final in doubt.
func (a *attempt) stateAfter(end *reportBody, v verdict) State {
	switch {
	case v.State != "" || !v.isStored():
		return v.State
	case (end.Kind == "timeout" || end.allowsRetry()) && a.Attempt < a.maxAttempts():
		return StateRetrying
	default:
		return StateFailed
	}
}

func (w *Worker) tellFailure(a *attempt, err error, state State, isHeld bool) {
	level, message, listener := slog.LevelWarn, "orrery: an attempt failed, and its job will be retried", w.listeners.retry
	switch state {
	case StateFailed:
		level, message, listener = slog.LevelError, "orrery: a job failed", w.listeners.failed
	case StateCancelled:
		message, listener = "orrery: an attempt failed, and its job was cancelled", nil
	case "":
		message, listener = "orrery: an attempt failed, and the node didn't confirm that, so what becomes of its job isn't known here", nil
	default:
		if asError[*mismatch](err) != nil {
			level, message = slog.LevelError, "orrery: a job is held, because its handler can't be replayed safely"
		} else if isHeld {
			level, message = slog.LevelError, "orrery: an attempt failed, and its job is held until you retry, complete or cancel it"
		}
	}
	fields := []any{"job", a.JobID, "handler", a.Name, "attempt", a.Attempt, "error", err}
	if stack := stackOf(err); stack != "" {
		fields = append(fields, "stack", stack)
	}
	if err == ErrTimeout && a.timeoutAdvice() != "" {
		fields = append(fields, "advice", a.timeoutAdvice())
	}
	ctx := a.contextAfterEnd()
	w.log.Log(ctx, level, message, fields...)
	if listener != nil {
		listener(ctx, err)
	}
}

// contextAfterEnd has the values that the handler's context had, also those from the middleware.
func (a *attempt) contextAfterEnd() context.Context {
	if ctx := a.handlerCtx.Load(); ctx != nil {
		return context.WithoutCancel(*ctx)
	}
	return context.WithValue(a.worker.base, attemptKey{}, a)
}

// endTelling must be deferred.
func (w *Worker) endTelling(a *attempt) {
	if value := recover(); value != nil {
		w.log.Error("orrery: a listener panicked", "job", a.JobID, "handler", a.Name, "panic", value, "stack", string(debug.Stack()))
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.telling--
	w.mayBeIdle.notify()
}

// awaitListeners keeps a program that exits after Stop from losing its last failures.
func (w *Worker) awaitListeners() {
	ctx, cancel := context.WithTimeout(w.base, listenersTimeout)
	defer cancel()
	w.awaitUntil(ctx, func() bool { return w.telling == 0 })
}
