package orrery

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
)

// This file reads the submissions that handlers which weren't strict have stored up to 0.10.0, so that their jobs
// are created once. The callers of its functions hold a.mu.
//
// At a checkpoint, such a handler stored its calls as a step of their own, a batch, which the checkpoint's note names.

// batchMarker is the name of these steps. Their keys count from 1.
const batchMarker = "submitted before checkpoint"

type keptSubmissions struct {
	calls   []*keptSubmission
	batches []int // those that count; the note of each further checkpoint must name them too
}

type keptSubmission struct {
	*call
	hasComeAgain bool
}

// openKeptSubmissions reads the stored batches when they are first needed.
func (a *attempt) openKeptSubmissions() *keptSubmissions {
	if a.kept != nil {
		return a.kept
	}
	k, note := &keptSubmissions{}, a.checkpoint.startNote
	for _, step := range a.Steps {
		key, isBatch := markerKey(step.Name, batchMarker)
		if !isBatch {
			continue
		}
		batch, _ := strconv.Atoi(key)
		// If the checkpoint after a batch was never stored, the handler makes those calls again.
		counts := slices.Contains(note.Submitted, batch) || !note.isStored && a.checkpoint.exists
		if counts {
			k.batches = append(k.batches, batch)
		}
		for _, c := range step.Submitted {
			if counts || c.Step != nil { // a step that has completed since won't make its calls again
				k.calls = append(k.calls, &keptSubmission{call: c})
			}
		}
	}
	a.kept = k
	return k
}

// repeatedBy returns the kept call that c is a repetition of, or nil. Its place tells only if no code was skipped.
func (k *keptSubmissions) repeatedBy(c *call, maySkip bool) *call {
	if len(k.calls) == 0 {
		return nil
	}
	_, key := c.jobAndKey()
	for _, kept := range k.calls {
		_, keptKey := kept.jobAndKey()
		if !kept.hasComeAgain && key == keptKey && (key != "" || !maySkip && kept.hasPlaceOf(c) && kept.looksLike(c)) {
			kept.hasComeAgain = true
			return kept.call
		}
	}
	return nil
}

// checkDiffersFromKept returns a mismatch if only the program's author knows whether c is a new job.
func (a *attempt) checkDiffersFromKept(c *call, maySkip bool) error {
	kept := a.openKeptSubmissions().calls
	if len(kept) == 0 {
		return nil
	}
	job, key := c.jobAndKey()
	mayBeRepeated := func(kept *keptSubmission) bool {
		keptJob, _ := kept.jobAndKey()
		return !kept.hasComeAgain && (kept.looksLike(c) || !maySkip && keptJob == job && kept.hasPlaceOf(c))
	}
	change := "submitted:" + job
	if key != "" || a.accepts(change) || !slices.ContainsFunc(kept, mayBeRepeated) {
		return nil
	}
	return &mismatch{change: change, message: fmt.Sprintf("SubmitOnCompletion of %q may repeat a job that was stored with the checkpoint, "+
		"and that is created anyway. If it is the same job, skip the call when there is a checkpoint. "+
		"If it is another one, accept the change. See %s", job, storedWorkflowsPage)}
}

func (k *keptSubmissions) hasPlaceOf(c *call) bool {
	return slices.ContainsFunc(k.calls, func(kept *keptSubmission) bool { return kept.hasPlaceOf(c) })
}

// hasPlaceOf compares the numbers that give jobs their ids.
func (c *call) hasPlaceOf(other *call) bool {
	return c.Number == other.Number && fmt.Sprint(c.Step) == fmt.Sprint(other.Step)
}

func (c *call) looksLike(other *call) bool {
	return c.Request == other.Request && c.Payload == other.Payload
}

// jobAndKey returns the name of the call's job, and its key or id if it has one.
func (c *call) jobAndKey() (job, key string) {
	request, _ := decode[struct{ Name, ID, Key string }]([]byte(c.Request)) // a library has written it
	return request.Name, cmp.Or(request.Key, request.ID)
}
