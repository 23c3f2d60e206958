package orrery

import (
	"fmt"
	"slices"
	"time"
)

// This file lets the steps that are running finish before their attempt ends, so that a retry doesn't repeat
// them. The callers of its functions hold a.mu.

// finishingMax stands in for a job's missing timeout: a step may be waiting for what the failed one should have made.
const finishingMax = 10 * time.Minute

// noticeAfter is how long an attempt waits for a step before the job's log names it.
const noticeAfter = 3 * time.Second

// noteFailure is called when a step or a child has failed, or a step has postponed the job.
func (a *attempt) noteFailure() {
	for _, step := range a.running {
		step.sawFailure = true
	}
}

// finishSteps is called when the handler has returned, and the attempt fails or is postponed. Unless a step or a
// child is to blame for that, the handler may have given up on a step that hangs, and so the steps have only the
// grace period.
func (a *attempt) finishSteps() {
	if cause := a.stopCause(); cause == ErrSuspended || cause == ErrAttemptEnded {
		a.awaitUndoableSteps()
		return
	}
	isPatient := a.returnsStepError.Load() || slices.ContainsFunc(a.running, func(step *runningStep) bool { return step.sawFailure })
	a.awaitStepsInTime(func(step *runningStep) bool { return !step.from.inStep && step.undo == nil }, isPatient)
	a.awaitUndoableSteps()
	a.logStepsLeftBehind()
}

// awaitStepsInTime waits until the finishingLimit. Progress puts the idle timeout off, and so a patient wait's limit.
func (a *attempt) awaitStepsInTime(matters func(*runningStep) bool, isPatient bool) {
	for {
		before, _ := a.deadline()
		a.awaitSteps(matters, a.finishingLimit(time.Now(), isPatient))
		if after, _ := a.deadline(); !isPatient || a.ctx.Err() != nil || !after.After(before) {
			return
		}
	}
}

// finishingLimit ends the wait before the job's timeout, which would replace the handler's error.
func (a *attempt) finishingLimit(now time.Time, isPatient bool) time.Time {
	patience := finishingMax
	if deadline, ok := a.deadline(); ok && deadline.After(now) {
		patience = deadline.Sub(now) / 10 * 9
	}
	if !isPatient {
		patience = min(patience, a.grace)
	}
	return now.Add(patience)
}

// awaitUndoableSteps waits for the steps with an Undo, which would otherwise finish and never be undone.
func (a *attempt) awaitUndoableSteps() {
	a.awaitSteps(func(step *runningStep) bool { return step.undo != nil }, time.Time{})
}

// awaitSteps waits until the limit, if any. Once the attempt is told to stop, the steps have at most the grace period.
func (a *attempt) awaitSteps(matters func(*runningStep) bool, limit time.Time) {
	isDue := func() bool {
		return slices.ContainsFunc(a.running, matters) && (limit.IsZero() || time.Now().Before(limit))
	}
	for isDue() && a.ctx.Err() == nil {
		a.awaitChange(a.ctx.Done(), limit)
	}
	if end := time.Now().Add(a.grace); limit.IsZero() || end.Before(limit) {
		limit = end
	}
	for isDue() {
		a.awaitChange(nil, limit)
	}
}

// noteLongWait names the steps for which the attempt still waits after some seconds, unless stop is called first.
func (a *attempt) noteLongWait(waitsForAll bool) (stop func() bool) {
	return time.AfterFunc(noticeAfter, func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		for _, step := range a.running {
			if step.isWorking && (waitsForAll || step.undo != nil) {
				a.worker.queueLogLine(a, fmt.Sprintf("the handler has ended, but its attempt still waits for %v. "+
					"If that step can wait for ever, give it a timeout", step.use()))
			}
		}
	}).Stop
}

func (a *attempt) logIfStoredLate(step *runningStep) {
	if a.returned && !step.from.inStep {
		a.worker.queueLogLine(a, fmt.Sprintf("%v was stored after its handler had ended. If the handler's clean-up "+
			"has disturbed it, its result may be wrong: let all steps end before you clean up", step.use()))
	}
}

func (a *attempt) logStepsLeftBehind() {
	for _, step := range a.running {
		if step.isWorking || step.from.inStep && len(a.postponements) > 0 {
			a.worker.queueLogLine(a, fmt.Sprintf("%v was still running when the attempt ended, so a retry runs it again", step.use()))
		}
	}
}
