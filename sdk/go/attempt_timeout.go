package orrery

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// This file has the two timeouts of an attempt, and what the logs say about them.

// idleTimer is a timeout that can begin anew, which the deadline of a context can't.
type idleTimer struct {
	length    time.Duration
	beganAt   time.Time
	isDefault bool // it is that of the worker
	timer     *time.Timer
	hasFired  atomic.Bool

	mu    sync.Mutex
	endAt time.Time
}

// noteProgress begins the idle timeout anew, unless it has passed.
func (a *attempt) noteProgress() {
	t := a.idle
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.timer.Stop() {
		t.endAt = time.Now().Add(t.length)
		t.timer.Reset(t.length)
	}
}

// needsProgress tells whether a replay has lasted so long that it needs its progress to outlast the idle timeout.
func (a *attempt) needsProgress() bool {
	t := a.idle
	return t != nil && a.suspension.Load() == nil && time.Since(t.beganAt) >= min(time.Second, t.length/10)
}

func (a *attempt) timeout() time.Duration { return time.Duration(a.TimeoutMs) * time.Millisecond }

// withTimeouts returns a context that ends with [ErrTimeout] at the attempt's timeout or idle timeout.
func (a *attempt) withTimeouts(ctx context.Context, handler Handler) (context.Context, context.CancelFunc) {
	_, hasOwn := handler.declaration["timeout"]
	a.hasDefaultTimeout = !hasOwn && a.TimeoutMs == max(0, millis(a.worker.timeout))
	cancel := func() {}
	if a.TimeoutMs > 0 {
		ctx, cancel = context.WithTimeoutCause(ctx, a.timeout(), ErrTimeout)
	}
	ofHandler, _ := handler.declaration["idleTimeout"].(int64)
	length, isDefault := time.Duration(cmp.Or(a.IdleTimeoutMs, ofHandler))*time.Millisecond, false
	if length == 0 && a.hasDefaultTimeout {
		length, isDefault = a.worker.idleTimeout, true
	}
	if length <= 0 || a.isTrial {
		return ctx, cancel
	}
	ctx, end := context.WithCancelCause(ctx)
	idle := &idleTimer{length: length, beganAt: time.Now(), isDefault: isDefault, endAt: time.Now().Add(length)}
	idle.timer = time.AfterFunc(length, func() {
		idle.hasFired.Store(ctx.Err() == nil)
		end(ErrTimeout)
	})
	a.idle = idle
	return ctx, func() {
		idle.timer.Stop()
		end(nil)
		cancel()
	}
}

// deadline returns when the attempt times out, unless it makes progress before.
func (a *attempt) deadline() (time.Time, bool) {
	whole, hasWhole := a.ctx.Deadline()
	if a.idle == nil {
		return whole, hasWhole
	}
	a.idle.mu.Lock()
	defer a.idle.mu.Unlock()
	if hasWhole {
		return earlier(whole, a.idle.endAt), true
	}
	return a.idle.endAt, true
}

// timeoutAdvice names the option behind a timeout, unless that is plain from the handler's code.
func (a *attempt) timeoutAdvice() string {
	switch {
	case a.idle != nil && a.idle.hasFired.Load():
		advice := fmt.Sprintf("it has stored no step, checkpoint, cursor or progress within its IdleTimeout of %v", a.idle.length)
		if a.idle.isDefault {
			advice += ". That is the default here (docs/context.md#timeouts): report progress, or give the JobType a longer one, or NoTimeout"
		}
		return advice
	case a.hasDefaultTimeout && a.TimeoutMs > 0:
		return fmt.Sprintf("%v is the default Timeout here (docs/context.md#timeouts): give the JobType a longer one, or NoTimeout", a.timeout())
	}
	return ""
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
