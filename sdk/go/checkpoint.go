package orrery

import (
	"context"
	"errors"
	"fmt"
)

// Checkpoint stores a value for later attempts, and returns once it is durable. It still works
// during the grace period after ctx has ended.
//
// A loop that goes on from its checkpoint would skip uses of steps and waits, which are known by their
// order. So a job with such a loop keeps an earlier checkpoint, and later attempts replay from there.
func Checkpoint(ctx context.Context, value any) error {
	a, err := attemptIn(ctx, "Checkpoint")
	if err != nil {
		return err
	}
	text, err := storable("the checkpoint", value)
	if err := unlessRepeated(err, a.isRepeating(ctx)); err != nil {
		return err
	}
	if a.suspension.Load() != nil {
		return ErrSuspended
	}
	a.mu.Lock()
	if c := a.checkpoints; c != nil && text != orNull(a.Checkpoint) {
		c.changes++
		c.isHeldBack = c.waitedInRound && stepIn(ctx) == nil
		c.workedAtChange, c.waitedInRound = c.worked, false
	}
	var r *report
	isHeldBack := a.checkpoints != nil && a.checkpoints.isHeldBack
	if !a.CheckpointFinal && !isHeldBack && !a.isRepeating(ctx) {
		r = a.worker.queueAwaited(a, reportBody{Kind: "checkpoint", Value: text})
	}
	a.mu.Unlock()
	if r != nil {
		if err := a.stored(r); err != nil {
			return err
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.Checkpoint = text
	return nil
}

// LastCheckpoint returns the last value that this attempt or an earlier one stored, and whether there
// is one.
func LastCheckpoint[T any](ctx context.Context) (value T, ok bool, err error) {
	a, err := attemptIn(ctx, "LastCheckpoint")
	if err != nil {
		return value, false, err
	}
	a.mu.Lock()
	text := a.Checkpoint
	// What a step reads can't make the handler skip a step or a wait.
	if a.checkpoints == nil && stepIn(ctx) == nil {
		a.checkpoints = &checkpointWatch{firstUses: map[[2]string]int{}}
	}
	a.mu.Unlock()
	if text == "" {
		return value, false, nil
	}
	if value, err = decode[T]([]byte(text)); err != nil {
		return value, false, fmt.Errorf("orrery: can't read the checkpoint: %w", err)
	}
	return value, true, nil
}

// checkpointWatch follows the steps and waits of a handler that has read its checkpoint, by the rules
// in docs/worker-protocol.md. A round is the time between two changes of the checkpoint. The attempt's
// mutex guards it.
type checkpointWatch struct {
	changes   int
	firstUses map[[2]string]int // by kind and name: how many changes came before
	base      string            // the checkpoint at the first use
	served    bool              // a use that is no sleep was stored
	final     *report           // stores the checkpoint that the job keeps

	worked, workedAtChange bool // a use was no sleep
	waitedInRound          bool
	isHeldBack             bool // the checkpoint follows a wait, which may be part of the loop, so it isn't stored
}

// use is one use of a step outside of others, or of a wait.
type use struct {
	kind, name string
	isStored   bool
}

// checkUse makes a checkpoint final if going on from a later one would skip uses. It may halt the
// attempt. The caller holds a.mu, and then calls awaitFinalCheckpoint.
func (a *attempt) checkUse(u use) {
	c := a.checkpoints
	if c == nil || a.CheckpointFinal {
		return
	}
	start, inForce, key := orNull(a.firstCheckpoint), orNull(a.Checkpoint), [2]string{u.kind, u.name}
	if len(c.firstUses) == 0 {
		c.base = inForce
	}
	if _, isUsed := c.firstUses[key]; !isUsed {
		c.firstUses[key] = c.changes
	}
	c.served = c.served || u.isStored && u.kind != "sleep"
	c.waitedInRound = c.waitedInRound || u.kind != "step"
	c.worked = c.worked || u.kind != "sleep"
	isInLoop := c.firstUses[key] < c.changes && (c.worked || c.isHeldBack)
	// Only a second round would show whether the steps of the first come again.
	endsRound := u.kind != "step" && start == "null" && c.changes == 1 && c.workedAtChange
	hasSkipped := u.kind != "step" && u.isStored && start != "null" && inForce != start
	switch {
	case (hasSkipped || isInLoop) && !c.worked:
		a.beginFailure(Permanent(Named("ReplayMismatchError", errors.New(
			"a checkpoint has skipped a sleep that the replay needs: in a handler that waits, do the work of each round in a step"))))
	case isInLoop || endsRound || hasSkipped:
		a.replayInOrder(hasSkipped)
	}
}

func (a *attempt) replayInOrder(hasSkipped bool) {
	if !hasSkipped && (orNull(a.firstCheckpoint) == "null" || !a.checkpoints.served) {
		a.keepCheckpoint(a.checkpoints.base)
		return
	}
	a.keepCheckpoint("null")
	a.beginHalt(restart())
}

func (a *attempt) keepCheckpoint(text string) {
	a.CheckpointFinal = true
	a.checkpoints.final = a.worker.queueAwaited(a, reportBody{Kind: "checkpoint", Value: text, Final: a.isRevised()})
}

// awaitFinalCheckpoint holds steps and waits back until the checkpoint that the job keeps is durable.
func (a *attempt) awaitFinalCheckpoint() error {
	a.mu.Lock()
	var final *report
	if a.checkpoints != nil {
		final = a.checkpoints.final
	}
	a.mu.Unlock()
	if final == nil {
		return nil
	}
	return a.stored(final)
}

// orNull returns the JSON text of a checkpoint that may be missing.
func orNull(text string) string {
	if text == "" {
		return "null"
	}
	return text
}
