package orrery

import (
	"context"
	"fmt"
	"math"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// This file has the errors that postpone a job, and what they mean for its queue and its running steps.

type postponement struct {
	delayMs, untilMs *int64
	pause            string
}

func (*postponement) Error() string { return "orrery: the job is postponed" }

// Postpone returns the error with which a handler has its job run again after d, but not within a
// second. No attempt is used up.
func Postpone(d time.Duration) error {
	return &postponement{delayMs: new(max(0, millis(d)))}
}

// PostponeUntil is like [Postpone], for a point in time.
func PostponeUntil(t time.Time) error {
	untilMs := t.Add(time.Millisecond - 1).UnixMilli()
	if untilMs <= 0 { // A node wouldn't count the time 0 against MaxPostponements.
		return Postpone(0)
	}
	return &postponement{untilMs: &untilMs}
}

// PostponeQueue is like [Postpone], and no other job of the job's queue starts for d either, or for
// a day at most. It is for a provider's rate limit.
func PostponeQueue(d time.Duration) error {
	return &postponement{delayMs: new(max(0, millis(d))), pause: "queue"}
}

// PostponeKey is like [PostponeQueue], only for the queue's jobs with this job's concurrency key.
func PostponeKey(d time.Duration) error {
	return &postponement{delayMs: new(max(0, millis(d))), pause: "key"}
}

var headerSeconds = regexp.MustCompile(`^\d{1,9}(\.\d+)?$`)

// ParseRetryAfter reads the value of a Retry-After header, for [Postpone] or [RetryAfter]. That is a number of
// seconds, which may have decimals, or an HTTP date. It returns fallback for a value that is empty, invalid, not in
// the future, or more than ten years ahead.
func ParseRetryAfter(header string, fallback time.Duration) time.Duration {
	var wait time.Duration
	text := strings.TrimSpace(header)
	if seconds, err := strconv.ParseFloat(text, 64); err == nil && headerSeconds.MatchString(text) {
		wait = time.Duration(math.Round(seconds*1000)) * time.Millisecond
	} else if date, err := http.ParseTime(text); err == nil {
		wait = time.Until(date)
	} else {
		return fallback
	}
	if wait > waitDelayMax || wait <= 0 {
		return fallback
	}
	return wait
}

type finishingSteps struct{ error }

func (f *finishingSteps) Unwrap() error { return f.error }

// FinishSteps marks a postponement that a step's function returns. [Step] then returns it only when the steps
// beside it have ended, so errgroup.WithContext can't cancel them after their effects. No further step begins
// beside it, and the job is postponed whatever the handler returns. Other errors, and nil, are returned unchanged.
func FinishSteps(err error) error {
	if asError[*postponement](err) == nil {
		return err
	}
	return &finishingSteps{err}
}

// noteTryEnd is called when a step's function has returned err, which may be nil. The caller holds a.mu.
func (a *attempt) noteTryEnd(ctx context.Context, step *runningStep, err error, postponed *postponement) {
	if postponed != nil {
		a.noteFailure()
		a.notePostponement(postponed)
	} else if err != nil && len(a.postponements) > 0 && ctx.Err() != nil && a.stopCause() == nil {
		a.worker.queueLogLine(a, fmt.Sprintf("%v was cancelled after another step had postponed the job, so it runs "+
			"again. To let it finish, wrap that postponement in orrery.FinishSteps", step.use()))
	}
	if postponed != nil && asError[*finishingSteps](err) != nil {
		a.finishingIn = append(a.finishingIn, step.outer)
		_ = a.doom(err)
	}
}

// notePostponement begins its cooldown, if it asks for one. The caller holds a.mu.
func (a *attempt) notePostponement(p *postponement) {
	if slices.Contains(a.postponements, p) {
		return
	}
	a.postponements = append(a.postponements, p)
	if p.pause != "" && !a.isTrial && a.stopCause() == nil {
		// The verdict doesn't matter: the attempt's end asks for the cooldown too.
		a.worker.queueAwaited(a, reportBody{Kind: "cooldown", DelayMs: p.delayMs, Pause: p.pause})
	}
}

// postponementBeside returns the attempt's error if a step beside this one has used [FinishSteps]. The caller
// holds a.mu.
func (a *attempt) postponementBeside(step *runningStep) error {
	if slices.Contains(a.finishingIn, step.outer) {
		return a.doomed
	}
	return nil
}

// awaitNeighbours holds the error of a step back after [FinishSteps], because any error may cancel the others.
func (a *attempt) awaitNeighbours(step *runningStep) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.postponementBeside(step) != nil {
		a.awaitStepsInTime(func(other *runningStep) bool {
			return other.outer == step.outer && (other.isWorking || other.outer != nil) && a.ctx.Err() == nil
		}, true)
	}
}
