package orrery

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// This file keeps a replay from new work until it has reached the stored steps and waits that it must,
// by the rules in spec/worker-protocol-workflows.md. The callers of its functions hold a.mu.

// waiting stands for a report without new waits.
var waiting = use{kind: "waiting"}

// replayGuard follows a replay through its job's history.
type replayGuard struct {
	entries []*entry
	byID    map[string]*entry
	sequels []sequel

	given       int             // how many entries' results the handler has got
	givenAtCall map[use]int     // that number when it came to each use; nil unless a change is accepted
	goneAhead   map[string]bool // see [attempt.mayGoAhead]

	unreadable *unreadable // the latest
}

// sequel is what followed a stored error that the handler has got again.
type sequel struct {
	failed *entry
	next   *entry
}

// openGuard reads the history when it is first needed.
func (a *attempt) openGuard() *replayGuard {
	if a.guard == nil {
		a.guard = &replayGuard{entries: a.entries(), byID: map[string]*entry{}}
		for _, e := range a.guard.entries {
			a.guard.byID[e.id()] = e
		}
		if a.Waits != nil && len(a.Waits.Accepted) > 0 {
			a.guard.givenAtCall, a.guard.goneAhead = map[use]int{}, map[string]bool{}
		}
	}
	return a.guard
}

func (g *replayGuard) noteUse(u use) {
	if e := g.byID[u.id()]; e != nil {
		e.isReached = true
	}
	if g.givenAtCall != nil {
		g.givenAtCall[u] = g.given
	}
	// A loop with keys may begin with another item this time.
	g.sequels = slices.DeleteFunc(g.sequels, func(s sequel) bool {
		return s.next.isReached || s.failed.key == "" && s.next.key != "" && u.key != "" && s.next.change() == u.change()
	})
}

func (g *replayGuard) noteStoredError(u use) {
	failed := g.byID[u.id()]
	if failed == nil {
		return
	}
	later := g.entries[slices.Index(g.entries, failed)+1:]
	i := slices.IndexFunc(later, func(e *entry) bool { return failed.key == "" || e.key == failed.key })
	if i < 0 {
		i = slices.IndexFunc(later, func(e *entry) bool { return e.key == "" })
	}
	if i >= 0 {
		g.sequels = append(g.sequels, sequel{failed, later[i]})
	}
}

// obstacleTo says what blocks a step or a wait, if anything. The zero use stands for the handler's return.
func (a *attempt) obstacleTo(work use) *mismatch {
	const remedy = "A replay gets a copy of the error: test it with orrery.ErrorName instead of errors.Is, errors.As or ==. " +
		"In a loop over a map, give each step a Key. If the code has changed, restore it"
	if len(a.Steps) == 0 && a.Waits == nil {
		return nil
	}
	g, maySkip := a.openGuard(), a.hasResumed()
	for _, s := range g.sequels {
		isSameItem := work.key != "" && work.key == s.failed.key
		isOnlyForItem := maySkip || s.failed.key != "" && s.next.key == ""
		if s.next.isMissing() && (isSameItem || !isOnlyForItem && s.next.blocks(work)) && !a.mayGoAhead(work, s.next) {
			return strayedFrom(s.next.use, "the error of %v was followed by %v, but now the handler %s instead. %s", s.failed, s.next, doing(work), remedy)
		}
	}
	for _, e := range g.entries {
		mayPass := e.key != "" && (maySkip || a.stepErrors.hasItemFailed && e.key != work.key)
		if e.isMissing() && e.blocks(work) && !mayPass {
			if a.mayGoAhead(work, e) {
				return nil
			}
			return passedOver(e.use, work)
		}
	}
	// Only a trial objects: a loop over a map may rightly begin with another item.
	if a.isTrial && !maySkip {
		return g.missedLoop(work)
	}
	return nil
}

// missedLoop returns the mismatch of a loop that begins with a new key, before it has reached any of its entries.
func (g *replayGuard) missedLoop(work use) *mismatch {
	if work.key == "" || slices.ContainsFunc(g.entries, func(e *entry) bool { return e.key == work.key }) {
		return nil
	}
	loop := slices.DeleteFunc(slices.Clone(g.entries), func(e *entry) bool { return e.key == "" })
	isOther := func(e *entry) bool { return e.change() != work.change() }
	if named := slices.DeleteFunc(slices.Clone(loop), isOther); len(named) > 0 {
		loop = named
	}
	first := slices.IndexFunc(loop, (*entry).isMissing)
	if first < 0 || slices.ContainsFunc(loop, func(e *entry) bool { return e.isReached }) {
		return nil
	}
	return &mismatch{change: loop[first].change(), message: fmt.Sprintf("%sthe handler %s, with a new key, without having reached %v "+
		"or any other stored key, so their work may be done again. Restore the job's keys and put the change under orrery.Patched. "+
		"If the keys are the same, sort the loop's items", doesNotFit, doing(work), loop[first])}
}

// passedOver returns the mismatch of a handler that comes to work before the stored use.
func passedOver(stored, work use) *mismatch {
	if stored.key == "" && work.key != "" && stored.change() == work.change() {
		return &mismatch{change: stored.change(), message: fmt.Sprintf("%s%v is stored without a key, but now has one, so its work would be "+
			"done again. Put the Key behind orrery.Patched. Accept the change only if that work may be repeated. See %s",
			doesNotFit, stored, storedWorkflowsPage)}
	}
	return strayedFrom(stored, "the handler %s without having reached %v, which is stored. "+
		"Restore the job's code or put the change under orrery.Patched, and make decisions that can vary in steps", doing(work), stored)
}

// blocks is false for the entries of other items, whose order may change.
func (e *entry) blocks(work use) bool {
	return e.key == "" || e.key == work.key || work.key == "" && work != waiting
}

func doing(work use) string {
	if work == waiting {
		return "waits"
	}
	if work.kind == "" {
		return "returns"
	}
	return "goes on to " + work.String()
}

// obstacleToWaits says what blocks a report of waits: it begins all new ones.
func (a *attempt) obstacleToWaits(awaited []*wait) *mismatch {
	if a.waits == nil {
		return nil
	}
	for _, w := range a.waits.pending {
		if w.unsent != nil {
			if m := a.obstacleTo(w.work()); m != nil {
				return m
			}
		}
	}
	if len(awaited) == 0 {
		return nil
	}
	if a.isTrial {
		return a.obstacleAfterWaits()
	}
	a.openGuard().noteAwaited(awaited)
	return a.obstacleTo(waiting)
}

// passGuard releases a.mu until nothing blocks new work. If the replay gets no further before that, it
// halts the attempt.
func (a *attempt) passGuard(obstacle func() *mismatch) error {
	for since := time.Now(); ; {
		m := obstacle()
		if m == nil {
			return nil
		}
		if a.stirredAt.After(since) {
			since = a.stirredAt
		}
		stop := cmp.Or(a.whyNotGoOn(caller{}), a.stopCause())
		isWorking := slices.ContainsFunc(a.running, func(step *runningStep) bool { return step.isWorking })
		var limit time.Time
		if !isWorking {
			limit = a.patienceFor(m, since)
		}
		switch {
		case !isWorking && (stop == ErrTimeout || stop == nil && time.Now().After(limit)):
			return a.beginFailure(m)
		case stop != nil:
			return stop
		}
		a.awaitChange(a.ctx.Done(), limit)
		if err := a.whyNotGoOn(caller{}); err != nil {
			return err
		}
	}
}

// guardReturn halts the attempt if its handler has returned, with err or nil, before it should have.
func (a *attempt) guardReturn(err error) {
	if a.doomed != nil || a.stopCause() != nil {
		return
	}
	_ = a.passGuard(func() *mismatch {
		m := cmp.Or(a.changedType(err), a.obstacleTo(use{}))
		if m != nil {
			m.cause = err
		}
		return m
	})
}

// isCatchingUp tells whether the replay has yet to reach stored steps or waits, other than those that it has
// passed over.
func (a *attempt) isCatchingUp() bool {
	maySkip, delivered := a.hasResumed(), int(a.delivered.Load())
	return !a.hasNewWork && slices.ContainsFunc(a.openGuard().entries, func(e *entry) bool {
		return e.isMissing() && e.position >= delivered && !(maySkip && e.position == positionOfOpen)
	})
}
