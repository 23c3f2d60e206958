package orrery

import "slices"

// stepHistory matches an attempt's steps with those that earlier attempts stored, by name.
type stepHistory struct {
	names map[string]*stepUses
	valid []*storedStep // the tries whose inner steps and submissions count, in order
	again []stepTry     // those that the node wants run again, until their next try is stored

	patches    map[string]*patch // by id
	backingOff int               // uses that were left in a backoff, and that the handler hasn't come to yet
}

// stepUses has what is known about the uses of one name.
type stepUses struct {
	lastTries  map[int]*storedStep // by turn
	lastStored int                 // the highest turn in lastTries
	skipped    map[int]bool        // turns inside a stored step, which won't run again
	backoffs   int                 // how many stored tries were followed by a backoff
	turn       int
	running    bool
}

// openStepHistory reads the stored steps when they are first needed. The caller holds a.mu.
func (a *attempt) openStepHistory() *stepHistory {
	if a.steps == nil {
		a.steps = newStepHistory(a.Steps, a.Waits)
	}
	return a.steps
}

func newStepHistory(stored []storedStep, waits *storedWaits) *stepHistory {
	h := &stepHistory{names: map[string]*stepUses{}, patches: map[string]*patch{}}
	placeSteps(stored, waits)
	last := h.findLastTries(stored)
	for i := range stored {
		if step := &stored[i]; last[step.key()] == step && step.Again {
			h.again = append(h.again, stepTry{step.key(), step.Try})
		}
	}
	reopenInnerSteps(stored, last)
	for i := range stored {
		if step := &stored[i]; last[step.key()] == step && step.isFinal() && !isMarker(step.Name) {
			h.valid = append(h.valid, step)
			for _, inner := range step.Inner {
				h.usesOf(inner.name).skipped[inner.turn] = true
			}
		}
	}
	for key, step := range last {
		if id, isPatch := markerKey(key.name, patchMarker); isPatch {
			h.patches[id] = &patch{try: step.Try, position: step.position, isSet: step.Result != "false"}
		}
		if uses := h.usesOf(key.name); !uses.skipped[key.turn] {
			uses.lastTries[key.turn] = step
			uses.lastStored = max(uses.lastStored, key.turn)
			if step.BackoffMs != nil {
				h.backingOff++
			}
		}
	}
	return h
}

// placeSteps gives the steps the positions that the outcomes of waits leave free.
func placeSteps(stored []storedStep, waits *storedWaits) {
	taken := map[int]bool{}
	if waits != nil {
		for _, outcome := range waits.Ended {
			taken[outcome.Position] = true
		}
	}
	position := 0
	for i := range stored {
		for taken[position] {
			position++
		}
		stored[i].position = position
		position++
	}
}

// findLastTries returns the highest try of each use, and counts the backoffs on the way.
func (h *stepHistory) findLastTries(stored []storedStep) map[stepKey]*storedStep {
	last := map[stepKey]*storedStep{}
	for i := range stored {
		step := &stored[i]
		step.Try = max(1, step.Try)
		before := last[step.key()]
		if step.BackoffMs != nil {
			uses := h.usesOf(step.Name)
			uses.backoffs++
			step.backoffTurn, step.failures = uses.backoffs, 1
			if before != nil {
				step.failures += before.failures
			}
		}
		if before == nil || before.Try <= step.Try {
			last[step.key()] = step
		}
	}
	return last
}

// reopenInnerSteps lets the steps inside an undone step run again: their work was undone with it.
func reopenInnerSteps(stored []storedStep, last map[stepKey]*storedStep) {
	for _, step := range stored {
		if isUndone := step.Error == nil && (step.Again || last[step.key()].Try > step.Try); !isUndone {
			continue
		}
		for _, key := range step.Inner {
			if inner := last[key]; inner != nil && inner.position < step.position {
				inner.Again = true
			}
		}
	}
}

func (s *storedStep) key() stepKey { return stepKey{s.Name, s.Turn} }

// isFinal tells whether no further try follows this one.
func (s *storedStep) isFinal() bool { return !s.Again && s.BackoffMs == nil }

func (h *stepHistory) usesOf(name string) *stepUses {
	if h.names[name] == nil {
		h.names[name] = &stepUses{lastTries: map[int]*storedStep{}, skipped: map[int]bool{}}
	}
	return h.names[name]
}

func (h *stepHistory) noteStored(key stepKey) {
	h.again = slices.DeleteFunc(h.again, func(try stepTry) bool { return try.stepKey == key })
}

// isAhead tells whether the handler has yet to come to a use, and may: it isn't inside a finished step.
func (h *stepHistory) isAhead(key stepKey) bool {
	uses := h.usesOf(key.name)
	return uses.turn < key.turn && !uses.skipped[key.turn]
}

func (u *stepUses) nextTurn() int {
	u.turn++
	for u.skipped[u.turn] {
		u.turn++
	}
	return u.turn
}

// hasGapAt tells whether a later use of the name is stored, but not this one: it has failed inside another step.
func (u *stepUses) hasGapAt(turn int) bool { return u.lastTries[turn] == nil && turn < u.lastStored }
