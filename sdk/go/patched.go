package orrery

import (
	"cmp"
	"context"
	"fmt"
	"slices"
)

// patchMarker is the name of the steps that say which changes a job has taken. Their keys are the ids.
const patchMarker = "patched"

// Patched lets you change a handler while its jobs wait. It returns false for a job that has passed this
// point with the old code, and true for all others. id names the change. Call it outside of steps,
// before [LastCheckpoint], and not while other goroutines use steps.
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
	name, _, invalid := withKey(patchMarker, id)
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
	if answer, isKnown := h.patches[id]; isKnown {
		return answer, nil
	}
	if a.isStrict && a.hasReadCheckpoint {
		return false, a.beginFailure(brokenRule("Patched(%q) can't tell whether the job has passed this point, "+
			"because a checkpoint may skip steps. Call it before LastCheckpoint", id))
	}
	isStored := h.usesOf(name).lastStored > 0
	answer := isStored || !slices.ContainsFunc(a.openGuard().entries, (*entry).isMissing)
	if answer && !isStored {
		if err := a.storeMarker(patchMarker, id, nil); err != nil {
			return false, err
		}
	}
	h.patches[id] = answer
	return answer, nil
}
