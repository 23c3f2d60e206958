package orrery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"
)

// The defaults and limits are those of a job's retries.
const (
	retryAttempts    = 3
	retryAttemptsMax = 100
	retryBase        = time.Second
	retryFactor      = 2
	retryFactorMax   = 100
	retryMax         = time.Hour
	retryJitter      = 0.2
	retryAskedMax    = 7 * 24 * time.Hour
)

// backoffSuffix follows the name of a step in that of the sleeps between its tries.
const backoffSuffix = " (retry)"

// tryStep calls the step's function until it succeeds or no try is left.
func (a *attempt) tryStep(ctx context.Context, step *runningStep) (string, error) {
	for isInPlace := false; ; {
		if err := a.backOff(ctx, step, isInPlace); err != nil {
			return "", err
		}
		result, err := a.callOnce(ctx, step)
		if err != nil {
			a.discardChunks(step, err)
		}
		// A try whose result isn't stored has had its effect all the same.
		if step.undo != nil && step.undo.isNeeded() {
			if err := a.storeUndo(step, result); err != nil {
				return "", err
			}
			step.undo.forgetResult()
		}
		if err == nil || err == errHalting || step.retry == nil || ctx.Err() != nil || a.fate() != nil {
			return result, err
		}
		a.mu.Lock()
		isOver := a.isOver()
		a.mu.Unlock()
		if isOver || asError[*postponement](err) != nil {
			return "", err
		}
		failed := a.failTry(step, err)
		if failed.BackoffMs == nil {
			return "", err
		}
		if err := a.storeTry(step, failed); err != nil {
			return "", err
		}
		isInPlace = a.hasTimeFor(time.Duration(*failed.BackoffMs) * time.Millisecond)
		a.mu.Lock()
		uses := a.steps.usesOf(step.name)
		uses.backoffs++
		step.try, step.failures, step.backoff = step.try+1, step.failures+1, step.backoffWait(uses.backoffs, *failed.BackoffMs)
		step.isWorking = false
		a.mu.Unlock()
		a.forgetRun(step)
	}
}

// failTry logs the error of a try, and returns its report, with a backoff if another try follows.
func (a *attempt) failTry(step *runningStep, err error) reportBody {
	failure := endOf(err)
	body, message := reportBody{Result: "null", Error: failure.Error}, "orrery: the last try of a step failed"
	if delayMs, follows := step.retry.delayAfter(failure, step.failures+1, rand.Float64()); follows {
		body.Retryable, body.BackoffMs, message = new(true), &delayMs, "orrery: a step failed, and will be tried again"
	}
	a.worker.log.WarnContext(a.contextAfterEnd(), message, "job", a.JobID, "handler", a.Name, "step", step.name, "try", step.try, "error", err)
	return body
}

// hasTimeFor tells whether a backoff is short, ends within the first half of the attempt's timeout, and leaves the
// next try nearly all of the idle timeout.
func (a *attempt) hasTimeFor(backoff time.Duration) bool {
	if a.idle != nil && backoff > a.idle.length/10 {
		return false
	}
	deadline, ok := a.ctx.Deadline()
	return backoff <= longBackoff && (!ok || millis(time.Until(deadline)-backoff) >= a.TimeoutMs/2)
}

// isLastAttempt tells whether no retry follows an error in this step, which is nil outside of steps.
func (a *attempt) isLastAttempt(step *runningStep) bool {
	for ; step != nil; step = step.outer {
		if step.retry != nil {
			a.mu.Lock()
			defer a.mu.Unlock()
			return step.failures+1 >= cmp.Or(step.retry.Attempts, retryAttempts)
		}
	}
	return a.Attempt >= a.maxAttempts() || a.isOutOfTries.Load()
}

// continueTries prepares the try that follows a stored one. The caller holds a.mu.
func (a *attempt) continueTries(step *runningStep, last *storedStep) {
	step.try = last.Try + 1
	if last.BackoffMs == nil {
		return
	}
	a.steps.backingOff--
	if !step.from.inStep {
		step.failures, step.backoff = last.failures, step.backoffWait(last.backoffTurn, *last.BackoffMs)
	}
}

func (s *runningStep) backoffWait(turn int, delayMs int64) *newWait {
	return &newWait{Kind: "sleep", Name: s.name + backoffSuffix, Turn: turn, DelayMs: &delayMs, key: s.itemKey}
}

// backOff waits until the step's next try is due.
func (a *attempt) backOff(ctx context.Context, step *runningStep, isInPlace bool) error {
	if step.backoff == nil {
		return nil
	}
	a.mu.Lock()
	w, _ := a.openWaits().find(step.backoff)
	w.backoff = new(time.Duration(*step.backoff.DelayMs) * time.Millisecond)
	w.step, w.isInPlace = step.use(), isInPlace
	a.waits.open(w)
	a.mu.Unlock()
	_, err := a.awaitFirst(ctx, []*wait{w}, step.from)

	a.mu.Lock()
	defer a.mu.Unlock()
	w.lost = true
	if err == nil && (len(step.inner) > 0 || step.hasSubmitted) {
		// Only a new attempt forgets the turns and submissions of the failed try.
		a.beginHalt(restart())
		return errHalting
	}
	return err
}

// check says what is wrong with the retries of a step, which may be nil.
func (r *Retry) check() error {
	switch {
	case r == nil:
	case r.Attempts < 0 || r.Attempts > retryAttemptsMax:
		return fmt.Errorf("its Retry.Attempts must be from 1 to %d, but is %d", retryAttemptsMax, r.Attempts)
	case r.Backoff != "" && r.Backoff != "exponential" && r.Backoff != "fixed":
		return fmt.Errorf(`its Retry.Backoff must be "exponential" or "fixed", but is %q`, r.Backoff)
	case min(r.Base, r.Max) < 0 || max(r.Base, r.Max) > waitDelayMax:
		return fmt.Errorf("its Retry.Base and Retry.Max must be from 0 to %d days", waitDelayMax/(24*time.Hour))
	case r.Factor != 0 && !(r.Factor >= 1 && r.Factor <= retryFactorMax):
		return fmt.Errorf("its Retry.Factor must be from 1 to %d, but is %v", retryFactorMax, r.Factor)
	case r.Jitter != nil && !(*r.Jitter >= 0 && *r.Jitter <= 1):
		return errors.New("its Retry.Jitter must be from 0 to 1")
	case r.Exhausted != "":
		return errors.New("its Retry.Exhausted is only for jobs and handlers")
	case r.Inherit:
		return errors.New("its Retry.Inherit is only for jobs")
	}
	return nil
}

// delayAfter tells whether another try follows so many failures in a row, and when. chance, from 0 to
// 1, determines the jitter.
func (r *Retry) delayAfter(failure reportBody, failures int, chance float64) (delayMs int64, follows bool) {
	if !failure.allowsRetry() || failures >= cmp.Or(r.Attempts, retryAttempts) ||
		slices.ContainsFunc(r.NotOn, failure.Error.matches) || len(r.On) > 0 && !slices.ContainsFunc(r.On, failure.Error.matches) {
		return 0, false
	}
	if failure.RetryAfterMs != nil {
		return min(*failure.RetryAfterMs, millis(retryAskedMax)), true
	}
	limit := float64(millis(cmp.Or(r.Max, max(retryMax, r.Base))))
	nominal := float64(millis(cmp.Or(r.Base, retryBase)))
	if r.Backoff != "fixed" {
		nominal *= math.Pow(cmp.Or(r.Factor, retryFactor), float64(failures-1))
	}
	nominal = min(nominal, limit)
	jitter := *cmp.Or(r.Jitter, new(retryJitter))
	shortest, longest := nominal*(1-jitter), min(nominal*(1+jitter), limit)
	return int64(math.Round(shortest + chance*(longest-shortest))), true
}
