package orrery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
	"unicode/utf8"
)

const stepNameMax = 200

// Step calls run once and stores its result: later attempts of the job get the stored result instead.
// It returns when the result is durable. If the handler goes on after the step's error, replays get a
// copy of that; see [ErrorName]. If the error fails the attempt, the next one runs the step again.
//
// Pass the context that run gets to the steps and submissions inside it. A name is used once, so in a
// loop, give each use a Key with [StepWith].
func Step[T any](ctx context.Context, name string, run func(ctx context.Context) (T, error)) (T, error) {
	return StepWith(ctx, name, run, nil)
}

// StepOptions are the options of [StepWith], for a step whose result is a T.
type StepOptions[T any] struct {
	// Key tells this use of the name from all others, in whatever order they come. It is a string that isn't
	// empty, an integer or a UUID, such as the id of an item. The steps inside this one need keys too.
	Key any

	// Timeout ends the context of each try with [ErrStepTimeout]. If the function then returns an error, the
	// try fails with the name "StepTimeoutError". So does a late result that is dropped.
	Timeout time.Duration

	// Retry tries the step again by itself, with the defaults of a job's retries. The handler gets only
	// the last error, and fails without further attempts if it returns that. A backoff of more than 5 s
	// suspends the job as in [Sleep].
	Retry *Retry

	// Undo is the job that undoes the finished step if this job fails for good or is cancelled.
	Undo *Undo[T]

	// KeepLateResult stores what the function returns or saves after its context has ended. Without it, that
	// is dropped if the function can have heard of the end, because it may then be incomplete.
	KeepLateResult bool
}

// StepWith is a [Step] with options, which may be nil. A step inside another can't have Retry or Undo.
func StepWith[T any](ctx context.Context, name string, run func(ctx context.Context) (T, error), options *StepOptions[T]) (T, error) {
	var none T
	var returned *T
	a, err := attemptIn(ctx, "Step")
	if err != nil {
		return none, err
	}
	plan := stepPlan{name: name, run: func(ctx context.Context) (string, error) {
		result, err := run(ctx)
		if err != nil {
			return "", err
		}
		returned = &result
		return storableResult(ctx, fmt.Sprintf("the result of step %q", name), result)
	}}
	if options != nil {
		plan.name, plan.itemKey, plan.invalid = withKey(name, options.Key)
		plan.timeout, plan.retry, plan.undo = options.Timeout, options.Retry, options.Undo.of(&returned)
		plan.keepsLateResult = options.KeepLateResult
	}
	text, err := a.step(unwatched(ctx), plan)
	noteLoss(ctx, err)
	if err != nil {
		return none, err
	}
	// The first attempt also reads the JSON, so that every attempt sees the same value.
	result, err := decode[T]([]byte(text))
	if err != nil {
		return none, a.noteUnreadable(a.lastUseOf(plan), fmt.Errorf("orrery: can't read the stored result of step %q: %w", name, err))
	}
	return result, nil
}

func (a *attempt) lastUseOf(plan stepPlan) use {
	a.mu.Lock()
	defer a.mu.Unlock()
	return use{kind: "step", name: plan.name, key: plan.itemKey, turn: a.steps.usesOf(plan.name).turn}
}

// stepPlan is what the handler asks of a step.
type stepPlan struct {
	name    string // as it is stored, with the key
	itemKey string
	invalid error // what is wrong with the key
	timeout time.Duration
	run     func(context.Context) (string, error)
	retry   *Retry
	undo    *undoPlan

	keepsLateResult bool
}

func (p stepPlan) check(a *attempt, from caller) error {
	if (p.retry != nil || p.undo != nil) && from.inStep {
		return errors.New("a step inside another step can't have Retry or Undo; give them to the outer step")
	}
	if p.timeout < 0 {
		return fmt.Errorf("its Timeout can't be negative, but is %v", p.timeout)
	}
	return cmp.Or(p.invalid, p.retry.check(), p.undo.check(a))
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
	cursor      string // JSON text
	resumesAt   string // "cursor" or "checkpoint", once it has read that
	order       callOrder
	status      string     // the last one that was set inside it
	position    int        // of its last stored try
	output      *tryOutput // of its latest try, once one has begun

	lastRun *tryRun // of this try, once it has begun; the worker's mutex guards it

	hasReadCheckpoint bool
	hasInnerError     bool
	wasCalled         bool // its function, in this attempt
	hasSubmitted      bool // also if it has only repeated a kept call

	isWorking   bool // it waits neither at the guard nor in a backoff
	isInTry     bool // it has Retry, and its function is running, or was at the job's timeout
	sawFailure  bool // another step or a child has failed while it was running
	isAbandoned bool // see [attempt.abandon]
}

func (s *runningStep) use() use { return use{kind: "step", name: s.name, key: s.itemKey, turn: s.turn} }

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
		if result, err = a.runStep(ctx, step); err != nil {
			a.awaitNeighbours(step)
		}
	}
	return result, a.obeyHalt(ctx, from, err)
}

// beginStep returns either a step to run, or a stored result, or an error.
func (a *attempt) beginStep(ctx context.Context, plan stepPlan, from caller) (*runningStep, string, error) {
	name := plan.name
	if name == "" || !utf8.ValidString(name) || utf8.RuneCountInString(name) > stepNameMax {
		return nil, "", stepRefused(name, "its name must have 1 to 200 characters of UTF-8")
	}
	invalid := plan.check(a, from)
	a.mu.Lock()
	defer a.mu.Unlock()
	if err := a.whyNotGoOn(from); err != nil {
		return nil, "", err
	}
	if invalid != nil {
		return nil, "", a.doom(stepRefused(name, invalid.Error()))
	}
	uses := a.openStepHistory().usesOf(name)
	step := &runningStep{stepPlan: plan, turn: uses.nextTurn(), from: from, outer: stepIn(ctx), try: 1}
	step.order = a.orderOfCall(step.outer)
	if step.outer != nil && step.outer.isAbandoned {
		return nil, "", errHalting
	}
	if err := a.checkIdentity(step.use(), step.outer); err != nil {
		return nil, "", a.beginFailure(err)
	}
	for outer := step.outer; outer != nil; outer = outer.outer {
		outer.inner = append(outer.inner, step.key())
	}
	stored := uses.lastTries[step.turn]
	a.openGuard().noteUse(step.use())
	if !from.inStep {
		step.number = a.stepErrors.noteUse(step.use(), from)
		a.stir(from)
	}
	switch {
	case stored != nil && stored.isFinal():
		result, err := a.serveStep(step, stored)
		return nil, result, err
	case stored != nil:
		a.continueTries(step, stored)
	}
	// A step whose own context has ended fails like any other, so that replays take the same way.
	if err := context.Cause(ctx); err != nil && a.isOver() {
		return nil, "", err
	}
	uses.running, step.cursor = true, a.cursorOf(step.key())
	a.running = append(a.running, step)
	return step, "", nil
}

// serveStep gives a use the end that an earlier attempt has stored. The caller holds a.mu.
func (a *attempt) serveStep(step *runningStep, stored *storedStep) (string, error) {
	a.noteDelivery(stored.position)
	a.guard.noteGiven(step.use())
	a.received.noteResult(step.use(), stored.position)
	if stored.Status != "" {
		a.noteStatus(stored.Status, step.outer, true)
	}
	if stored.Emitted > 0 {
		noteChunks(step.outer)
	}
	if stored.Error == nil {
		a.stepErrors.noteCompletion(step)
		return stored.Result, nil
	}
	err := a.copyOfError(step.use(), stored)
	if step.outer == nil {
		step.try = stored.Try
		a.guard.noteStoredError(step.use())
		a.noteFailure()
		a.noteStatusAtError()
		a.stepErrors.noteFailed(step.number, step.itemKey, step.from)
		a.stepErrors.noteError(&failedStep{runningStep: step, err: err, isStored: true, isCopy: true})
	}
	return "", err
}

func (a *attempt) runStep(ctx context.Context, step *runningStep) (result string, err error) {
	isStored := false
	defer func() {
		if !isStored {
			a.discardChunks(step, err)
		}
		a.endStep(step, isStored)
	}()
	if result, err = a.tryStep(ctx, step); err == nil {
		err = a.storeResult(step, result)
	}
	if err != nil {
		return "", a.failStep(step, err)
	}
	isStored = true
	a.dropCursor(step)
	return result, nil
}

// callOnce calls the step's function, when all that the handler did before is known to the node.
func (a *attempt) callOnce(ctx context.Context, step *runningStep) (string, error) {
	if err := a.admit(step); err != nil {
		return "", err
	}
	if err := context.Cause(ctx); err != nil {
		return "", err
	}
	if !step.from.inStep {
		if err := a.storeErrorsOfSteps(); err != nil {
			return "", err
		}
		if err := a.voidMarkersBeforeStep(); err != nil {
			return "", err
		}
	}
	if step.from.onHandler {
		if err := a.beginStartedWaits(); err != nil {
			return "", err
		}
	}
	if a.RestoresStatus {
		a.mu.Lock()
		a.restoreStatus()
		a.mu.Unlock()
	}
	result, err := a.timeTry(step, func() (string, error) { return a.callEmitting(ctx, step) })
	continues, postponed := asError[*continuation](err) != nil, asError[*postponement](err)
	a.mu.Lock()
	defer a.mu.Unlock()
	step.wasCalled = true
	a.noteTryEnd(ctx, step, err, postponed)
	switch {
	case step.isAbandoned:
		return result, errHalting
	case continues:
		return "", a.doom(stepRefused(step.name, "it returned ContinueAsNew, but only the handler can: return that after the step"))
	}
	return result, err
}

// admit waits until the guard lets a step outside of others work, and begin the waits before it.
func (a *attempt) admit(step *runningStep) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if step.from.inStep {
		return a.postponementBeside(step)
	}
	err := a.passGuard(func() *mismatch {
		if step.from.onHandler {
			return cmp.Or(a.obstacleToWaits(nil), a.obstacleTo(step.use()))
		}
		return a.obstacleTo(step.use())
	})
	if err == nil {
		err = cmp.Or(a.stopIfTrial(), a.postponementBeside(step))
	}
	step.isWorking, a.hasNewWork, a.hasRunStep = err == nil, true, true
	return err
}

// callStep marks the goroutine as inside a step: callerIn looks for it on the stack.
func callStep(ctx context.Context, run func(context.Context) (string, error)) (string, error) {
	processSteps.begin()
	defer processSteps.end()
	return run(ctx)
}

// stepReport completes the report of a try, when the step's submissions have their verdicts.
func (a *attempt) stepReport(step *runningStep, body reportBody) (_ reportBody, err error) {
	a.mu.Lock()
	submissions := step.submissions
	body.Kind, body.Name, body.Turn, body.Try, body.Inner = "step", step.name, step.turn, step.reportedTry(), slices.Clone(step.inner)
	body.setOrder(step.order)
	body.Status, body.SubmitOrder = step.status, a.submitOrder(step)
	a.mu.Unlock()
	body.Nested = step.from.inStep
	body.Submitted, err = a.acceptedCalls(submissions)
	a.addTimes(step, &body)
	return body, err
}

// reportedTry leaves the first try's number out.
func (s *runningStep) reportedTry() int {
	if s.try == 1 {
		return 0
	}
	return s.try
}

// storeResult stores a try's result after its chunks.
func (a *attempt) storeResult(step *runningStep, result string) error {
	emitted, err := a.storeChunks(step)
	if err != nil {
		return err
	}
	return a.storeTry(step, reportBody{Result: result, Emitted: emitted})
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
	defer a.mu.Unlock()
	step.position = a.length()
	return a.storeStep(body)
}

// storeStep is called with a.order and a.mu, and releases a.mu meanwhile.
func (a *attempt) storeStep(body reportBody) error {
	if position := a.nextPosition(); a.Waits != nil || a.waits != nil {
		body.Position = &position
	}
	a.noteStepBesideWaits()
	a.noteProgress()
	report := a.worker.queueAwaited(a, body)
	a.mu.Unlock()
	err := a.stored(report)
	a.mu.Lock()
	if err != nil {
		a.newResults--
	} else {
		a.steps.noteStored(stepKey{body.Name, body.Turn})
	}
	return err
}

func (a *attempt) endStep(step *runningStep, isStored bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.steps.usesOf(step.name).running = false
	if isStored {
		a.logIfStoredLate(step)
		a.received.noteResult(step.use(), step.position)
		a.stepErrors.noteCompletion(step)
	} else if step.outer != nil {
		step.outermost().hasInnerError = true
		step.outer.submissions = append(step.outer.submissions, step.submissions...)
	}
	a.noteDelivery(a.length())
	a.hasRunOuterStep = a.hasRunOuterStep || step.resumesAt != "" || len(step.inner) > 0
	a.running = slices.DeleteFunc(a.running, func(other *runningStep) bool { return other == step })
	a.stir(step.from)
}

func stepRefused(name, why string) error {
	return stepRefusal(fmt.Errorf("step %q can't run: %s", name, why))
}

func stepRefusal(err error) error { return Permanent(Named("StepRefusedError", err)) }
