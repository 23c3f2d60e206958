package orrery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"
)

const stepNameMax = 200

// Step calls run once and stores its result: later attempts of the job get the stored result instead.
// It returns when the result is durable. If the handler goes on after the step's error, replays get a
// copy of that; see [ErrorName]. If the error fails the attempt, the next one runs the step again.
//
// Pass the context that run gets to the steps and submissions inside it. The nth use of a name is the
// same step in every attempt, so steps that run concurrently need different names, and a loop over a
// map must sort its keys.
func Step[T any](ctx context.Context, name string, run func(ctx context.Context) (T, error)) (T, error) {
	return StepWith(ctx, name, run, nil)
}

// StepOptions are the options of [StepWith], for a step whose result is a T.
type StepOptions[T any] struct {
	// Retry tries the step again by itself, with the defaults of a job's retries. The handler gets only
	// the last error, and fails without further attempts if it returns that. Between the tries, the job
	// is suspended as in [Sleep].
	Retry *Retry

	// Undo is the job that undoes the finished step if this job fails for good or is cancelled.
	Undo *Undo[T]
}

// StepWith is a [Step] with options, which a step inside another one can't have. options may be nil.
func StepWith[T any](ctx context.Context, name string, run func(ctx context.Context) (T, error), options *StepOptions[T]) (T, error) {
	var none, returned T
	a, err := attemptIn(ctx, "Step")
	if err != nil {
		return none, err
	}
	plan := stepPlan{name: name, run: func(ctx context.Context) (text string, err error) {
		if returned, err = run(ctx); err != nil {
			return "", err
		}
		return storableResult(ctx, fmt.Sprintf("the result of step %q", name), returned)
	}}
	if options != nil {
		plan.retry, plan.undo = options.Retry, options.Undo.of(&returned)
	}
	text, err := a.step(ctx, plan)
	if err != nil {
		return none, err
	}
	// The first attempt also reads the JSON, so that every attempt sees the same value.
	result, err := decode[T]([]byte(text))
	if err != nil {
		return none, fmt.Errorf("orrery: can't read the stored result of step %q: %w", name, err)
	}
	return result, nil
}

// stepPlan is what the handler asks of a step.
type stepPlan struct {
	name  string
	run   func(context.Context) (string, error)
	retry *Retry
	undo  *undoPlan
}

func (p stepPlan) hasOptions() bool { return p.retry != nil || p.undo != nil }

func (p stepPlan) check(from caller) error {
	if p.hasOptions() && from.inStep {
		return errors.New("a step inside another step can't have Retry or Undo; give them to the outer step")
	}
	return cmp.Or(p.retry.check(), p.undo.check())
}

// runningStep is a use of a step that has no stored end. The attempt's mutex guards it.
type runningStep struct {
	stepPlan
	turn        int
	from        caller
	outer       *runningStep
	number      int // among the steps and waits that the attempt has used
	try         int
	failures    int      // how many tries directly before this one were followed by a backoff
	backoff     *newWait // comes before this try
	inner       []stepKey
	submissions []*submission
	callsOwn    int
}

func (s *runningStep) key() stepKey { return stepKey{s.name, s.turn} }

type runningStepKey struct{}

// stepIn returns the innermost step that ctx belongs to, or nil.
func stepIn(ctx context.Context) *runningStep {
	step, _ := ctx.Value(runningStepKey{}).(*runningStep)
	return step
}

func (a *attempt) step(ctx context.Context, plan stepPlan) (string, error) {
	from := callerIn(ctx)
	step, result, err := a.beginStep(ctx, plan, from)
	if step != nil {
		result, err = a.runStep(ctx, step)
	} else if !from.inStep {
		err = cmp.Or(a.awaitFinalCheckpoint(), err)
	}
	if err == errHalting {
		return "", a.halt(from)
	}
	return result, err
}

// beginStep returns either a step to run, or a stored result, or an error.
func (a *attempt) beginStep(ctx context.Context, plan stepPlan, from caller) (*runningStep, string, error) {
	name := plan.name
	if name == "" || !utf8.ValidString(name) || utf8.RuneCountInString(name) > stepNameMax {
		return nil, "", stepRefused(name, "its name must have 1 to 200 characters of UTF-8")
	}
	invalid := plan.check(from)
	a.mu.Lock()
	defer a.mu.Unlock()
	if err := a.whyNotGoOn(from); err != nil {
		return nil, "", err
	}
	if invalid != nil {
		return nil, "", a.doom(stepRefused(name, invalid.Error()))
	}
	uses := a.openStepLedger().usesOf(name)
	if uses.running {
		return nil, "", a.doom(stepRefused(name, "a step of this name is still running; give concurrent steps different names"))
	}
	step := &runningStep{stepPlan: plan, turn: uses.nextTurn(), from: from, outer: stepIn(ctx), try: 1}
	for outer := step.outer; outer != nil; outer = outer.outer {
		outer.inner = append(outer.inner, step.key())
	}
	stored, err := uses.lastTryOf(step.key())
	hasEnd := stored != nil && stored.isFinal()
	if !from.inStep {
		step.number = a.course.noteUse(from)
		a.stir(from)
		a.checkUse(use{kind: "step", name: name, isStored: hasEnd})
		err = cmp.Or(a.whyNotGoOn(from), err)
	}
	switch {
	case err != nil:
		return nil, "", err
	case hasEnd:
		result, err := a.serveStep(step, stored)
		return nil, result, err
	case stored != nil:
		a.continueTries(step, stored)
	}
	// A step whose own context has ended fails like any other, so that replays take the same way.
	if err := context.Cause(ctx); err != nil && (a.isOver() || !a.isRevised()) {
		return nil, "", err
	}
	if !a.isRevised() && !from.inStep && (plan.hasOptions() || stored != nil) {
		a.beginHalt(a.postponeForUpgrade(fmt.Sprintf("the step %q, with Retry or Undo,", name)))
		return nil, "", errHalting
	}
	uses.running = true
	a.stepsRunning++
	if plan.undo != nil {
		a.undoableRunning++
	}
	return step, "", nil
}

// serveStep gives a use the end that an earlier attempt has stored. The caller holds a.mu.
func (a *attempt) serveStep(step *runningStep, stored *storedStep) (string, error) {
	a.noteDelivery(stored.position)
	if stored.Error == nil {
		a.course.noteCompletion(step)
		return stored.Result, nil
	}
	err := stepError(stored.Error, stored.Retryable)
	if step.outer == nil {
		step.turn, step.try = stored.Turn, stored.Try
		a.course.noteError(&failedStep{runningStep: step, err: err, isStored: true, isCopy: true})
	}
	return "", err
}

func (a *attempt) runStep(ctx context.Context, step *runningStep) (result string, err error) {
	isStored := false
	defer func() { a.endStep(step, isStored) }()
	if result, err = a.tryStep(ctx, step); err == nil && step.undo != nil {
		err = a.storeUndo(step, result)
	}
	if err == nil {
		err = a.storeTry(step, reportBody{Result: result})
	}
	if err != nil {
		return "", a.failStep(step, err)
	}
	isStored = true
	return result, nil
}

// callOnce calls the step's function, when all that the handler did before is known to the node.
func (a *attempt) callOnce(ctx context.Context, step *runningStep) (string, error) {
	if err := context.Cause(ctx); err != nil {
		return "", err
	}
	if !step.from.inStep {
		if err := a.storeErrorsOfSteps(); err != nil {
			return "", err
		}
	}
	if step.from.onHandler {
		if err := a.beginStartedWaits(); err != nil {
			return "", err
		}
	}
	result, err := callStep(context.WithValue(ctx, runningStepKey{}, step), step.run)
	if asError[*continuation](err) != nil {
		a.mu.Lock()
		defer a.mu.Unlock()
		return "", a.doom(stepRefused(step.name, "it returned ContinueAsNew, but only the handler can: return that after the step"))
	}
	return result, err
}

// callStep marks the goroutine as inside a step: callerIn looks for it on the stack.
func callStep(ctx context.Context, run func(context.Context) (string, error)) (string, error) {
	return run(ctx)
}

// stepReport completes the report of a try, when the step's submissions have their verdicts.
func (a *attempt) stepReport(step *runningStep, body reportBody) (_ reportBody, err error) {
	a.mu.Lock()
	submissions := step.submissions
	body.Kind, body.Name, body.Turn, body.Try, body.Inner = "step", step.name, step.turn, a.reportedTry(step), slices.Clone(step.inner)
	a.mu.Unlock()
	body.Submitted, err = a.acceptedCalls(submissions)
	return body, err
}

func (a *attempt) reportedTry(step *runningStep) int {
	if step.try == 1 || !a.isRevised() {
		return 0
	}
	return step.try
}

// storeTry stores how a try has ended, at the next position.
func (a *attempt) storeTry(step *runningStep, body reportBody) error {
	body, err := a.stepReport(step, body)
	if err != nil {
		return err
	}
	a.order.RLock()
	defer a.order.RUnlock()
	a.mu.Lock()
	if position := a.nextPosition(); a.Waits != nil || a.waits != nil {
		body.Position = &position
	}
	report := a.worker.queueAwaited(a, body)
	a.mu.Unlock()
	err = a.stored(report)

	a.mu.Lock()
	defer a.mu.Unlock()
	if err != nil {
		a.newResults--
	} else {
		a.steps.noteStored(step.key())
	}
	return err
}

func (a *attempt) endStep(step *runningStep, isStored bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.steps.usesOf(step.name).running = false
	if isStored {
		a.course.noteCompletion(step)
	} else if step.outer != nil {
		step.outer.submissions = append(step.outer.submissions, step.submissions...)
	}
	a.noteDelivery(a.length())
	a.stepsRunning--
	if step.undo != nil {
		a.undoableRunning--
	}
	a.stir(step.from)
}

func stepRefused(name, why string) error {
	return Permanent(Named("StepRefusedError", fmt.Errorf("step %q can't run: %s", name, why)))
}
