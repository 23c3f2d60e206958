package orrery

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"sync"
)

// Undo is the job that undoes a step whose result is a T. Make one with [JobType.Undo] or [UndoWith].
//
// When a job fails for good or is cancelled, also while it waits, the undo jobs of its finished steps
// run one after another, last first, each with its own retries.
type Undo[T any] struct {
	job         JobRequest
	payload     func(T) any
	takesResult bool // as it is
}

// AnyUndo is an [Undo] of any type.
type AnyUndo interface{ isUndo() }

func (*Undo[T]) isUndo() {}

// Undo returns the option Undo for a step or a call whose result is this job's payload. options
// are those of the undo job, without ID, Key and Unique; they may be nil.
func (t JobType[P, R]) Undo(options *SubmitOptions) *Undo[P] {
	undo := UndoWith(t, func(result P) P { return result }, options)
	undo.takesResult = true
	return undo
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
	job          JobRequest
	isNeeded     func() bool // the step's function has returned a result, even one that isn't stored
	payload      func() any  // from then on
	forgetResult func()      // before another try
}

// of returns the plan for a step, or nil for nil. *result is nil until a try has one.
func (u *Undo[T]) of(result **T) *undoPlan {
	if u == nil {
		return nil
	}
	plan := &undoPlan{job: u.job, isNeeded: func() bool { return *result != nil }, forgetResult: func() { *result = nil }}
	if u.payload != nil {
		plan.payload = func() any { return u.payload(**result) }
	}
	return plan
}

// check says what is wrong with a plan, which may be nil, before the step has done anything.
func (p *undoPlan) check(a *attempt) error {
	if p == nil {
		return nil
	}
	if p.job.Name == "" || p.payload == nil {
		return errors.New("its Undo needs a job with a Name, and a payload: make it with JobType.Undo or UndoWith")
	}
	if o := p.job.Options; o.ID != "" || o.Key != "" || o.IdempotencyKey != "" || o.sharesKey() {
		return errors.New("the job of its Undo can't have ID, Key, IdempotencyKey, Unique, Signal, Debounce or Throttle")
	}
	_, err := requestText(p.job)
	return err
}

// undoOfCall returns the request for the job that undoes a child whose result is an R, or "".
func undoOfCall[R any](a *attempt, o *CallOptions) (string, error) {
	undo, fits := o.Undo.(*Undo[R])
	switch {
	case o.Undo == nil || fits && undo == nil:
		return "", nil
	case !fits || !undo.takesResult:
		return "", fmt.Errorf("its Undo gets the child's result: make it with JobType.Undo, of a job whose payload is a %v", reflect.TypeFor[R]())
	case o.Detached:
		return "", errors.New("a detached child outlives this job, so it can't be undone: set either Detached or Undo")
	}
	if err := undo.of(nil).check(a); err != nil {
		return "", err
	}
	return requestText(undo.job)
}

// payloadText turns a panic into an error, since a retry of the job would repeat the finished step.
func (p *undoPlan) payloadText() (text string, err error) {
	defer func() {
		if value := recover(); value != nil {
			err = panicError(value)
		}
	}()
	return childPayload("its payload", p.payload())
}

// warnAtStop names the step in the job's log if it or its attempt is told to stop before done is called.
func (a *attempt) warnAtStop(ctx context.Context, step *runningStep) (done func()) {
	warn := sync.OnceFunc(func() {
		a.worker.queueLogLine(a, fmt.Sprintf("the step %q was told to stop while it was running. "+
			"If it still takes effect, it is not undone unless this log says so", step.name))
	})
	unwatchStep, unwatchAttempt := context.AfterFunc(ctx, warn), context.AfterFunc(a.ctx, warn)
	return func() {
		unwatchStep()
		unwatchAttempt()
		if ctx.Err() != nil || a.stopCause() != nil {
			warn()
		}
	}
}

// storeUndo comes before the step's result, so that no stored step lacks its undo job.
func (a *attempt) storeUndo(step *runningStep, result string) error {
	request, requestErr := requestText(step.undo.job)
	payload, payloadErr := step.undo.payloadText()
	if payload == result && asError[*loss](payloadErr) != nil { // the log has what the result has lost
		payloadErr = nil
	}
	if err := errors.Join(requestErr, payloadErr); err != nil {
		return a.refuseWait(fmt.Errorf("the step %q has run, but its undo job is invalid: %w", step.name, err), false)
	}
	_, err := a.askForWait(reportBody{
		Kind: "undo", Name: step.name, Turn: step.turn, Try: step.reportedTry(), Request: request, Payload: payload,
		Dropped: step.output.isDropped,
	})
	return err
}
