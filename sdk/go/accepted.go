package orrery

import (
	"maps"
	"slices"
)

// This file lets one acceptance cover one change. The step that takes the place of an accepted one comes before
// all that is stored after that, and mustn't be held for each of those. The callers of its functions hold a.mu.

func (a *assignment) isAccepted(u use) bool {
	return a.Waits != nil && len(a.Waits.Accepted) > 0 && a.accepts(u.change())
}

func (a *assignment) accepts(change string) bool {
	return a.Waits != nil && slices.Contains(a.Waits.Accepted, change)
}

// noteGiven is called when the handler gets the result of a use.
func (g *replayGuard) noteGiven(u use) {
	if e := g.byID[u.id()]; e != nil && e.givenAs == 0 {
		g.given++
		e.givenAs = g.given
	}
}

// mayGoAhead tells whether work may begin although the handler hasn't reached the blocker.
func (a *attempt) mayGoAhead(work use, blocker *entry) bool {
	g := a.guard
	if g.givenAtCall == nil || work.kind == "" {
		return false
	}
	isInPlace, ahead := false, maps.Clone(g.goneAhead)
	for _, e := range g.entries {
		switch {
		case e.position > blocker.position:
			if e.givenAs > 0 {
				ahead[e.change()] = true
			}
		case !e.isReached && a.isAccepted(e.use):
			isInPlace = true
		case e.givenAs > 0 && e.givenAs <= g.givenAtCall[work] && e.position != positionOfOpen:
			isInPlace = false
		}
	}
	if work != waiting {
		ahead[work.change()] = true
	}
	if !isInPlace || len(ahead) > len(a.Waits.Accepted) {
		return false
	}
	if work != waiting {
		g.goneAhead[work.change()] = true
	}
	return true
}

// noteAwaited dates a report without new waits back to when the handler started the first of them.
func (g *replayGuard) noteAwaited(awaited []*wait) {
	if g.givenAtCall == nil {
		return
	}
	g.givenAtCall[waiting] = g.given
	for _, w := range awaited {
		if given, ok := g.givenAtCall[w.work()]; ok {
			g.givenAtCall[waiting] = min(g.givenAtCall[waiting], given)
		}
	}
}
