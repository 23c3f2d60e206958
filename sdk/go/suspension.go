package orrery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"
)

// This file ends attempts whose handlers haven't returned: when they can only wait, and when they are
// halted, to fail or to start again.

// Orrery sees a goroutine only while it is in a step or a wait. So a job is suspended only after none
// has begun or ended for a moment.
const (
	calmAlone  = time.Millisecond      // a goroutine that has just been started may be about to begin a step
	calmBeside = 50 * time.Millisecond // one that has used a step may be about to begin the next
	calmUnseen = time.Second           // the handler itself isn't waiting, or a step has yet to come back to its backoff

	// Up to longBackoff, a backoff can pass in place. From there on, it is worth a suspension although the
	// handler isn't waiting, which gives it an error.
	longBackoff = 5 * time.Second
)

// errHalting leads from a step or a wait to [attempt.halt]. Handlers never get it.
var errHalting = errors.New("orrery: the attempt is being halted")

// awaiter is a goroutine in awaitFirst: the handler's, or that of a step in its backoff.
type awaiter struct {
	ctx   context.Context
	waits []*wait
	from  caller
}

// stir notes that a step or a wait has begun or ended. The caller holds a.mu.
func (a *attempt) stir(from caller) {
	a.stirredAt, a.hasStepsBeside = time.Now(), a.hasStepsBeside || !from.onHandler && !from.inStep
	a.announceChange()
}

// announceChange wakes all goroutines in awaitChange. The caller holds a.mu.
func (a *attempt) announceChange() {
	if a.changed != nil {
		close(a.changed)
		a.changed = nil
	}
}

// awaitChange releases a.mu until a change is announced, done is closed, or the limit, if any, has come.
func (a *attempt) awaitChange(done <-chan struct{}, limit time.Time) {
	if a.changed == nil {
		a.changed = make(chan struct{})
	}
	changed := a.changed
	a.mu.Unlock()
	defer a.mu.Lock()
	var late <-chan time.Time
	if !limit.IsZero() {
		late = time.After(time.Until(limit))
	}
	select {
	case <-changed:
	case <-done:
	case <-late:
	}
}

// calmNeeded tells whether nothing is left but to wait, and for how long that must last. The caller
// holds a.mu.
func (a *attempt) calmNeeded() (calm time.Duration, isIdle bool) {
	handlerWaits, backoffs, shortest := false, 0, longBackoff
	for _, w := range a.waits.awaiters {
		if earliest(w.waits) >= 0 || w.ctx.Err() != nil || w.waits[0].isInPlace {
			return 0, false
		}
		handlerWaits = handlerWaits || w.from.onHandler
		if first := w.waits[0]; first.backoff != nil {
			backoffs, shortest = backoffs+1, min(shortest, *first.backoff)
		}
	}
	switch {
	case len(a.running) > backoffs || !handlerWaits && shortest < longBackoff:
		return 0, false
	case !handlerWaits || a.openStepHistory().backingOff > 0:
		return calmUnseen, true
	case a.hasStepsBeside:
		return calmBeside, true
	}
	return calmAlone, true
}

// mayEndAtOnce tells whether a report is worth a request before the suspension, to save a replay.
func (ws *waits) mayEndAtOnce(report reportBody) bool {
	return slices.ContainsFunc(report.Begin, func(w *newWait) bool { return w.Total != nil && *w.Total == 0 }) ||
		ws.signals > 0 && ws.answered != summaryOf(report) &&
			slices.ContainsFunc(report.Awaited, func(id string) bool { return strings.HasPrefix(id, "signal:") })
}

// logTrapsOfWaiting is called before a suspension, with a.mu. It names what may make the job wait in vain.
func (a *attempt) logTrapsOfWaiting() {
	awaited := slices.DeleteFunc(slices.Clone(a.waits.pending), func(w *wait) bool { return w.lost || w.backoff != nil })
	if a.newJob != "" && slices.ContainsFunc(awaited, func(w *wait) bool { return w.use.kind != "sleep" }) {
		a.worker.queueLogLine(a, fmt.Sprintf("the job waits, but %q from SubmitOnCompletion is only created when the job completes. "+
			"To start it now, use Call, or StartCall with Detached if you don't need its result", a.newJob))
	}
	var logged []string
	for _, w := range awaited {
		if w.signal != "" && !slices.Contains(logged, w.signal) && a.waits.isMissingASignal(w) {
			logged = append(logged, w.signal)
			a.worker.queueLogLine(a, fmt.Sprintf("the signal %q went to an earlier StartWaitFor, and the handler did nothing with it. "+
				"If that wait has lost a race, give the same future to the next First, or use WaitFor with a Timeout", w.signal))
		}
	}
}

// isMissingASignal tells whether the handler is blocked on w, while another wait has taken a signal of that name.
// Waits with keys may well be read in another order than their signals came, unless they have lost a race.
func (ws *waits) isMissingASignal(w *wait) bool {
	if !slices.ContainsFunc(ws.awaiters, func(one *awaiter) bool { return slices.Contains(one.waits, w) }) {
		return false
	}
	for id, taker := range ws.undelivered {
		outcome := ws.ended[id]
		if taker.signal == w.signal && outcome != nil && outcome.Result != "" && (taker.lost || taker.use.key == "" && w.use.key == "") {
			return true
		}
	}
	return false
}

// suspend decides on the attempt's end. No step begins after that. The caller holds a.mu.
func (a *attempt) suspend(end reportBody) {
	if a.suspension.CompareAndSwap(nil, &end) {
		a.stop(ErrSuspended)
		a.announceChange()
	}
}

// leave ends the handler's goroutine in a way that it can't take for an error, or recover from. Other
// goroutines get an error, because the handler may be waiting for what they send.
func leave(from caller) error {
	if from.onHandler {
		runtime.Goexit()
	}
	return ErrSuspended
}

// whyNotGoOn says why no step or wait may begin, if so. The caller holds a.mu.
func (a *attempt) whyNotGoOn(from caller) error {
	switch {
	case a.suspension.Load() != nil:
		return ErrSuspended
	case from.inStep:
		return nil
	case a.returned:
		return ErrAttemptEnded
	case a.halting != nil:
		return errHalting
	}
	return nil
}

// isOver tells whether the attempt was told to stop, or its handler has returned. The caller holds a.mu.
func (a *attempt) isOver() bool { return a.returned || a.stopCause() != nil }

// restart is the end after which the next attempt replays this one. A node doesn't count the time 0
// against MaxPostponements.
func restart() reportBody { return reportBody{Kind: "postponed", UntilMs: new(int64(0))} }

// beginHalt lets no further step or wait begin outside of the running steps. The caller holds a.mu.
func (a *attempt) beginHalt(end reportBody) {
	if a.halting == nil {
		a.halting = &end
		a.announceChange()
	}
}

// beginFailure halts the attempt, so that the handler never gets err, and returns errHalting. The caller
// holds a.mu.
func (a *attempt) beginFailure(err error) error {
	a.beginHalt(endOf(a.doom(err)))
	return errHalting
}

// obeyHalt returns err, or acts on it if it is errHalting.
func (a *attempt) obeyHalt(ctx context.Context, from caller, err error) error {
	if err != errHalting {
		return err
	}
	if !from.inStep {
		return a.halt(from)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.abandon(stepIn(ctx))
}

// abandon returns the error for a step's function that can't go on because of a halt. Whatever it makes
// of that, neither this step nor one around it is stored. nil stands for an unknown step, and so for all.
// The caller holds a.mu.
func (a *attempt) abandon(step *runningStep) error {
	for _, other := range a.running {
		other.isAbandoned = other.isAbandoned || step == nil
	}
	for ; step != nil; step = step.outer {
		step.isAbandoned = true
	}
	return ErrSuspended
}

// halt ends an attempt that is being halted, once its running steps have finished. If it is bound to
// fail other than by a mismatch, those without an Undo have only the grace period.
func (a *attempt) halt(from caller) error {
	a.haltOnce.Do(func() {
		var limit time.Time
		if err := a.fate(); err != nil && asError[*mismatch](err) == nil {
			limit = time.Now().Add(a.grace)
		}
		a.mu.Lock()
		for len(a.running) > 0 && a.ctx.Err() == nil && (limit.IsZero() || time.Now().Before(limit)) {
			a.awaitChange(a.ctx.Done(), limit)
		}
		a.awaitUndoableSteps()
		a.logStepsLeftBehind()
		end := *a.halting
		a.mu.Unlock()
		if err := cmp.Or(a.storeErrorsOfSteps(), a.fate()); err != nil {
			end = a.unsuccessfulEnd(err)
		}
		a.mu.Lock()
		defer a.mu.Unlock()
		a.suspend(end)
	})
	return leave(from)
}
