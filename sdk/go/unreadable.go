package orrery

import (
	"context"
	"slices"
)

// This file holds the job of a handler whose types no longer fit its stored results.
//
// The handler gets the error first: an earlier attempt may have got the same one, say for a malformed
// signal, and gone on. If it answers with new work, the guard holds the job. That leaves its failure.

// unreadable is a result from an earlier attempt that doesn't decode.
type unreadable struct {
	*entry
	err error
}

// noteUnreadable returns err, which says why the result of u doesn't decode.
func (a *attempt) noteUnreadable(u use, err error) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if g := a.openGuard(); !a.isAccepted(u) {
		if e := g.byID[u.id()]; e != nil && e.position != positionOfOpen {
			g.unreadable = &unreadable{e, err}
		}
	}
	return err
}

// readOutcome is readStored for a value that the wait u has brought.
func readOutcome[T any](ctx context.Context, u use, what, text string) (T, error) {
	value, err := readStored[T](what, text)
	if a, ok := ctx.Value(attemptKey{}).(*attempt); ok && err != nil {
		err = a.noteUnreadable(u, err)
	}
	return value, err
}

// changedType says whether the handler fails, with err, at an unreadable result that an earlier attempt
// got past. The caller holds a.mu.
func (a *attempt) changedType(err error) *mismatch {
	if err == nil || a.guard == nil || a.guard.unreadable == nil {
		return nil
	}
	u := a.guard.unreadable
	isEarly := a.isReplaying() ||
		slices.ContainsFunc(a.guard.entries, func(e *entry) bool { return e.isMissing() && e.position > u.position })
	maySkipItems := a.hasResumed() || a.stepErrors.hasItemFailed // then any other error may come early
	if !isEarly || maySkipItems && !wraps(err, u.err) {
		return nil
	}
	return strayedFrom(u.use, "an earlier attempt got past %v, whose result doesn't fit its Go type (%v). "+
		"Restore the job's code, or use a type that also reads the stored JSON", u.use, u.err)
}
