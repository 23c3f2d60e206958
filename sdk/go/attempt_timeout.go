package orrery

import (
	"context"
	"fmt"
	"sync"
	"time"
)

// This file has the timeout of an attempt, and what the logs say about it.

// restartingTimer is a timeout that can begin anew, which the deadline of a context can't.
type restartingTimer struct {
	length time.Duration
	timer  *time.Timer

	mu    sync.Mutex
	endAt time.Time
}

// restart does nothing once the timer has fired or was stopped.
func (t *restartingTimer) restart() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.timer.Stop() {
		t.endAt = time.Now().Add(t.length)
		t.timer.Reset(t.length)
	}
}

func (a *attempt) timeout() time.Duration { return time.Duration(a.TimeoutMs) * time.Millisecond }

// withTimeout returns a context that ends with [ErrTimeout] at the attempt's timeout.
func (a *attempt) withTimeout(ctx context.Context, handler Handler) (context.Context, context.CancelFunc) {
	_, hasOwn := handler.declaration["timeout"]
	a.hasDefaultTimeout = !hasOwn && a.TimeoutMs == millis(a.worker.timeout)
	if !a.hasDefaultTimeout || !a.MayRestart {
		return context.WithTimeoutCause(ctx, a.timeout(), ErrTimeout)
	}
	ctx, end := context.WithCancelCause(ctx)
	timer := time.AfterFunc(a.timeout(), func() { end(ErrTimeout) })
	a.restarting = &restartingTimer{length: a.timeout(), timer: timer, endAt: time.Now().Add(a.timeout())}
	return ctx, func() {
		end(nil)
		timer.Stop()
	}
}

// deadline returns when the attempt times out, unless a step restarts its timeout before.
func (a *attempt) deadline() (time.Time, bool) {
	if a.restarting == nil {
		return a.ctx.Deadline()
	}
	a.restarting.mu.Lock()
	defer a.restarting.mu.Unlock()
	return a.restarting.endAt, true
}

// timeoutAdvice names the option behind the default timeout, which the handler's code doesn't mention.
func (a *attempt) timeoutAdvice() string {
	advice := fmt.Sprintf("%v is the default Timeout here (docs/context.md#timeouts): give the JobType a longer one, or NoTimeout", a.timeout())
	if a.restarting == nil {
		return advice + ". With StepsRestartTimeout, each stored step would restart it"
	}
	return advice + ". Or make each part of the work a step: a step's result restarts this timeout, " +
		"but a checkpoint or a cursor doesn't"
}

// checkStepTimeout logs once that a step can never get the time of its own Timeout.
func (a *attempt) checkStepTimeout(step *runningStep) {
	if a.TimeoutMs == 0 || step.timeout <= a.timeout() {
		return
	}
	a.longStepOnce.Do(func() {
		a.worker.queueLogLine(a, fmt.Sprintf("the step %q has a timeout of %v, but its attempt's timeout of %v ends it sooner. "+
			"Give the JobType or the job a longer Timeout", step.name, step.timeout, a.timeout()))
	})
}
