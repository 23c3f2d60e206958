package orrery

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"
)

// This file ends the tries of steps at their own timeout, and at that of the job.

// ErrStepTimeout is the cause with which a step's context ends at its Timeout. The try's error wraps it.
var ErrStepTimeout = errors.New("orrery: the step timed out")

// callInTime calls the step's function. It waits for one that is late, so that tries never overlap.
func (a *attempt) callInTime(ctx context.Context, step *runningStep) (string, error) {
	a.checkStepTimeout(step)
	deadline := time.Now().Add(step.timeout)
	if step.timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadlineCause(ctx, deadline, ErrStepTimeout)
		defer cancel()
	}
	given := watch(context.WithValue(ctx, runningStepKey{}, step))
	a.mu.Lock()
	step.output.ctx = given
	a.mu.Unlock()
	if step.undo != nil {
		defer a.warnAtStop(ctx, step)()
	}
	if step.retry != nil && step.retry.countsTimeout() {
		defer a.countAtTimeout(step)()
	}
	warnOfOverrun := func() {}
	if step.timeout > 0 {
		warnOfOverrun = sync.OnceFunc(func() { a.logOverrun(step) })
		defer time.AfterFunc(step.timeout+noticeAfter, warnOfOverrun).Stop()
	}
	result, err := callStep(given, step.run)
	isLate := step.timeout > 0 && !time.Now().Before(deadline)
	if err == nil {
		err = a.judgeResult(step)
	}
	if isLate && err == nil {
		warnOfOverrun()
	} else if isLate {
		err = Named("StepTimeoutError", fmt.Errorf("%w: %q took longer than its Timeout of %v: %w", ErrStepTimeout, step.name, step.timeout, err))
	}
	return result, err
}

func (a *attempt) logOverrun(step *runningStep) {
	line := fmt.Sprintf("the step %q has gone on after its Timeout of %v. "+
		"To end the step in time, pass its context to the calls that it makes", step.name, step.timeout)
	a.mu.Lock()
	defer a.mu.Unlock()
	a.worker.queueLogLine(a, line)
}

// countsTimeout is false if On leaves the job's timeout out, and NotOn doesn't name it: then the job's rules decide.
func (r *Retry) countsTimeout() bool {
	isTimeout := func(name string) bool { return name == "TimeoutError" || name == "AttemptTimeoutError" }
	return len(r.On) == 0 || slices.ContainsFunc(r.On, isTimeout) || slices.ContainsFunc(r.NotOn, isTimeout)
}

// countAtTimeout makes the job's timeout use up the step's try, until stop is called.
func (a *attempt) countAtTimeout(step *runningStep) (stop func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	step.isInTry = true
	return func() {
		a.mu.Lock()
		isLate := a.stopCause() == ErrTimeout
		step.isInTry = isLate
		a.mu.Unlock()
		if isLate {
			a.storeTimedOutTries()
		}
	}
}

// storeTimedOutTries is called after the job's timeout. Every call returns when the tries are stored.
func (a *attempt) storeTimedOutTries() {
	a.timeoutOnce.Do(func() {
		a.mu.Lock()
		steps := slices.DeleteFunc(slices.Clone(a.running), func(step *runningStep) bool { return !step.isInTry || step.isAbandoned })
		a.mu.Unlock()
		for _, step := range steps {
			cause := fmt.Errorf("%w while the step %q was running", ErrTimeout, step.name)
			err := &markedError{error: cause, name: "TimeoutError", bases: []string{"AttemptTimeoutError"}}
			if a.storeTry(step, a.failTry(step, err)) == nil {
				a.mu.Lock()
				step.try++ // for a result that comes in the grace period
				a.mu.Unlock()
			}
		}
	})
}
