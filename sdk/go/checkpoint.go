package orrery

import (
	"context"
	"fmt"
)

// Checkpoint stores a value for later attempts, and returns once it is durable. It still works
// during the grace period after ctx has ended.
//
// Give keys to the steps and waits of a loop that goes on from its checkpoint. Without, they are known by
// their order, so the job keeps an earlier checkpoint and replays from there, or is held if it is strict.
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
	r, err := a.reportCheckpoint(ctx, text)
	if r != nil {
		err = a.stored(r)
	}
	if err != nil {
		return err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.Checkpoint = text
	return nil
}

// reportCheckpoint returns no report for a checkpoint that is only kept in memory.
func (a *attempt) reportCheckpoint(ctx context.Context, text string) (*report, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	step := stepIn(ctx)
	if step != nil && step.isAbandoned {
		return nil, ErrSuspended
	}
	if step != nil && a.isStrict {
		if err := a.checkResumable(step, "checkpoint"); err != nil {
			return nil, err
		}
	}
	c := a.checkpoints
	if c != nil && text != orNull(a.Checkpoint) {
		c.changes++
		c.isHeldBack = c.waitedInRound && step == nil
		c.workedAtChange, c.waitedInRound = c.worked, false
	}
	isWanted := !a.CheckpointFinal && (c == nil || !c.isHeldBack)
	if a.isCheckpointMuted = isWanted && !a.isStrict && a.isRepeating(ctx); a.isCheckpointMuted || !isWanted {
		return nil, nil
	}
	return a.worker.queueAwaited(a, reportBody{Kind: "checkpoint", Value: text}), nil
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
	if step := stepIn(ctx); step == nil {
		a.hasReadCheckpoint = true
	} else if a.isStrict {
		step.resumesAt = "checkpoint"
	}
	if a.checkpoints == nil && a.hasReadCheckpoint && !a.isStrict {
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

// checkpointWatch guesses where the loops are in a handler that isn't strict and has read its checkpoint,
// from its steps and waits without keys, by the rules in docs/worker-protocol.md. A round is the time
// between two changes of the checkpoint. The attempt's mutex guards it.
type checkpointWatch struct {
	changes   int
	firstUses map[[2]string]int // by kind and name: how many changes came before
	base      string            // the checkpoint at the first use
	served    bool              // a use that is no sleep was stored

	worked, workedAtChange bool // a use was no sleep
	waitedInRound          bool
	isHeldBack             bool // the checkpoint follows a wait, which may be part of the loop, so it isn't stored
}

// checkUse makes a checkpoint final if going on from a later one would skip uses. It may halt the
// attempt. The caller holds a.mu, and then calls awaitDueCheckpoint.
func (a *attempt) checkUse(u use, isStored bool) {
	if u.key != "" && !isStored && a.isCheckpointMuted && !a.CheckpointFinal { // it was no repetition after all
		a.isCheckpointMuted, a.dueCheckpoint = false, a.worker.queueAwaited(a, reportBody{Kind: "checkpoint", Value: a.Checkpoint})
	}
	c := a.checkpoints
	if c == nil || a.CheckpointFinal || u.key != "" {
		return
	}
	start, inForce, key := orNull(a.firstCheckpoint), orNull(a.Checkpoint), [2]string{u.kind, u.name}
	if len(c.firstUses) == 0 {
		c.base = inForce
	}
	if _, isUsed := c.firstUses[key]; !isUsed {
		c.firstUses[key] = c.changes
	}
	c.served = c.served || isStored && u.kind != "sleep"
	c.waitedInRound = c.waitedInRound || u.kind != "step"
	c.worked = c.worked || u.kind != "sleep"
	isInLoop := c.firstUses[key] < c.changes && (c.worked || c.isHeldBack)
	// Only a second round would show whether the steps of the first come again.
	endsRound := u.kind != "step" && start == "null" && c.changes == 1 && c.workedAtChange
	hasSkipped := u.kind != "step" && isStored && start != "null" && inForce != start
	switch {
	case (hasSkipped || isInLoop) && !c.worked:
		_ = a.beginFailure(brokenRule("a checkpoint has skipped a sleep that the replay needs: give %v a Key, or do the work of each round in a step", u))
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
	a.dueCheckpoint = a.worker.queueAwaited(a, reportBody{Kind: "checkpoint", Value: text, Final: a.isRevised()})
}

// awaitDueCheckpoint holds steps and waits back until the checkpoint that checkUse has reported is durable.
func (a *attempt) awaitDueCheckpoint() error {
	a.mu.Lock()
	due := a.dueCheckpoint
	a.mu.Unlock()
	if due == nil {
		return nil
	}
	return a.stored(due)
}

// orNull returns the JSON text of a checkpoint that may be missing.
func orNull(text string) string {
	if text == "" {
		return "null"
	}
	return text
}
