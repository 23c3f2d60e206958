package orrery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// This file finds the stored outcomes of an attempt's waits and reports new ones, by the rules in
// spec/worker-protocol-workflows.md. Only the handler's goroutine gets outcomes, so they reach it in the same order
// in every replay. Other goroutines wait only for the backoffs of their steps.

const (
	newWaitsMax      = 40
	payloadCharsMax  = 256 << 10 // a report takes no further payload after the one that reaches this
	waitsAskDelayMin = 10 * time.Millisecond
)

// wait is one use of a wait's name. The attempt's mutex guards it.
type wait struct {
	id           string
	use          use
	number       int      // among the steps and waits that the attempt has used
	unsent       *newWait // until the node has it
	outcome      *waitOutcome
	lost         bool // it has lost a race, so it takes no signal and doesn't wake the job
	hasChildren  bool
	signal       string         // its name, if it waits for one
	takesKeyless bool           // it has a key, but also takes signals without one
	backoff      *time.Duration // if it comes between two tries of a step
	step         use            // whose backoff it is
	isInPlace    bool           // the job isn't suspended during this backoff
}

// work is what the guard takes the wait for.
func (w *wait) work() use { return cmp.Or(w.step, w.use) }

// waits has an attempt's waits. The attempt's mutex guards it.
type waits struct {
	ended         map[string]*waitOutcome
	checks        map[string]string     // of the waits that earlier attempts have begun
	payloadChecks map[string]string     // likewise
	calls         map[string]*callTurns // by name, of those without a key
	undelivered   map[string]*wait      // the waits for signals whose outcomes the handler hasn't got, by id
	turns         map[string]int
	pending       []*wait
	awaiters      []*awaiter
	known         int
	signals       int
	reporting     int       // how many goroutines are in reportWaits
	answered      string    // the last report that the node has answered
	askAt         time.Time // when to ask for outcomes again, while the job isn't suspended
}

// useWait takes the next turn of a name, and ends the attempt if that was stored for something else. A
// new fan-out is pending only once its items are stored.
func (a *attempt) useWait(terms *newWait) (*wait, error) {
	a.mu.Lock()
	ws := a.openWaits()
	a.takeTurn(terms)
	terms.callOrder = a.orderOfCall(nil)
	w, fits := ws.find(terms)
	if terms.Kind == "each" && w.unsent != nil && a.wasEmpty(w.use) {
		w.unsent, w.outcome = nil, noItems()
	}
	a.checkWait(w, fits)
	w.number = a.stepErrors.noteWait(w.use)
	if terms.Kind == "sleep" && terms.Name == "sleep" {
		a.stepErrors.noteUnnamedSleep(w.id)
	}
	if terms.Kind == "signal" {
		ws.undelivered[w.id] = w
	}
	err := a.whyNotGoOn(theHandler)
	a.mu.Unlock()
	if err == errHalting {
		return nil, a.halt(theHandler)
	}
	if err != nil {
		return nil, err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if terms.Kind != "each" || w.unsent == nil {
		ws.open(w)
	}
	return w, nil
}

// checkWait halts the attempt if the handler can't go on with this wait. The caller holds a.mu.
func (a *attempt) checkWait(w *wait, fits bool) {
	a.openGuard().noteUse(w.use)
	a.stir(theHandler)
	switch err := a.checkIdentity(w.use, nil); {
	case a.halting != nil:
	case err != nil:
		_ = a.beginFailure(err)
	case !fits && !a.isAccepted(w.use):
		_ = a.beginFailure(changedWait(w.use))
	}
}

// wasCalledBefore tells whether a new wait is of an outdated suspension, or a rerun begins at it.
func (a *attempt) wasCalledBefore(w *wait) bool {
	return a.Waits != nil && slices.Contains(a.Waits.NotBegun, w.id)
}

// hasBegun tells whether an earlier attempt has begun the next use of this name.
func (a *attempt) hasBegun(terms newWait) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	ws := a.openWaits()
	ws.spellAsStored(&terms)
	terms.Turn = a.nextTurn(&terms)
	w, _ := ws.find(&terms)
	return w.unsent == nil
}

// find returns the wait of these terms, and whether they are those that it was stored with.
func (ws *waits) find(terms *newWait) (w *wait, fits bool) {
	u := use{kind: terms.Kind, name: terms.Name, key: terms.key, turn: terms.Turn}
	w = &wait{id: u.id(), use: u, hasChildren: terms.Request != "", signal: terms.Signal, takesKeyless: terms.takesKeyless}
	check, isStored := ws.checks[w.id]
	if !isStored {
		w.unsent = terms
	}
	return w, !isStored || check == terms.Check
}

// open makes a wait pending, unless it has ended.
func (ws *waits) open(w *wait) {
	if w.outcome = cmp.Or(w.outcome, ws.ended[w.id]); w.outcome == nil {
		ws.pending = append(ws.pending, w)
	}
}

// noteStepBesideWaits counts a try for the waits that the node has yet to hear of, so that a rerun from its step
// keeps them. The caller holds a.order and a.mu.
func (a *attempt) noteStepBesideWaits() {
	if a.waits == nil {
		return
	}
	for _, w := range a.waits.pending {
		if w.unsent != nil {
			w.unsent.StepsSince++
		}
	}
}

// openWaits reads the stored waits when they are first needed. The caller holds a.mu.
func (a *attempt) openWaits() *waits {
	if a.waits != nil {
		return a.waits
	}
	ws := &waits{
		ended: map[string]*waitOutcome{}, checks: map[string]string{}, undelivered: map[string]*wait{}, turns: map[string]int{},
		payloadChecks: map[string]string{}, calls: map[string]*callTurns{},
	}
	if stored := a.Waits; stored != nil {
		ws.known, ws.signals = len(stored.Ended), stored.Signals
		for _, outcome := range stored.Ended {
			ws.ended[outcome.ID] = outcome
			ws.noteStored(outcome)
		}
		for _, open := range stored.Open {
			ws.noteStored(&open)
		}
	}
	a.waits = ws
	return ws
}

// awaitFirst returns the index of the wait with the lowest position, or suspends the job.
func (a *attempt) awaitFirst(ctx context.Context, waits []*wait, from caller) (int, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(a.ctx, func() { cancel(context.Cause(a.ctx)) })()
	me := &awaiter{ctx: ctx, waits: waits, from: from}
	a.mu.Lock()
	ws := a.openWaits()
	for _, w := range waits {
		w.lost = false
	}
	ws.awaiters = append(ws.awaiters, me)
	a.stir(from)
	winner, err := a.awaitOutcome(me)
	ws.awaiters = slices.DeleteFunc(ws.awaiters, func(w *awaiter) bool { return w == me })
	a.stir(from)
	a.mu.Unlock()
	if err == ErrSuspended {
		return -1, leave(from)
	}
	return winner, err
}

// awaitOutcome is called with a.mu, which it releases while it waits or reports.
func (a *attempt) awaitOutcome(me *awaiter) (int, error) {
	obstacle := func() *mismatch {
		if earliest(me.waits) >= 0 {
			return nil
		}
		return a.obstacleToWaits(me.waits)
	}
	for {
		if err := a.passGuard(obstacle); err != nil {
			return -1, err
		}
		if err := a.whyNotGoOn(me.from); err != nil {
			return -1, err
		}
		if winner := earliest(me.waits); winner >= 0 {
			a.deliver(me.waits, me.waits[winner])
			return winner, nil
		}
		if err := cmp.Or(context.Cause(a.ctx), context.Cause(me.ctx)); err != nil {
			return -1, err
		}
		report, isComplete := a.waits.report()
		calm, isIdle := a.calmNeeded()
		isReady := isIdle && isComplete && !a.waits.mayEndAtOnce(report) && !a.stepErrors.hasErrorsToStore() && !a.mayBeDoomed() &&
			(len(report.Begin) == 0 || len(a.markersToVoid()) == 0)
		now, calmAt, askAt := time.Now(), a.stirredAt.Add(calm), a.waits.askAt
		switch {
		case a.waits.reporting > 0:
			a.awaitChange(me.ctx.Done(), time.Time{})
		case isReady && !now.Before(calmAt):
			report.Kind = "waiting"
			a.logTrapsOfWaiting()
			a.suspend(report)
		case isReady && (calm < calmUnseen || len(report.Begin) == 0 && calmAt.Before(askAt)):
			a.awaitChange(me.ctx.Done(), calmAt)
		case isReady == isIdle && len(report.Begin) == 0 && now.Before(askAt):
			a.awaitChange(me.ctx.Done(), askAt)
		default:
			if err := a.reportWaits(); errors.Is(err, ErrAttemptEnded) {
				return -1, err
			} else if err != nil {
				return -1, a.beginFailure(err)
			}
		}
	}
}

// deliver notes that the handler gets the outcome of winner, one of waits. The caller holds a.mu.
func (a *attempt) deliver(waits []*wait, winner *wait) {
	for _, w := range waits {
		w.lost = true
	}
	delete(a.waits.undelivered, winner.id)
	a.noteDelivery(winner.outcome.Position)
	if winner.backoff == nil {
		a.openGuard().noteGiven(winner.use)
		a.received.noteResult(winner.use, winner.outcome.Position)
		a.stepErrors.noteWait(winner.use)
	}
	if winner.outcome.Error != nil {
		a.noteFailure()
		if winner.use.kind == "call" {
			a.stepErrors.noteFailed(winner.number, winner.use.key, theHandler)
		}
		if winner.hasChildren {
			a.noteStatusAtError()
		}
	}
	if winner.use.key != "" && winner.outcome.Error != nil {
		a.stepErrors.hasItemFailed = true
	}
}

func earliest(waits []*wait) int {
	winner := -1
	for i, w := range waits {
		if w.outcome != nil && (winner < 0 || w.outcome.Position < waits[winner].outcome.Position) {
			winner = i
		}
	}
	return winner
}

// fate returns the error with which the attempt is bound to fail, if any.
func (a *attempt) fate() error {
	a.mu.Lock()
	submissions, doomed := a.submissions, a.doomed
	a.mu.Unlock()
	if doomed != nil {
		return doomed
	}
	_, err := a.acceptedCalls(submissions)
	return err
}

// mayBeDoomed tells whether fate could return an error, without waiting. The caller holds a.mu.
func (a *attempt) mayBeDoomed() bool {
	return a.doomed != nil || slices.ContainsFunc(a.submissions, func(s *submission) bool { return !s.isAccepted() })
}

// report describes the pending waits, and tells whether all new ones fit into it.
func (ws *waits) report() (report reportBody, isComplete bool) {
	report, isComplete = reportBody{Kind: "wait", Known: new(ws.known), Begin: []*newWait{}, Awaited: []string{}, Revision: revision}, true
	size := 0
	for _, w := range ws.pending {
		if w.unsent != nil {
			if len(report.Begin) == newWaitsMax || size >= payloadCharsMax {
				isComplete = false
				continue
			}
			size += chars(w.unsent.Payload)
			report.Begin = append(report.Begin, w.unsent)
		}
		if !w.lost {
			report.Awaited = append(report.Awaited, w.id)
			if w.takesKeyless {
				report.Awaited = append(report.Awaited, "keyless:"+w.id)
			}
			if ws.isUnheard(w) {
				report.Awaited = append(report.Awaited, "unheard:"+w.id)
			}
		}
	}
	return report, isComplete
}

// isUnheard tells whether w is a sleep or a wait for a signal that no goroutine awaits. The node then keeps the
// signals of the job's unique key from it.
func (ws *waits) isUnheard(w *wait) bool {
	return !w.hasChildren && w.backoff == nil &&
		!slices.ContainsFunc(ws.awaiters, func(one *awaiter) bool { return slices.Contains(one.waits, w) })
}

func summaryOf(report reportBody) string { return fmt.Sprint(*report.Known, report.Awaited) }

// reportWaits stores the errors of steps, begins new waits, and gets the next outcomes. It is called
// with a.mu, which it releases meanwhile.
func (a *attempt) reportWaits() error {
	a.waits.reporting++
	a.hasNewWork = true
	a.mu.Unlock()
	defer func() {
		a.mu.Lock()
		a.waits.reporting--
		a.announceChange()
	}()
	if err := a.fate(); err != nil {
		return err
	}
	a.order.Lock()
	defer a.order.Unlock()
	if err := a.storeFailedSteps(a.failedSteps()); err != nil {
		return err
	}
	a.mu.Lock()
	report, _ := a.waits.report()
	returned := a.returned
	isBlocked := a.halting != nil || a.obstacleToWaits(nil) != nil // since the caller has looked
	var err error
	if !returned && !isBlocked && len(report.Begin) > 0 {
		err = a.voidMarkers()
	}
	a.mu.Unlock()
	if returned {
		return ErrAttemptEnded
	}
	if isBlocked || err != nil {
		return err
	}
	v, err := a.askForWait(report)
	if err == nil {
		a.takeOutcomes(report, v)
	}
	return err
}

func (a *attempt) takeOutcomes(report reportBody, v verdict) {
	a.mu.Lock()
	defer a.mu.Unlock()
	ws := a.waits
	for _, outcome := range v.Ended {
		outcome.Position = a.nextPosition()
		ws.ended[outcome.ID], ws.checks[outcome.ID] = outcome, outcome.Check
	}
	ws.pending = slices.DeleteFunc(ws.pending, func(w *wait) bool {
		if v.Begun && slices.Contains(report.Begin, w.unsent) {
			w.unsent = nil
		}
		w.outcome = ws.ended[w.id]
		return w.outcome != nil
	})
	ws.known, ws.signals, ws.answered = ws.known+len(v.Ended), v.Signals, summaryOf(report)
	if ws.askAt = time.Now(); len(v.Ended) == 0 {
		ws.askAt = ws.askAt.Add(max(waitsAskDelayMin, time.Duration(v.AskInMs)*time.Millisecond))
	}
}

// beginStartedWaits tells the node of the new waits, so that they run while the handler does other work.
// Those that can't begin now are left to the next report.
func (a *attempt) beginStartedWaits() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	for a.hasNewWaits() && a.halting == nil && a.obstacleToWaits(nil) == nil {
		if err := context.Cause(a.ctx); err != nil {
			return err
		}
		if err := a.reportWaits(); err != nil {
			return err
		}
	}
	return nil
}

// hasNewWaits is called with a.mu.
func (a *attempt) hasNewWaits() bool {
	return a.waits != nil && slices.ContainsFunc(a.waits.pending, func(w *wait) bool { return w.unsent != nil })
}

// createDetachedChildren is called when the handler has returned.
func (a *attempt) createDetachedChildren() error {
	a.mu.Lock()
	if ws := a.waits; ws != nil {
		ws.pending = slices.DeleteFunc(ws.pending, func(w *wait) bool { return w.backoff == nil && (w.unsent == nil || !w.unsent.Detached) })
	}
	if a.hasNewWaits() {
		a.guardReturn(nil)
	}
	a.mu.Unlock()
	return a.beginStartedWaits()
}

// askForWait sends a report whose refusal fails the attempt.
func (a *attempt) askForWait(body reportBody) (verdict, error) {
	switch v := a.await(a.worker.queueAwaited(a, body)); v.Verdict {
	case verdictOK:
		return v, nil
	case verdictRefused:
		return v, a.refuseWait(errors.New(v.Message), v.Retryable)
	default:
		return v, ErrAttemptEnded
	}
}

func (a *attempt) refuseWait(why error, retryable bool) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.doom(&markedError{error: why, name: "WaitRefusedError", permanent: !retryable})
}

// length counts the results of the job's steps and waits. The caller holds a.mu.
func (a *attempt) length() int {
	if a.Waits == nil {
		return len(a.Steps) + a.newResults
	}
	return len(a.Steps) + len(a.Waits.Ended) + a.newResults
}

// nextPosition takes the position for a new result. The caller holds a.mu.
func (a *attempt) nextPosition() int {
	a.newResults++
	return a.length() - 1
}

// noteDelivery is called with a.mu.
func (a *attempt) noteDelivery(position int) {
	if position < a.length()-a.newResults {
		a.replayed = max(a.replayed, position+1)
	}
	a.delivered.Store(max(a.delivered.Load(), int64(position)+1))
}

// isBefore tells whether the handler has yet to get the result at this position, if any, or a later one.
func (a *attempt) isBefore(position *int) bool {
	return position != nil && a.delivered.Load() <= int64(*position)
}

// isReplaying tells whether the handler is in code that ran before the job was suspended.
func (a *attempt) isReplaying() bool { return a.Waits != nil && a.isBefore(a.Waits.ResumeAt) }

// isRepeating is like isReplaying, for code outside of steps.
func (a *attempt) isRepeating(ctx context.Context) bool { return a.isReplaying() && stepIn(ctx) == nil }
