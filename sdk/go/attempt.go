package orrery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// shutdownGraceMax limits a handler's grace period when the worker shuts down.
const shutdownGraceMax = 2500 * time.Millisecond

// attempt is one run of a handler, from its start until the node has its end.
type attempt struct {
	*assignment
	worker    *Worker
	ctx       context.Context         // the handler's
	stop      context.CancelCauseFunc // ends the handler's context
	forgotten chan struct{}           // closed when the worker no longer holds the attempt
	grace     time.Duration
	isTrial   bool // see [TrialReplay]

	hasDefaultTimeout bool       // neither its job nor its handler has a timeout
	idle              *idleTimer // nil unless it has an idle timeout

	// Guarded by the worker's mutex.
	outbox
	hasSlot bool

	awaitedJobs awaitedJobs

	mu               sync.Mutex   // guards what follows, and the assignment's Checkpoint
	steps            *stepHistory // nil until it is needed, like the next four
	waits            *waits
	guard            *replayGuard
	kept             *keptSubmissions
	stream           *streamWriter
	checkpoint       checkpoints
	stepErrors       stepErrors
	submissions      []*submission
	callsOwn         int    // how many submissions were made outside of steps
	newJob           string // the name of the first submitted job that repeats no earlier attempt's
	hasIgnoredStatus bool
	repeatedStatus   string  // see [attempt.noteStatus]
	reachedStatus    string  // the last one that was set or repeated
	statusAtError    *string // see [attempt.noteStatusAtError]
	received         received
	doomed           error       // fails the attempt, whatever the handler returns
	halting          *reportBody // the end that follows when the running steps have finished
	returned         bool        // the handler has returned

	hasReadCheckpoint bool // outside of steps
	hasNewWork        bool // the attempt has run a step or reported waits
	hasRunStep        bool

	running         []*runningStep // including those in a backoff
	hasStepsBeside  bool           // a step was used in another goroutine than the handler's
	replayed        int            // like delivered, for the results that earlier attempts have stored
	hasRunOuterStep bool           // one that may have skipped its inner steps
	newResults      int            // how many steps and waits have ended in this attempt
	stirredAt       time.Time      // when a step or a wait last began or ended
	changed         chan struct{}  // closed at the next change; nil while nobody waits for one

	postponements []*postponement // that its steps or its handler have returned
	finishingIn   []*runningStep  // the steps in which one has used [FinishSteps]; nil stands for the handler

	checkpointOrder sync.Mutex // one checkpoint is stored at a time; take it before mu

	// order keeps reports of waits apart from those of steps, so that the node and the handler agree
	// on which result came first. Take it before mu.
	order             sync.RWMutex
	haltOnce          sync.Once
	timeoutOnce       sync.Once
	longStepOnce      sync.Once
	returnsStepError  atomic.Bool                     // the handler has returned the error of a step
	recoveredAttempts atomic.Int64                    // the job's failures that its steps have made up for since it began
	isOutOfTries      atomic.Bool                     // the handler has returned the last error of a step with Retry
	delivered         atomic.Int64                    // one more than the highest position whose result the handler has got
	suspension        atomic.Pointer[reportBody]      // the end for which the handler is being unwound
	handlerCtx        atomic.Pointer[context.Context] // as the middleware has passed it on
}

// run calls the handler and reports how it ended. If the handler ignores its context, the attempt
// ends without it after the grace period.
func (a *attempt) run(ctx context.Context, handler Handler) {
	ctx, cancel := a.withTimeouts(ctx, handler)
	defer cancel()
	if a.CancelInMs > 0 {
		defer time.AfterFunc(time.Duration(a.CancelInMs)*time.Millisecond, func() { a.stop(errPastDeadline) }).Stop()
	}
	a.ctx, a.grace, a.checkpoint = ctx, handler.grace, newCheckpoints(a.assignment)
	a.received = receivedAtStart(a.assignment)
	a.noteStatus(a.InitialStatus, nil, true)
	a.warnOfUncalledListener()
	returned := make(chan struct{})
	defer close(returned)
	unwatch := context.AfterFunc(ctx, func() {
		cause, grace := context.Cause(ctx), handler.grace
		switch cause {
		case ErrShutdown:
			grace = min(grace, shutdownGraceMax)
		case ErrTimeout:
			go a.storeTimedOutTries()
		}
		select {
		case <-time.After(grace):
			if errors.Is(cause, ErrCancelled) {
				a.logWarning("orrery: a job was cancelled, but its handler still runs after its grace period, and may still take effect")
			}
			a.worker.queueEnd(a, a.stoppedEnd(cause))
		case <-returned:
		}
	})

	var result string
	var postponed *postponement
	var continues bool
	err := errors.New("the handler called runtime.Goexit")
	began := time.Now()
	defer func() {
		ran := time.Since(began).Round(time.Millisecond)
		if value := recover(); value != nil {
			err = panicError(value)
		}
		a.settle(err, postponed, continues)
		end := a.end(result, err)
		if end.Kind == "completed" || end.Kind == "failed" {
			end.RunMs = new(ran.Milliseconds())
		}
		unwatch()
		a.stop(ErrAttemptEnded)
		a.worker.queueEnd(a, end)
	}()
	err = a.worker.middleware(&watchedContext{Context: context.WithValue(ctx, attemptKey{}, a)}, func(ctx context.Context) (err error) {
		a.handlerCtx.Store(&ctx)
		result, err = a.callHandler(ctx, handler)
		return err
	})
	postponed, continues = asError[*postponement](err), asError[*continuation](err) != nil
}

// callHandler also marks the handler's goroutine: callerIn looks for it on the stack.
func (a *attempt) callHandler(ctx context.Context, handler Handler) (string, error) {
	result, err := handler.run(ctx, handler.payloadOf(a.assignment))
	if err != nil && asError[*continuation](err) == nil {
		escaped := a.escapedSteps(err)
		a.returnsStepError.Store(len(escaped) > 0)
		a.isOutOfTries.Store(slices.ContainsFunc(escaped, func(f *failedStep) bool { return f.retry != nil }))
		return "", err
	}
	return result, cmp.Or(a.createDetachedChildren(), err)
}

// settle lets no further step begin, now that the handler has returned, and waits for those that matter.
func (a *attempt) settle(err error, postponed *postponement, continues bool) {
	a.mu.Lock()
	if postponed == nil {
		a.guardReturn(err)
	} else {
		a.notePostponement(postponed)
	}
	isHalting := a.halting != nil
	isComplete := a.doomed == nil && (err == nil || continues)
	if isComplete && !isHalting && a.stopCause() == nil {
		a.logReplacedSteps()
	}
	if a.repeatedStatus != "" && !isHalting && (isComplete || !a.isCatchingUp()) {
		a.restoreStatus()
	}
	if a.returned = !isHalting; a.returned {
		a.stepErrors.noteReturn(a.running)
	}
	a.announceChange()
	a.mu.Unlock()
	if isHalting {
		_ = a.halt(caller{})
	}
	isUnsuccessful := err != nil && !continues || a.fate() != nil
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.running) > 0 {
		defer a.noteLongWait(isUnsuccessful)()
	}
	if isUnsuccessful {
		a.finishSteps()
	} else {
		a.awaitUndoableSteps()
	}
}

// end decides how the attempt ends, now that the handler has returned.
func (a *attempt) end(result string, err error) (end reportBody) {
	defer func() {
		if value := recover(); value != nil { // from a method of err
			end = endOf(panicError(fmt.Sprint(value)))
		}
	}()
	if cause := a.stopCause(); cause != nil {
		if cause == ErrTimeout {
			a.storeTimedOutTries()
		}
		return a.stoppedEnd(cause)
	}
	a.mu.Lock()
	submissions, doomed := a.submissions, a.doomed
	a.mu.Unlock()
	calls, refusal := a.acceptedCalls(submissions)
	next := asError[*continuation](err)
	if next != nil {
		err = nil
	}
	if err = cmp.Or(doomed, refusal, err); err != nil {
		return a.unsuccessfulEnd(err)
	}
	return a.successfulEnd(result, next, calls)
}

// stopCause says why the attempt was told to stop, if it was.
func (a *attempt) stopCause() error {
	cause := context.Cause(a.ctx)
	// A connection with the same deadline may have failed just before the context's timer fired.
	if deadline, ok := a.ctx.Deadline(); cause == nil && ok && !time.Now().Before(deadline) {
		return ErrTimeout
	}
	return cause
}

func (a *attempt) stoppedEnd(cause error) reportBody {
	switch cause {
	case ErrSuspended:
		return *a.suspension.Load()
	case ErrCancelled, errPastDeadline:
		return reportBody{Kind: "cancelled"}
	case ErrTimeout:
		if end, ok := a.mismatchEnd(); ok {
			return end
		}
		return reportBody{Kind: "timeout", failure: ErrTimeout}
	default:
		return reportBody{Kind: "interrupted"}
	}
}

// doom makes the attempt fail with err, and returns it. The caller holds a.mu.
func (a *attempt) doom(err error) error {
	if a.doomed == nil {
		a.doomed = err
	}
	return err
}

// stored waits until a step or a checkpoint is durable.
func (a *attempt) stored(r *report) error {
	switch v := a.await(r); v.Verdict {
	case verdictOK:
		a.recoveredAttempts.Add(v.RecoveredAttempts)
		return nil
	case verdictRefused:
		if r.body.Kind == "step" && !v.Retryable { // a retry would repeat its effect, and be refused again
			return Permanent(fmt.Errorf("orrery: the step was refused after %q had run: %s", r.body.Name, v.Message))
		}
		return fmt.Errorf("orrery: the %s was refused: %s", r.body.Kind, v.Message)
	default:
		return ErrAttemptEnded
	}
}

// maxAttempts returns the number of the job's last attempt, as of now.
func (a *attempt) maxAttempts() int { return a.MaxAttempts + int(a.recoveredAttempts.Load()) }

func (a *attempt) await(r *report) verdict {
	select {
	case <-r.decided:
		return r.verdict
	case <-a.forgotten:
		return verdict{Verdict: verdictStale}
	}
}
