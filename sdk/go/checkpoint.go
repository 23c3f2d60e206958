package orrery

import (
	"context"
	"fmt"
)

// checkpoints has what an attempt knows of its checkpoint. The attempt's mutex guards it.
type checkpoints struct {
	exists     bool // the attempt came with one
	startNote  checkpointNote
	isUsed     bool // the handler has read or written one
	wasRefused bool // the log says that a late one was
}

// checkpointNote is stored with a checkpoint.
type checkpointNote struct {
	Position  int   `json:"position"`            // the length of the history, for [Patched]
	Submitted []int `json:"submitted,omitempty"` // see keptSubmissions.batches

	isStored bool
}

func newCheckpoints(a *assignment) checkpoints {
	c := checkpoints{exists: orNull(a.Checkpoint) != "null"}
	if a.CheckpointNote != "" && !a.CheckpointFinal {
		note, err := decode[checkpointNote]([]byte(a.CheckpointNote))
		if err == nil { // another library may have notes of its own
			note.isStored = true
			c.startNote = note
		}
	}
	return c
}

// Checkpoint stores a value for later attempts, and returns once it is durable. After ctx has ended,
// it returns the cause if the code can have heard of that, since the work before it may be incomplete. To store
// it during the grace period all the same, pass [context.WithoutCancel] of ctx.
//
// Give keys to the steps and waits of a loop that goes on from its checkpoint. Without, its job is held.
func Checkpoint(ctx context.Context, value any) error {
	a, err := attemptIn(ctx, "Checkpoint")
	if err != nil {
		return err
	}
	text, err := storable("the checkpoint", value)
	if err := unlessRepeated(err, a.isRepeating(ctx)); err != nil {
		return err
	}
	return a.writeCheckpoint(ctx, text)
}

func (a *attempt) writeCheckpoint(ctx context.Context, text string) error {
	a.checkpointOrder.Lock()
	defer a.checkpointOrder.Unlock()
	a.mu.Lock()
	defer a.mu.Unlock()
	if err := a.whyNoCheckpoint(ctx); err != nil {
		return err
	}
	a.noteProgress()
	report := a.worker.queueAwaited(a, reportBody{Kind: "checkpoint", Value: text, Note: a.noteText()})
	a.mu.Unlock()
	err := a.stored(report)
	a.mu.Lock()
	if err != nil {
		return err
	}
	a.Checkpoint, a.checkpoint.isUsed = text, true
	return nil
}

// whyNoCheckpoint is called with a.mu.
func (a *attempt) whyNoCheckpoint(ctx context.Context) error {
	step := stepIn(ctx)
	if a.suspension.Load() != nil || step != nil && step.isAbandoned {
		return ErrSuspended
	}
	for s := step; s != nil; s = s.outer {
		if (s == step || s.hasReadCheckpoint) && a.checkResumable(s, "checkpoint") != nil {
			return a.abandon(step)
		}
	}
	return a.judgeCheckpoint(ctx)
}

// noteText returns the note for a checkpoint, or "" if it needs none. The caller holds a.mu.
func (a *attempt) noteText() string {
	if a.length() == 0 {
		return ""
	}
	text, _ := encode(checkpointNote{Position: a.length(), Submitted: a.openKeptSubmissions().batches}) // which has only numbers
	return string(text)
}

// LastCheckpoint returns the last value that this attempt or an earlier one stored, and whether there
// is one.
func LastCheckpoint[T any](ctx context.Context) (value T, ok bool, err error) {
	a, err := attemptIn(ctx, "LastCheckpoint")
	if err != nil {
		return value, false, err
	}
	text := a.readCheckpoint(stepIn(ctx))
	if text == "" {
		return value, false, nil
	}
	if value, err = decode[T]([]byte(text)); err != nil {
		return value, false, fmt.Errorf("orrery: can't read the checkpoint: %w", err)
	}
	return value, true, nil
}

func (a *attempt) readCheckpoint(step *runningStep) string {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.checkpoint.isUsed = true
	if step == nil {
		a.hasReadCheckpoint = true
	} else {
		step.hasReadCheckpoint, step.resumesAt = true, "checkpoint"
	}
	return a.Checkpoint
}

// checkpointMaySkip tells whether the stored checkpoint can have skipped code in step, which may be nil. What a step reads
// can't skip anything outside of it. The caller holds a.mu.
func (a *attempt) checkpointMaySkip(step *runningStep) bool {
	for ; step != nil; step = step.outer {
		if step.hasReadCheckpoint {
			return a.checkpoint.exists
		}
	}
	return a.hasResumed()
}

// hasResumed tells whether the handler has read a checkpoint of an earlier attempt. The caller holds a.mu.
func (a *attempt) hasResumed() bool { return a.hasReadCheckpoint && a.checkpoint.exists }

// wayPast ends the message of a rule about a "checkpoint" or "cursor", if the job may be an older one. An operator can't
// accept such a change, because the replay would skip work. The caller holds a.mu.
func (a *attempt) wayPast(what string) string {
	if what != "checkpoint" || !a.checkpoint.exists && len(a.Steps) == 0 && a.Waits == nil {
		return ""
	}
	return ". To finish a job that an earlier handler has left like this, let the handler start from the beginning " +
		"and ignore its checkpoint, which repeats the work outside of steps, or use a worker of 0.10.0. See " + storedWorkflowsPage
}

// orNull returns the JSON text of a checkpoint that may be missing.
func orNull(text string) string {
	if text == "" {
		return "null"
	}
	return text
}
