package orrery

import (
	"cmp"
	"math"
	"slices"
	"strings"
)

// This file lists what a job's handler has done in earlier attempts, for guard.go.

const (
	positionOfOpen = math.MaxInt - 1 // open waits come after all results
	positionOfEnd  = math.MaxInt
)

// entry is a stored wait, or a stored step outside of others.
type entry struct {
	use
	position   int
	isOptional bool // a right replay may leave it out
	isReached  bool
	givenAs    int // 1 for the first whose result the handler has got, and so on
}

func (e *entry) isMissing() bool { return !e.isReached && !e.isOptional }

// detour has the positions from a result that a retry has discarded up to the one in its place. What
// lies there may have been the handler's answer to the discarded result.
type detour struct{ from, before int }

// entries returns the history in order. The caller holds a.mu.
func (a *attempt) entries() []*entry {
	a.openStepHistory() // which gives the steps their positions
	steps, stepDetours := stepEntries(a.Steps)
	waits, waitDetours := waitEntries(cmp.Or(a.Waits, &storedWaits{}))
	entries, detours := append(steps, waits...), append(stepDetours, waitDetours...)
	for _, e := range entries {
		e.isOptional = a.isAccepted(e.use) ||
			slices.ContainsFunc(detours, func(d detour) bool { return d.from <= e.position && e.position < d.before })
	}
	slices.SortStableFunc(entries, func(one, other *entry) int { return cmp.Compare(one.position, other.position) })
	return entries
}

func stepEntries(steps []storedStep) (entries []*entry, detours []detour) {
	isInner := map[stepKey]bool{}
	for _, step := range steps {
		for _, key := range step.Inner {
			isInner[key] = true
		}
	}
	nextTries := map[stepKey]int{}
	for _, step := range slices.Backward(steps) {
		if step.Nested || isInner[step.key()] || isMarker(step.Name) {
			continue
		}
		next, hasNext := nextTries[step.key()]
		if !hasNext {
			entries = append(entries, &entry{use: storedUse("step", step.Name, step.Turn), position: step.position})
			next = positionOfEnd
		}
		if step.Again || hasNext && step.BackoffMs == nil {
			detours = append(detours, detour{step.position, next})
		}
		nextTries[step.key()] = step.position
	}
	return entries, detours
}

func waitEntries(waits *storedWaits) (entries []*entry, detours []detour) {
	add := func(id string, position int) {
		if u := useOfID(id); u.kind != "sleep" || !strings.HasSuffix(u.name, backoffSuffix) {
			entries = append(entries, &entry{use: u, position: position})
		}
	}
	lastOutcomes := map[string]int{"": positionOfEnd}
	for _, outcome := range slices.Backward(waits.Ended) {
		if last, isReplaced := lastOutcomes[outcome.ID]; isReplaced {
			detours = append(detours, detour{outcome.Position, last})
		} else {
			lastOutcomes[outcome.ID] = outcome.Position
			add(outcome.ID, outcome.Position)
		}
	}
	for _, open := range waits.Open {
		add(open.ID, positionOfOpen)
	}
	return entries, detours
}
