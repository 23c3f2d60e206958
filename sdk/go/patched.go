package orrery

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
)

// patchMarker is the name of the steps that say which changes a job has taken. Their keys are the ids.
const patchMarker = "patched"

const begunStepsLoggedMax = 3

// patch is what an attempt knows of one change. Its marker's highest try counts.
type patch struct {
	try, position int  // 0 without a marker
	isSet         bool // the marker is stored, and isn't void
	isVoidedNow   bool // by this attempt, which may still come to it
	isAsked       bool
}

// Patched lets you change a handler while its jobs wait. It returns false for a job that has stored
// anything beyond this point with the old code, and true for all others. id names the change. Call it outside
// of steps, before [LastCheckpoint], and not while other goroutines use steps.
func Patched(ctx context.Context, id string) (bool, error) {
	a, err := attemptIn(ctx, "Patched")
	if err != nil {
		return false, err
	}
	from := callerIn(ctx)
	isPatched, err := a.patched(id, from)
	return isPatched, a.obeyHalt(ctx, from, err)
}

func (a *attempt) patched(id string, from caller) (bool, error) {
	_, _, invalid := withKey(patchMarker, id)
	a.order.Lock() // no later step is stored before the marker
	defer a.order.Unlock()
	a.mu.Lock()
	defer a.mu.Unlock()
	switch err := cmp.Or(a.whyNotGoOn(from), a.stopCause()); {
	case err != nil:
		return false, err
	case from.inStep:
		return false, a.doom(stepRefusal(fmt.Errorf("Patched(%q) was called inside a step: call it before the step", id)))
	case invalid != nil:
		return false, a.doom(stepRefusal(fmt.Errorf("Patched(%q) is stored as a step with the id as Key, and %w", id, invalid)))
	}
	h := a.openStepHistory()
	p := cmp.Or(h.patches[id], &patch{})
	if p.isAsked {
		return p.isSet, nil
	}
	if a.hasReadCheckpoint {
		return false, a.beginFailure(brokenRule("Patched(%q) can't tell whether the job has passed this point, "+
			"because a checkpoint may skip steps. Call it before LastCheckpoint%s", id, a.wayPast("checkpoint")))
	}
	h.patches[id] = p
	if !p.isSet && (p.isVoidedNow || !a.hasProgressAhead(p)) {
		if err := a.storePatch(id, true); err != nil {
			return false, err
		}
		if !p.isVoidedNow {
			a.logBegunSteps(a.onlyFailedSteps(), fmt.Sprintf("before Patched(%q) became true for this job", id))
		}
	}
	p.isAsked = true
	return p.isSet, nil
}

// storePatch is called like storeStep.
func (a *attempt) storePatch(id string, isSet bool) error {
	p := a.steps.patches[id]
	body := reportBody{Result: strconv.FormatBool(isSet)}
	if p.try > 0 {
		body.Try = p.try + 1
	}
	err := a.storeMarker(patchMarker, id, body)
	if err == nil {
		p.try, p.isSet = p.try+1, isSet
	}
	return err
}

// hasProgressAhead tells whether earlier attempts have stored anything beyond the place where the handler is.
// The caller holds a.mu, like those of the functions below.
func (a *attempt) hasProgressAhead(p *patch) bool {
	h, c := a.steps, &a.checkpoint
	isCursorAhead := func(cursor storedCursor) bool { return h.isAhead(stepKey{cursor.Name, cursor.Turn}) }
	isInnerAhead := func(step storedStep) bool {
		return step.Nested && !step.Again && step.position >= a.replayed && !a.hasRunOuterStep && h.isAhead(step.key())
	}
	return a.hasEntryAhead(p) ||
		a.Waits != nil && slices.ContainsFunc(a.Waits.Cursors, isCursorAhead) ||
		slices.ContainsFunc(a.Steps, isInnerAhead) ||
		c.exists && !c.isUsed && a.replayed <= c.startNote.Position
}

func (a *attempt) hasEntryAhead(p *patch) bool {
	entries, lastGiven := a.openGuard().entries, int(a.delivered.Load())-1
	isPassedOver := map[string]bool{} // by key: the item comes later this time
	for _, e := range entries {
		if e.key != "" && !e.isReached && e.position < lastGiven {
			isPassedOver[e.key] = true
		}
	}
	return slices.ContainsFunc(entries, func(e *entry) bool {
		followsVoid := p.try > 0 && !e.isReached && e.position > p.position && !a.isAccepted(e.use)
		isElsewhere := isPassedOver[e.key] && a.stepErrors.items.hasOtherKey(e.use)
		return (e.isMissing() || followsVoid) && !isElsewhere
	})
}

// markersToVoid returns the ids of the changes that the job has taken without getting anywhere, and that this code
// hasn't asked for. If it does new work, as after a rollback, the job passes their place with the old code.
func (a *attempt) markersToVoid() (ids []string) {
	if len(a.Steps) == 0 || a.isTrial {
		return nil
	}
	for id, p := range a.openStepHistory().patches {
		// An open wait may be the loser of an earlier race.
		confirms := func(e *entry) bool { return e.position > p.position && e.position != positionOfOpen && !e.isOptional }
		if p.isSet && !p.isAsked && !slices.ContainsFunc(a.openGuard().entries, confirms) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// voidMarkers is called like storeStep, before new work.
func (a *attempt) voidMarkers() error {
	for _, id := range a.markersToVoid() {
		if err := a.storePatch(id, false); err != nil {
			return err
		}
		a.steps.patches[id].isVoidedNow = true
	}
	return nil
}

// voidMarkersBeforeStep takes the locks itself.
func (a *attempt) voidMarkersBeforeStep() error {
	a.mu.Lock()
	isDue := len(a.markersToVoid()) > 0
	a.mu.Unlock()
	if !isDue {
		return nil
	}
	a.order.Lock()
	defer a.order.Unlock()
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.voidMarkers()
}

// onlyFailedSteps returns the steps ahead that earlier attempts have begun, and that have no result.
func (a *attempt) onlyFailedSteps() (steps []stepKey) {
	h := a.steps
	for _, begun := range a.Begun {
		if h.usesOf(begun.Name).lastTries[begun.Turn] == nil {
			steps = append(steps, stepKey{begun.Name, begun.Turn})
		}
	}
	for _, try := range h.again {
		steps = append(steps, try.stepKey)
	}
	return slices.DeleteFunc(steps, func(key stepKey) bool { return !h.isAhead(key) || isMarker(key.name) })
}

// logReplacedSteps is called when the handler has succeeded. It finds the changes that no Patched guards.
func (a *attempt) logReplacedSteps() {
	if len(a.Begun) == 0 || !a.hasRunStep {
		return
	}
	for _, p := range a.steps.patches {
		if p.try > 0 {
			return
		}
	}
	replaced := slices.DeleteFunc(a.onlyFailedSteps(), func(step stepKey) bool {
		_, key := splitKey(step.name)
		return key != "" || a.steps.usesOf(step.name).lastTries[step.turn] != nil
	})
	a.logBegunSteps(replaced, "in an earlier attempt, but the handler no longer comes to it")
}

func (a *attempt) logBegunSteps(steps []stepKey, when string) {
	var names []string
	for _, step := range steps {
		if len(names) < begunStepsLoggedMax && !slices.Contains(names, step.name) {
			names = append(names, step.name)
			a.worker.queueLogLine(a, fmt.Sprintf("the step %q had begun %s. If another step replaces it, "+
				"the idempotency key has changed: check that the earlier try had no effect", step.name, when))
		}
	}
}
