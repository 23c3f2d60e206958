package orrery

import "slices"

// This file warns where the replay of a handler that isn't strict differs from its history, and goes on.
// The callers of its functions hold a.mu.

// warnIfNew is called before a wait, or a step on the handler's goroutine. Before the place where the job was
// suspended, unchanged code uses nothing new.
func (a *attempt) warnIfNew(v visit) {
	if v.isStored() || v.key != "" || a.isStrict || !a.isReplaying() || a.hasResumed() {
		return
	}
	if g := a.openGuard(); !g.hasWarnedOfOrder && slices.ContainsFunc(g.entries, (*entry).isMissing) {
		g.hasWarnedOfOrder = true
		a.warn(notInHistory(v.use))
	}
}

// warnIfLate is called likewise. Unchanged code comes to an entry before it gets any
// later result. That matters if the result is new, or a sleep has no name.
func (a *attempt) warnIfLate(u use) {
	g := a.openGuard()
	late := g.byID[u.id()]
	if late == nil || late.isOptional || late.position >= g.ownPosition || u.key != "" || a.isStrict || a.hasResumed() {
		return
	}
	isPassedSleep := func(e *entry) bool {
		return e.kind == "sleep" && e.name == "sleep" && e.isReached && late.position <= e.position && e.position <= g.ownPosition
	}
	if !g.hasWarnedOfOrder && (g.ownPosition == positionOfOpen || slices.ContainsFunc(g.entries, isPassedSleep)) {
		g.hasWarnedOfOrder = true
		a.warn(outOfOrder(u))
	}
}

func (g *replayGuard) noteOwnResult(position int) { g.ownPosition = max(g.ownPosition, position) }

// warnOfUnreached is called when the handler returns: before that, a goroutine may still be on its way.
// isComplete: the job ends too.
func (a *attempt) warnOfUnreached(isComplete bool) {
	if e := a.firstPassedOver(isComplete); e != nil {
		a.warn(a.neverReached(e.use))
	}
}

func (a *attempt) firstPassedOver(isComplete bool) *entry {
	if a.isStrict || len(a.Steps) == 0 && a.Waits == nil {
		return nil
	}
	for _, e := range a.openGuard().entries {
		// Until the job's end, an item with a key may still come, and so may what followed an error.
		isDue := (e.key == "" || isComplete && !a.hasResumed()) && (!e.isOptional || isComplete && e.isDone)
		if isDue && !e.isReached && !a.isAccepted(e.use) {
			return e
		}
	}
	return nil
}

// wasEmpty guesses whether a fan-out that isn't stored ran before, when those without items weren't stored.
func (a *attempt) wasEmpty(u use) bool {
	wasEmpty := a.Waits != nil && a.isBefore(a.Waits.EmptyBelow)
	if wasEmpty {
		a.warn(takenForEmpty(u))
	}
	return wasEmpty
}
