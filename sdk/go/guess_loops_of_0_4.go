package orrery

import "cmp"

// This file has what ORRERY_COMPAT=0.4 guesses in place of guess_loops.go. As soon as the code around a
// checkpoint looks like a loop, the job keeps the checkpoint before it for good. So later attempts replay
// every round, and repeat the work outside of steps. The callers of its functions hold a.mu.

// loopsOf04 follows the outer steps and waits of a handler that has read its checkpoint.
type loopsOf04 struct {
	isHeldBack bool           // the checkpoint follows a wait, which may be part of the loop, so it isn't stored
	base       string         // the checkpoint at the first use
	changes    int            // of the checkpoint
	changesAt  map[string]int // at the first use, by "kind:name"

	hasWork, hasStoredWork              bool
	hadWorkAtChange, hasWaitSinceChange bool
}

func (l *loopsOf04) noteChange(from caller) {
	l.changes++
	l.isHeldBack = l.hasWaitSinceChange && !from.inStep
	l.hadWorkAtChange, l.hasWaitSinceChange = l.hasWork, false
}

func (a *attempt) watchLoopsOf04(v visit) {
	c, l := &a.checkpoint, a.checkpoint.loopsOf04
	isStored, hasResumed := v.isStored() && (v.isWait() || v.position != positionOfOpen), c.start != "null"
	if _, isUsed := l.changesAt[v.change()]; !isUsed {
		l.changesAt[v.change()] = l.changes
	}
	l.base = cmp.Or(l.base, c.text)
	l.hasWork = l.hasWork || v.isWork()
	l.hasStoredWork = l.hasStoredWork || isStored && v.isWork()
	l.hasWaitSinceChange = l.hasWaitSinceChange || v.isWait()
	isInLoop := l.changesAt[v.change()] < l.changes && (l.hasWork || l.isHeldBack)
	// Only a second round would show whether the steps of the first come again.
	endsFirstRound := v.isWait() && !hasResumed && l.changes == 1 && l.hadWorkAtChange
	isPastItsHistory := v.isWait() && isStored && hasResumed && c.text != c.start
	switch {
	case !isInLoop && !endsFirstRound && !isPastItsHistory:
	case !l.hasWork:
		_ = a.beginFailure(Permanent(Named("ReplayMismatchError", errSkippedSleep)))
	case isPastItsHistory || hasResumed && l.hasStoredWork:
		a.goBack(v.use)
	default:
		a.keepForGood(l.base, v.use)
	}
}
