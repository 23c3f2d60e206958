package orrery

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
)

const cursorCharsMax = 4096

// StepHandle is a step whose function is running.
type StepHandle struct {
	// IdempotencyKey is for services that deduplicate. It differs from step to step, and is the same in
	// every try and attempt, until steps are undone.
	IdempotencyKey string

	attempt *attempt
	step    *runningStep
}

// CurrentStep returns the innermost step that ctx belongs to, or an error if there is none.
func CurrentStep(ctx context.Context) (*StepHandle, error) {
	a, err := attemptIn(ctx, "CurrentStep")
	step := stepIn(ctx)
	if err != nil || step == nil {
		return nil, errors.New("orrery: CurrentStep needs the context that a step's function gets")
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%s\n%d\n%s", a.keyBehind(step.key()), step.turn, step.name))
	return &StepHandle{IdempotencyKey: hex.EncodeToString(sum[:16]), attempt: a, step: step}, nil
}

// keyBehind returns the idempotency key from which a step's own is made. After a rerun from a later step,
// that is the one that the job had before.
func (a *assignment) keyBehind(key stepKey) string {
	for _, kept := range a.StepKeys {
		if kept.Name == key.name && kept.Turn == key.turn {
			return kept.IdempotencyKey
		}
	}
	return cmp.Or(a.OtherStepsKey, a.IdempotencyKey)
}

// Cursor reads the value that the step has last saved into a pointer, and leaves that as it is if there
// is none. From then on, the steps inside this one need keys.
func (h *StepHandle) Cursor(into any) error {
	h.attempt.mu.Lock()
	h.step.resumesAt = "cursor"
	text, err := h.step.cursor, h.whyNoCursor()
	h.attempt.mu.Unlock()
	if err != nil || text == "null" {
		return err
	}
	if err := decodeInto([]byte(text), into); err != nil {
		return fmt.Errorf("orrery: can't read the cursor of step %q: %w", h.step.name, err)
	}
	return nil
}

// SaveCursor stores how far the step has come, for its later tries and attempts, and returns once that
// is durable. The value can have 4,096 characters as JSON.
func (h *StepHandle) SaveCursor(value any) error {
	a, step := h.attempt, h.step
	text, err := storable("it", value)
	if size := chars(text); size > cursorCharsMax {
		err = fmt.Errorf("it has %d characters, but can have %d: save an id or an offset", size, cursorCharsMax)
	}
	if err != nil {
		return cursorRefused(step, err)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if err := h.whyNoCursor(); err != nil {
		return err
	}
	if err := a.checkResumable(step, "cursor"); err != nil {
		return err
	}
	if err := a.judgeSaving(step, "saves a cursor"); err != nil {
		return err
	}
	return a.storeCursor(step, text)
}

// whyNoCursor is called with the attempt's mutex.
func (h *StepHandle) whyNoCursor() error {
	a, step := h.attempt, h.step
	switch {
	case !slices.Contains(a.running, step):
		return cursorRefused(step, errors.New("the step has ended; use its cursor only while its function runs"))
	case step.isAbandoned:
		return ErrSuspended
	}
	return nil
}

// checkResumable halts the attempt if going on from a cursor or a checkpoint would lose the jobs that a
// step has submitted, or the chunks that it has emitted. The caller holds a.mu.
func (a *attempt) checkResumable(step *runningStep, what string) error {
	switch {
	case len(step.submissions) > 0:
		_ = a.beginFailure(brokenRule("%v has submitted a job and then saves a %s, so a retry would lose that job. "+
			"Submit it in an inner step with a Key%s", step.use(), what, a.wayPast(what)))
	case step.output != nil && step.output.last > 0:
		_ = a.beginFailure(brokenRule("%v has emitted and then saves a %s, so a retry would lose those chunks. "+
			"Emit them in inner steps with a Key", step.use(), what))
	default:
		return nil
	}
	return a.abandon(step)
}

// storeCursor is called with a.mu, which it releases meanwhile. "null" deletes the cursor.
func (a *attempt) storeCursor(step *runningStep, text string) error {
	a.noteProgress()
	report := a.worker.queueAwaited(a, reportBody{Kind: "cursor", Name: step.name, Turn: step.turn, Value: text})
	a.mu.Unlock()
	v := a.await(report)
	a.mu.Lock()
	switch v.Verdict {
	case verdictOK:
		step.cursor = text
		return nil
	case verdictRefused:
		return cursorRefused(step, errors.New(v.Message))
	default:
		return ErrAttemptEnded
	}
}

// dropCursor is called when the step's result is stored.
func (a *attempt) dropCursor(step *runningStep) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if step.cursor != "null" {
		_ = a.storeCursor(step, "null") // one that stays only takes up room
	}
}

// cursorOf returns the JSON text that an earlier attempt has saved.
func (a *assignment) cursorOf(key stepKey) string {
	if a.Waits != nil {
		for _, cursor := range a.Waits.Cursors {
			if cursor.Name == key.name && cursor.Turn == key.turn {
				return cursor.Value
			}
		}
	}
	return "null"
}

func cursorRefused(step *runningStep, why error) error {
	return stepRefusal(fmt.Errorf("the cursor of step %q was refused: %w", step.name, why))
}
