package orrery

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// This file decides about a step whose function returns a result after its context has ended. A library may end a
// stream without an error then, so the result may be half an answer. But it may also be that of a payment, which
// must not be repeated, or the text that a stop button keeps. Chunks are only a hint, because a payment may emit its
// progress, so an option decides.

// lateResults is what the worker's options say of a step that has emitted, and returns after it was told to stop.
// With neither field, its result is stored with a warning.
type lateResults struct{ drop, keep bool }

const setTheOption = "set the worker's DropLateResults. To do without this warning, set NoDropLateResults"

const ifIncomplete = "If the result may be incomplete, use orrery retry with --from-step, and let the step return ctx.Err() as its error"

// noteChunks tells the running tries of the step, which may be nil, and of those around it that they have emitted.
// The caller holds a.mu.
func noteChunks(step *runningStep) {
	for ; step != nil; step = step.outer {
		step.output.hasChunks = true
	}
}

// noteOwnDeadline remembers the context of a chunk if the step's function has given it a deadline. The caller holds a.mu.
func (try *tryOutput) noteOwnDeadline(ctx context.Context) {
	own, hasOwn := ctx.Deadline()
	if given, hasGiven := try.ctx.Deadline(); !hasOwn || hasGiven && !own.Before(given) {
		return
	}
	if try.ownDeadlines == nil {
		try.ownDeadlines = map[<-chan struct{}]context.Context{}
	}
	try.ownDeadlines[ctx.Done()] = ctx
}

// hasPassedOwnDeadline doesn't count contexts that were cancelled in time, as they all are when their work is done.
func (try *tryOutput) hasPassedOwnDeadline() bool {
	for _, ctx := range try.ownDeadlines {
		if errors.Is(ctx.Err(), context.DeadlineExceeded) {
			return true
		}
	}
	return false
}

// whyStopped returns the cause with which the context of a try has ended, or nil.
func whyStopped(ctx context.Context) error {
	cause := context.Cause(ctx)
	// A connection with the same deadline may have ended just before the context's timer fired.
	if deadline, ok := ctx.Deadline(); cause == nil && ok && !time.Now().Before(deadline) {
		return context.DeadlineExceeded
	}
	return cause
}

// judgeSaving is called before the step, which may be nil, saves or submits something. It returns the error with
// which that is refused, or nil. The caller holds a.mu.
func (a *attempt) judgeSaving(step *runningStep, deed string) error {
	for step != nil && (!step.output.hasChunks || step.output.hasReturned) {
		step = step.outer
	}
	if step == nil || a.worker.late.keep {
		return nil
	}
	cause := whyStopped(step.output.ctx)
	if cause == nil {
		return nil
	}
	fate := "so DropLateResults refuses it"
	if !a.worker.late.drop {
		cause, fate = nil, "but it is accepted. To refuse it, "+setTheOption
	}
	if !step.output.hasSavedLate {
		step.output.hasSavedLate = true
		a.worker.queueLogLine(a, fmt.Sprintf("the step %q has emitted, and %s after it was told to stop. "+
			"That may be half an answer, %s", step.name, deed, fate))
	}
	return cause
}

// judgeResult is called when the step's function has returned a result. It returns the error with which the try
// fails instead, or nil. After the step's own Timeout, [attempt.logOverrun] tells of a result without chunks.
func (a *attempt) judgeResult(ctx context.Context, step *runningStep, isOverrun bool) error {
	cause := whyStopped(ctx)
	a.mu.Lock()
	defer a.mu.Unlock()
	step.output.isLate = cause != nil && (step.output.hasChunks || !isOverrun)
	step.output.isCutShort = cause == nil && step.output.hasPassedOwnDeadline()
	if cause == nil || !step.output.hasChunks || step.isAbandoned || !a.worker.late.drop {
		return nil
	}
	line := fmt.Sprintf("the step %q has emitted, and returned after it was told to stop. "+
		"Its result may be half an answer, so DropLateResults drops it, and this try of the step fails", step.name)
	if len(step.inner) > 0 {
		line += ", but the steps inside it that are stored stay"
	}
	step.output.isDropped = true
	if step.undo != nil {
		line += ". If the step returns again, only its latest result is undone"
	}
	a.worker.queueLogLine(a, line)
	return cause
}

// logLateResult is called when the step's result is stored. The caller holds a.mu.
func (a *attempt) logLateResult(step *runningStep) {
	switch {
	case step.output.isCutShort && !a.worker.late.keep:
		a.worker.queueLogLine(a, fmt.Sprintf("the step %q has emitted with a context of its own, and returned after that had timed out. "+
			"Its result may be half an answer, but it is stored, so a retry doesn't run the step again. "+
			"To fail the try, return that context's error. To keep such results without this warning, emit with the step's context", step.name))
	case !step.output.isLate, step.output.hasChunks && a.worker.late.keep:
	case step.output.hasChunks:
		a.worker.queueLogLine(a, fmt.Sprintf("the step %q has emitted, and returned after it was told to stop. "+
			"Its result may be half an answer, but it is stored, so a retry doesn't run the step again. To drop such results, "+
			setTheOption, step.name))
	default:
		a.worker.queueLogLine(a, fmt.Sprintf("the step %q returned after it was told to stop, and its result is stored, "+
			"so a retry doesn't run it again. "+ifIncomplete, step.name))
	}
}
