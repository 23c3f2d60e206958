package orrery

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
)

// This file stores the submissions that a checkpoint may skip, and guesses which of them come again. The
// callers of its functions hold a.mu.
//
// They are stored as a step of their own, a batch, which the checkpoint's note names. A later call that
// looks the same is sent as the kept one, so the node makes one job of both.

// batchMarker is the name of these steps. Their keys count from 1.
const batchMarker = "submitted before checkpoint"

type keptSubmissions struct {
	restored  []*keptSubmission // what earlier attempts have submitted
	batches   []int             // for the note of the next checkpoint
	lastBatch int

	// The calls of this attempt that no step has stored: those since the latest checkpoint, and those before.
	recent, passed []*submission

	// The names of the jobs before its first checkpoint: their loop submits first, as it should.
	leading map[string]bool
}

type keptSubmission struct {
	*call
	job          string
	look         callLook
	batch        int
	hasComeAgain bool
}

// callLook has either the key or id of a job, or its request and payload.
type callLook struct{ key, request, payload string }

func lookOf(c *call) (job string, look callLook) {
	request, _ := decode[struct{ Name, ID, Key string }]([]byte(c.Request)) // a library has written it
	if key := cmp.Or(request.Key, request.ID); key != "" {
		return request.Name, callLook{key: key}
	}
	return request.Name, callLook{request: c.Request, payload: c.Payload}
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
		k.lastBatch, _ = strconv.Atoi(key)
		counts := slices.Contains(note.Submitted, k.lastBatch) || !note.isStored && a.checkpoint.start != "null"
		if counts {
			k.batches = append(k.batches, k.lastBatch)
		}
		for _, c := range step.Submitted {
			if counts || c.Step != nil { // a step that has completed since won't make its calls again
				job, look := lookOf(c)
				k.restored = append(k.restored, &keptSubmission{call: c, job: job, look: look, batch: k.lastBatch})
			}
		}
	}
	a.kept = k
	return k
}

// keptSubmissionLike returns the kept call that c repeats, or nil.
func (a *attempt) keptSubmissionLike(c *call) *call {
	restored := a.openKeptSubmissions().restored
	job, look := lookOf(c)
	if look.key == "" && slices.ContainsFunc(restored, func(k *keptSubmission) bool { return k.job == job }) {
		a.warn(submissionAfterResuming(job) + a.compatHint("0.4"))
	}
	alike := slices.DeleteFunc(slices.Clone(restored), func(k *keptSubmission) bool { return k.look != look })
	isOfEachRound := slices.ContainsFunc(alike, func(k *keptSubmission) bool { return k.batch != alike[0].batch })
	i := slices.IndexFunc(alike, func(k *keptSubmission) bool { return !k.hasComeAgain })
	if isOfEachRound || i < 0 {
		return nil
	}
	alike[i].hasComeAgain = true
	return alike[i].call
}

// hasPlaceOf tells whether a kept call has the number of c, which gives a job its id.
func (k *keptSubmissions) hasPlaceOf(c *call) bool {
	return slices.ContainsFunc(k.restored, func(kept *keptSubmission) bool {
		return kept.Number == c.Number && fmt.Sprint(kept.Step) == fmt.Sprint(c.Step)
	})
}

// passRecentCalls is called when the handler writes a checkpoint.
func (a *attempt) passRecentCalls() {
	k := a.openKeptSubmissions()
	if k.leading == nil {
		k.leading = map[string]bool{}
		for _, s := range k.recent {
			job, _ := lookOf(s.call)
			k.leading[job] = true
		}
	}
	if len(k.recent) > 0 && a.behavesAs("0.4") {
		a.warn(submissionNotKept)
	} else {
		k.passed = append(k.passed, k.recent...)
	}
	k.recent = nil
}

// warnOfSubmission is called when the attempt ends without completing its job.
func (a *attempt) warnOfSubmission() {
	c := &a.checkpoint
	isLate := func(s *submission) bool {
		job, _ := lookOf(s.call)
		return !a.kept.leading[job]
	}
	if a.kept != nil && slices.ContainsFunc(a.kept.recent, isLate) && c.text != c.start && !c.isMuted && !a.CheckpointFinal {
		a.warn(submissionAfterCheckpoint)
	}
}

// noteStored takes the submissions of a completed step.
func (k *keptSubmissions) noteStored(stored []*submission) {
	k.recent = slices.DeleteFunc(k.recent, func(s *submission) bool { return slices.Contains(stored, s) })
}

// keepPassedCalls stores the calls before the checkpoint, or dooms the attempt. The caller also holds
// a.checkpointOrder. It releases a.mu meanwhile.
func (a *attempt) keepPassedCalls() error {
	k := a.openKeptSubmissions()
	passed := k.passed
	if len(passed) == 0 || a.CheckpointFinal || !a.hasHoldRevision() {
		return nil
	}
	a.mu.Unlock()
	calls, err := a.acceptedCalls(passed)
	a.order.RLock()
	defer a.order.RUnlock()
	a.mu.Lock()
	if err != nil {
		return err
	}
	k.lastBatch++
	if err := a.storeMarker(batchMarker, strconv.Itoa(k.lastBatch), reportBody{Submitted: calls}); err != nil {
		return err
	}
	k.passed, k.batches = nil, append(k.batches, k.lastBatch)
	return nil
}
