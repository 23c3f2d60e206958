package orrery

import (
	"errors"
	"fmt"
	"time"
)

// Undo is the job that undoes a step whose result is a T. Make one with [JobType.Undo] or [UndoWith].
//
// When a job fails for good or is cancelled, also while it waits, the undo jobs of its finished steps
// run one after another, last first, each with its own retries.
type Undo[T any] struct {
	job     JobRequest
	payload func(T) any
}

// Undo returns the option [StepOptions].Undo for a step whose result is this job's payload. options
// are those of the undo job, without ID, Key and Unique; they may be nil.
func (t JobType[P, R]) Undo(options *SubmitOptions) *Undo[P] {
	return UndoWith(t, func(result P) P { return result }, options)
}

// UndoWith is like [JobType.Undo], for a job whose payload is made from the step's result.
func UndoWith[T, P, R any](job JobType[P, R], payload func(result T) P, options *SubmitOptions) *Undo[T] {
	var none P
	undo := &Undo[T]{job: job.Request(none, options)}
	if payload != nil {
		undo.payload = func(result T) any { return payload(result) }
	}
	return undo
}

// undoPlan is the Undo of one use of a step.
type undoPlan struct {
	job     JobRequest
	payload func() any // once the step's function has returned
}

// of returns the plan for the step that will put its result there, or nil for nil.
func (u *Undo[T]) of(result *T) *undoPlan {
	if u == nil {
		return nil
	}
	plan := &undoPlan{job: u.job}
	if u.payload != nil {
		plan.payload = func() any { return u.payload(*result) }
	}
	return plan
}

// check says what is wrong with a plan, which may be nil, before the step has done anything.
func (p *undoPlan) check() error {
	if p == nil {
		return nil
	}
	if p.job.Name == "" || p.payload == nil {
		return errors.New("its Undo needs a job with a Name, and a payload: make it with JobType.Undo or UndoWith")
	}
	if o := p.job.Options; o.ID != "" || o.Key != "" || o.IdempotencyKey != "" || o.sharesKey() {
		return errors.New("the job of its Undo can't have ID, Key, IdempotencyKey, Unique, Debounce or Throttle")
	}
	_, err := requestText(p.job)
	return err
}

// storeUndo comes before the step's result, so that no stored step lacks its undo job.
func (a *attempt) storeUndo(step *runningStep, result string) error {
	request, requestErr := requestText(step.undo.job)
	payload, payloadErr := childPayload("its payload", step.undo.payload())
	if payload == result && asError[*loss](payloadErr) != nil { // the log has what the result has lost
		payloadErr = nil
	}
	if err := errors.Join(requestErr, payloadErr); err != nil {
		return a.refuseWait(fmt.Errorf("the step %q has run, but its undo job is invalid: %w", step.name, err), false)
	}
	_, err := a.askForWait(reportBody{
		Kind: "undo", Name: step.name, Turn: step.turn, Try: a.reportedTry(step), Request: request, Payload: payload,
	})
	return err
}

// awaitUndoableSteps waits for the running steps with an Undo, which would otherwise finish and never
// be undone. Once the attempt is told to stop, they have the grace period. The caller holds a.mu.
func (a *attempt) awaitUndoableSteps() {
	for a.undoableRunning > 0 && a.ctx.Err() == nil {
		a.awaitChange(a.ctx.Done(), time.Time{})
	}
	for limit := time.Now().Add(a.grace); a.undoableRunning > 0 && time.Now().Before(limit); {
		a.awaitChange(nil, limit)
	}
}
