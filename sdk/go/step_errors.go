package orrery

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// This file stores the errors of steps, so that replays take the way that the handler took after them,
// and decides which of these steps a retry runs again, by the rules in spec/worker-protocol-workflows.md.

const rerunMax = 1000 // a job has no more steps

// stepErrors has the errors of an attempt's steps, and what the handler has done since, outside of steps.
// The attempt's mutex guards it.
type stepErrors struct {
	uses        int // of steps and waits
	handlerUses int // those on the handler's goroutine
	failed      []*failedStep
	items       items
	hasReturned bool // the handler has: what completes later builds on nothing
	// An item's error may have ended its loop, before items that came earlier in another attempt.
	hasItemFailed bool
}

// failedStep is a step outside of others that has returned an error, and what the handler did next.
type failedStep struct {
	*runningStep
	err      error
	position int
	isStored bool
	isCopy   bool // an earlier attempt has stored it

	uses, handlerUses  int  // as in stepErrors, when it failed
	hasReaction        bool // a step has completed since
	hasHandlerReaction bool // likewise, on the handler's goroutine
	hasOwnReaction     bool // a step with the same key, or likewise without one, has completed since
	waited             bool
	isBuiltOn          bool  // a wait or a completed step has followed that isn't another item's
	mayBeBuiltOn       bool  // likewise a step that was running when the handler returned, or has failed half done
	hasFailedFallback  bool  // a step or child has failed that its own goroutine, or the handler's, has begun since
	failedSequel       int   // the number of the first step that has followed it on another goroutine, and has failed
	hasItemAfter       bool  // any of these has followed that is another item's
	superseded         bool  // a later use of its name has completed
	sleeps             []any // the ids of the unnamed sleeps since: if the step succeeds, other sleeps get their turns
}

// noteUse returns the number of a step or wait that begins.
func (e *stepErrors) noteUse(u use, from caller) int {
	if from.onHandler {
		e.handlerUses++
	}
	e.uses++
	e.items.noteUse(u, e.uses, from)
	return e.uses
}

func (e *stepErrors) noteError(f *failedStep) {
	f.uses, f.handlerUses = e.uses, e.handlerUses
	if f.resumesAt != "" || len(f.inner) > 0 { // a retry may skip a part of it
		e.noteUnfinished(f.runningStep)
	}
	e.failed = append(e.failed, f)
	e.hasItemFailed = e.hasItemFailed || f.itemKey != ""
}

// noteFailed takes a step or child that has failed or postponed the job, but may have had its effect.
func (e *stepErrors) noteFailed(number int, key string, from caller) {
	if from.inStep || e.hasReturned {
		return
	}
	for _, f := range e.failed {
		switch {
		case number <= f.uses:
		case e.items.isOtherItem(f, key, from):
			f.hasItemAfter = true
		case from.onHandler || from == f.from:
			f.hasFailedFallback = true
		default:
			f.failedSequel = min(cmp.Or(f.failedSequel, number), number)
		}
	}
}

func (e *stepErrors) noteCompletion(step *runningStep) {
	if step.from.inStep || e.hasReturned {
		return
	}
	for _, f := range e.failed {
		if f.isFollowedBy(step) {
			e.noteSequel(f, step.itemKey, step.from, &f.isBuiltOn)
			f.hasReaction = true
			f.hasHandlerReaction = f.hasHandlerReaction || step.from.onHandler
			f.hasOwnReaction = f.hasOwnReaction || step.itemKey == f.itemKey
			f.superseded = f.superseded || step.name == f.name
		}
	}
}

// noteReturn takes the steps that are running when the handler returns.
func (e *stepErrors) noteReturn(running []*runningStep) {
	e.hasReturned = true
	for _, step := range running {
		e.noteUnfinished(step)
	}
}

func (e *stepErrors) noteUnfinished(step *runningStep) {
	for _, f := range e.failed {
		if f.isFollowedBy(step) {
			e.noteSequel(f, step.itemKey, step.from, &f.mayBeBuiltOn)
		}
	}
}

// noteSequel sets one of f's marks, unless the work that has followed it is another item's.
func (e *stepErrors) noteSequel(f *failedStep, key string, from caller, mark *bool) {
	if e.items.isOtherItem(f, key, from) {
		f.hasItemAfter = true
	} else {
		*mark = true
	}
}

// noteWait is called when the handler starts or awaits a wait. It returns the number of that use.
func (e *stepErrors) noteWait(u use) int {
	number := e.noteUse(u, theHandler)
	for _, f := range e.failed {
		e.noteSequel(f, u.key, theHandler, &f.isBuiltOn)
		f.waited = true
	}
	return number
}

func (e *stepErrors) noteUnnamedSleep(id string) {
	for _, f := range e.failed {
		if f.from.onHandler {
			f.sleeps = append(f.sleeps, id)
		}
	}
}

func (e *stepErrors) hasErrorsToStore() bool {
	return slices.ContainsFunc(e.failed, func(f *failedStep) bool { return !f.isStored })
}

// failStep notes the error with which a step ends, and returns what the handler gets.
func (a *attempt) failStep(step *runningStep, err error) error {
	a.mu.Lock()
	if step.wasCalled || step.try > 1 {
		a.stepErrors.noteFailed(step.number, step.itemKey, step.from)
	}
	a.mu.Unlock()
	if err == errHalting || step.outer != nil || asError[*postponement](err) != nil || a.fate() != nil {
		return err
	}
	a.mu.Lock()
	a.noteStatusAtError()
	isOver := a.isOver()
	if !isOver {
		a.noteFailure()
		a.stepErrors.noteError(&failedStep{runningStep: step, err: err, position: a.length()})
		a.received.noteError(step.use(), a.length())
	}
	a.mu.Unlock()
	if step.retry == nil || isOver {
		return err
	}
	return cmp.Or(a.storeErrorsOfSteps(), err)
}

// storeErrorsOfSteps stores the noted errors, so that replays get them.
func (a *attempt) storeErrorsOfSteps() error {
	a.mu.Lock()
	isDue := a.stepErrors.hasErrorsToStore()
	a.mu.Unlock()
	if !isDue || a.fate() != nil {
		return nil
	}
	a.order.Lock()
	defer a.order.Unlock()
	return a.storeFailedSteps(a.failedSteps())
}

func (a *attempt) failedSteps() []*failedStep {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.stepErrors.failed)
}

// storeFailedSteps stores each error at the position at which the handler got it. The caller holds a.order.
func (a *attempt) storeFailedSteps(failed []*failedStep) error {
	for _, f := range failed {
		if f.isStored {
			continue
		}
		failure := endOf(f.err)
		body := reportBody{Result: "null", Error: withLosses(failure.Error, f.err), Position: new(f.position)}
		if f.retry == nil && failure.allowsRetry() {
			body.Retryable = new(true)
		}
		body, err := a.stepReport(f.runningStep, body)
		if err != nil {
			return err
		}
		if _, err := a.askForWait(body); err != nil {
			return err
		}
		a.mu.Lock()
		f.isStored = true
		a.newResults++
		for _, later := range a.stepErrors.failed[slices.Index(a.stepErrors.failed, f)+1:] {
			later.position++
		}
		a.steps.noteStored(f.key())
		a.mu.Unlock()
	}
	return nil
}

// unsuccessfulEnd returns the failure or postponement of an attempt whose handler has returned err, or
// is bound to fail with it.
func (a *attempt) unsuccessfulEnd(err error) reportBody {
	if end, ok := a.mismatchEnd(); ok {
		return end
	}
	end := endOf(err)
	a.order.Lock()
	defer a.order.Unlock()
	escaped := a.escapedSteps(err)
	a.mu.Lock()
	if !a.stepErrors.hasReturned { // it is being halted
		a.stepErrors.noteReturn(a.running)
	}
	hasUnusedResults := func(f *failedStep) bool {
		uses := a.steps.usesOf(f.name)
		return uses.turn < uses.lastStored
	}
	d := a.decideRerun(escaped, a.isReplaying() || slices.ContainsFunc(escaped, hasUnusedResults))
	a.mu.Unlock()
	if a.fate() == nil {
		// If that fails, the retry runs these steps again, as it does after a worker's death.
		_ = a.storeFailedSteps(d.staying)
	}
	a.mu.Lock()
	for _, try := range append(d.rerun, a.openStepHistory().again...) {
		end.Rerun = append(end.Rerun, try)
	}
	end.Rerun = append(end.Rerun, d.sleeps...)
	a.mu.Unlock()
	end.Rerun = end.Rerun[:min(len(end.Rerun), rerunMax)]
	if end.Kind == "failed" && d.forbidsRetry {
		end.Retryable = new(false)
	}
	if d.whyNoRetry != "" {
		a.worker.queueLogLine(a, d.whyNoRetry)
	}
	if end.Kind == "failed" && d.named != nil {
		a.worker.queueLogLine(a, fmt.Sprintf("a retry doesn't run the failed step %q again, because the handler went on "+
			"after its error. To run it again, use orrery retry with --from-step", d.named.name))
	}
	if end.Kind == "failed" && (d.mayHaveUndone || d.forbidsRetry && d.named != nil) {
		end.Error.Message += " (not retried: see the job's log)"
	}
	return end
}

// rerunDecision says what becomes of the errors of an attempt's steps at its end.
type rerunDecision struct {
	rerun         []stepTry // only stored ones: the others run again anyway
	sleeps        []any
	staying       []*failedStep
	named         *failedStep // it stays, although the job may have failed for it
	forbidsRetry  bool
	mayHaveUndone bool
	whyNoRetry    string
}

// decideRerun takes the steps whose errors the handler has returned. The caller holds a.mu.
//
// All that came after an error counts as built on it, but for other items.
func (a *attempt) decideRerun(escaped []*failedStep, isReplaying bool) (d rerunDecision) {
	// What built on a stored error may come later in this attempt, or be skipped by a checkpoint.
	keepsStored := !slices.ContainsFunc(escaped, func(f *failedStep) bool { return f.isCopy })
	hasEarlierEscaped := false
	areItems := !slices.ContainsFunc(escaped, func(f *failedStep) bool { return f.itemKey == "" })
	for _, f := range a.stepErrors.failed {
		hasEscaped, stays := slices.Contains(escaped, f), false
		hasStrayed := hasEscaped && f.isCopy && isReplaying && f.itemKey == "" // keys may come in another order
		hasEarlierEscaped = hasEarlierEscaped || hasEscaped
		d.forbidsRetry = d.forbidsRetry || hasEscaped && f.retry != nil
		switch {
		case hasStrayed:
			stays, d.forbidsRetry, d.whyNoRetry = true, true, cmp.Or(d.whyNoRetry, f.otherWayMessage())
		case a.stepErrors.isReplaced(f, escaped):
			stays = true
		case !hasEscaped && (keepsStored && f.isCopy || f.mayBeBuiltOn):
			stays = true
		case f.hasItemAfter && !f.isBuiltOn:
			stays = !hasEarlierEscaped && (f.from.onHandler || !areItems && !slices.ContainsFunc(escaped, f.failedTogetherWith))
		case f.isUnanswered():
		case hasEscaped && f.isOnlyBesideOtherItems():
		case hasEscaped:
			if d.forbidsRetry = true; f.retry == nil {
				d.mayHaveUndone, d.whyNoRetry = true, cmp.Or(d.whyNoRetry, f.builtOnMessage())
			}
		case f.isOnlyBesideOtherItems() && slices.ContainsFunc(escaped, f.failedTogetherWith):
		default:
			stays = true
		}
		if stays {
			d.staying = append(d.staying, f)
			if len(escaped) == 0 && !f.superseded {
				d.named = f
			} else if len(escaped) > 0 && !hasStrayed && (hasEscaped || !f.isBuiltOn) {
				d.named = cmp.Or(d.named, f)
			}
		} else if f.isStored {
			d.rerun = append(d.rerun, stepTry{f.key(), f.try})
			d.sleeps = append(d.sleeps, f.sleeps...)
		}
	}
	d.forbidsRetry = d.forbidsRetry || len(escaped) > 0 && len(d.staying) == len(a.stepErrors.failed)
	return d
}

// isReplaced is true if a fallback of f has failed. What has failed on another goroutine is none if the handler
// fails for earlier work, whose error an errgroup passes to the others as the cause of their cancellation.
func (e *stepErrors) isReplaced(f *failedStep, escaped []*failedStep) bool {
	isEarlierCause := func(other *failedStep) bool {
		return other.number < f.failedSequel &&
			slices.ContainsFunc(escaped, func(last *failedStep) bool { return wraps(last.err, other.err) })
	}
	return f.hasFailedFallback || f.failedSequel > 0 && !slices.ContainsFunc(e.failed, isEarlierCause)
}

func (f *failedStep) isUnanswered() bool { return !f.hasReaction && !f.waited }

// isFollowedBy is false for a step that was already running.
func (f *failedStep) isFollowedBy(step *runningStep) bool { return step.number > f.uses }

// isOnlyBesideOtherItems is true for an item of an errgroup after whose error only its siblings went on.
func (f *failedStep) isOnlyBesideOtherItems() bool {
	return !f.from.onHandler && !f.waited && !f.hasHandlerReaction && !f.hasOwnReaction
}

// failedTogetherWith finds the other steps of an errgroup, which returns only the first of their errors.
func (f *failedStep) failedTogetherWith(other *failedStep) bool {
	return !f.from.onHandler && !other.from.onHandler && f.handlerUses == other.handlerUses && !f.superseded
}

func (f *failedStep) builtOnMessage() string {
	return fmt.Sprintf("the step %q failed, and the handler went on to other steps or waits before it returned that error. So the job is not retried, "+
		"unless you retry it by hand. Give the step Retry, which tries it again before the handler gets its error", f.name)
}

func (f *failedStep) otherWayMessage() string {
	return fmt.Sprintf("the handler went on after the error of the step %q, but returned it in a replay, so the job is not retried. "+
		"A replay gets a copy of the error: test it with orrery.ErrorName instead of errors.Is, errors.As or ==", f.name)
}

// escapedSteps returns the steps whose errors are in err. Of several with the same error, such as
// io.EOF, that is the last one.
func (a *attempt) escapedSteps(err error) (escaped []*failedStep) {
	failed := a.failedSteps()
	for _, f := range slices.Backward(failed) {
		isTaken := slices.ContainsFunc(escaped, func(later *failedStep) bool { return isSameError(later.err, f.err) })
		if !isTaken && wraps(err, f.err) {
			escaped = append(escaped, f)
		}
	}
	if len(escaped) > 0 {
		return escaped
	}
	return a.escapedByText(failed, err)
}

// wraps is errors.Is without the methods Is, by which a stored copy equals all errors with its text.
func wraps(err, target error) bool {
	return hasInTree(err, func(part error) bool { return isSameError(part, target) }, errorChainMax)
}

func isSameError(one, other error) bool {
	if reflect.ValueOf(one).Comparable() {
		return one == other
	}
	return reflect.DeepEqual(one, other)
}

// escapedByText finds the step whose error the handler has returned with the verb %v, which keeps only the
// text. The error of another goroutine would otherwise count as handled.
func (a *attempt) escapedByText(failed []*failedStep, err error) []*failedStep {
	for _, f := range slices.Backward(failed) {
		if f.from.onHandler || !strings.Contains(fmt.Sprint(err), fmt.Sprint(f.err)) {
			continue
		}
		a.mu.Lock()
		runsAgainAnyway := f.isUnanswered() && f.retry == nil
		a.mu.Unlock()
		if !runsAgainAnyway {
			a.warn("the handler's error was taken for that of " + the(f.use()) + ", because it contains its text. Wrap a step's error with %w")
		}
		return []*failedStep{f}
	}
	return nil
}
