package orrery

import (
	"context"
	"fmt"
	"sync"
)

// checkpoints has what an attempt knows of its checkpoint. The attempt's mutex guards it.
type checkpoints struct {
	start     string // JSON text of the one that the attempt came with
	startNote checkpointNote
	text      string           // of the one to store: the handler's latest, or the final one
	position  *int             // for its note
	isMuted   bool             // it wasn't reported, because the handler was replaying, or it is held back
	needsNote bool             // the handler isn't strict, and has read the checkpoint
	loops     *checkpointLoops // nil unless it has done so outside of steps
	loopsOf04 *loopsOf04       // in its place with ORRERY_COMPAT=0.4; with 0.3, both are nil
	due       func() error     // stores what must be durable before the next step or wait

	isUsed           bool // the handler has read or written one
	hasWarnedOfFinal bool
}

func newCheckpoints(a *assignment) checkpoints {
	c := checkpoints{start: orNull(a.Checkpoint), text: orNull(a.Checkpoint)}
	if a.CheckpointNote != "" && !a.CheckpointFinal {
		note, err := decode[checkpointNote]([]byte(a.CheckpointNote))
		if err == nil { // another library may have notes of its own
			note.isStored = true
			c.startNote, c.position = note, note.Position
		}
	}
	return c
}

// Checkpoint stores a value for later attempts, and returns once it is durable. It still works
// during the grace period after ctx has ended, unless [WorkerOptions].DropLateResults refuses it.
//
// Give keys to the steps and waits of a loop that goes on from its checkpoint. Without, a strict handler's
// job is held. For others, Orrery has to guess which round a result belongs to, and logs a ReplayWarning.
func Checkpoint(ctx context.Context, value any) error {
	a, err := attemptIn(ctx, "Checkpoint")
	if err != nil {
		return err
	}
	text, err := storable("the checkpoint", value)
	if err := unlessRepeated(err, a.isRepeating(ctx)); err != nil {
		return err
	}
	from := callerIn(ctx)
	return a.obeyHalt(ctx, from, a.writeCheckpoint(stepIn(ctx), from, text))
}

func (a *attempt) writeCheckpoint(step *runningStep, from caller, text string) error {
	a.checkpointOrder.Lock()
	defer a.checkpointOrder.Unlock()
	a.mu.Lock()
	defer a.mu.Unlock()
	if err := a.whyNoCheckpoint(step); err != nil {
		return err
	}
	if !a.CheckpointFinal {
		if err := a.replaceCheckpoint(from, text); err != nil {
			return err
		}
	}
	a.Checkpoint, a.checkpoint.isUsed = text, true
	return nil
}

// whyNoCheckpoint is called with a.mu. step may be nil.
func (a *attempt) whyNoCheckpoint(step *runningStep) error {
	if a.suspension.Load() != nil || step != nil && step.isAbandoned {
		return ErrSuspended
	}
	for s := step; s != nil && a.isStrict; s = s.outer {
		if (s == step || s.hasReadCheckpoint) && a.checkResumable(s, "checkpoint") != nil {
			return a.abandon(step)
		}
	}
	return a.judgeSaving(step, "saves a checkpoint")
}

// replaceCheckpoint is called like storeCheckpoint.
func (a *attempt) replaceCheckpoint(from caller, text string) error {
	c := &a.checkpoint
	textBefore, positionBefore := c.text, c.position
	if text != c.text {
		if err := a.watchChange(from); err != nil {
			return err
		}
		c.text, c.position = text, a.settledLength()
	}
	a.passRecentCalls()
	if c.loops != nil {
		c.loops.hasGoneOn = true
	}
	isHeldBack := c.loopsOf04 != nil && c.loopsOf04.isHeldBack
	if c.isMuted = isHeldBack || !a.isStrict && !from.inStep && a.isReplaying(); c.isMuted {
		return nil
	}
	err := a.storeCheckpoint()
	if err != nil && !a.CheckpointFinal {
		c.text, c.position = textBefore, positionBefore
	}
	return err
}

// settledLength is the length of the history, or nil while a step has no position yet. The caller holds a.mu.
func (a *attempt) settledLength() *int {
	if len(a.running) > 0 {
		return nil
	}
	length := a.length()
	for _, f := range a.stepErrors.failed {
		if !f.isStored {
			length++
		}
	}
	return &length
}

// storeCheckpoint is called with a.checkpointOrder and a.mu, and releases a.mu meanwhile.
func (a *attempt) storeCheckpoint() error {
	if err := a.keepPassedCalls(); err != nil {
		return err
	}
	report := a.worker.queueAwaited(a, reportBody{
		Kind: "checkpoint", Value: a.checkpoint.text, Final: a.CheckpointFinal && a.isRevised(), Note: a.noteText(),
	})
	a.mu.Unlock()
	defer a.mu.Lock()
	return a.stored(report)
}

// makeCheckpointDue has the checkpoint stored before the next step or wait goes on. The caller holds a.mu.
func (a *attempt) makeCheckpointDue() {
	a.checkpoint.isMuted = false
	a.checkpoint.due = sync.OnceValue(func() error {
		a.checkpointOrder.Lock()
		defer a.checkpointOrder.Unlock()
		a.mu.Lock()
		defer a.mu.Unlock()
		return a.storeCheckpoint()
	})
}

func (a *attempt) awaitDueCheckpoint() error {
	a.mu.Lock()
	due := a.checkpoint.due
	a.mu.Unlock()
	if due == nil {
		return nil
	}
	return due()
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
	c := &a.checkpoint
	c.isUsed, c.needsNote = true, !a.isStrict && !a.behavesAs("0.4")
	if step == nil {
		a.hasReadCheckpoint = true
	} else if step.hasReadCheckpoint = true; a.isStrict {
		step.resumesAt = "checkpoint"
	}
	switch {
	case c.loops != nil || c.loopsOf04 != nil || !a.hasReadCheckpoint || a.isStrict || a.behavesAs("0.3"):
	case a.behavesAs("0.4"):
		c.loopsOf04 = &loopsOf04{changesAt: map[string]int{}}
	default:
		c.loops = newCheckpointLoops(c.startNote.loopNote)
	}
	return a.Checkpoint
}

// checkpointMaySkip tells whether a checkpoint can skip code in step, which may be nil. What a step reads
// can't skip anything outside of it. The caller holds a.mu.
func (a *attempt) checkpointMaySkip(step *runningStep) bool {
	for ; step != nil; step = step.outer {
		if step.hasReadCheckpoint {
			return true
		}
	}
	return a.hasReadCheckpoint
}

// hasResumed tells whether the handler has read a checkpoint of an earlier attempt. The caller holds a.mu.
func (a *attempt) hasResumed() bool { return a.hasReadCheckpoint && a.checkpoint.start != "null" }

// orNull returns the JSON text of a checkpoint that may be missing.
func orNull(text string) string {
	if text == "" {
		return "null"
	}
	return text
}
