package orrery

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestStepsAreAwaitedOnlyUntilShortlyBeforeTheTimeout(t *testing.T) {
	now := time.Now()
	timed, cancel := context.WithDeadline(context.Background(), now.Add(time.Hour))
	defer cancel()
	for _, c := range []struct {
		ctx       context.Context
		isPatient bool
		want      time.Duration
	}{
		{timed, true, 54 * time.Minute},
		{timed, false, time.Second},
		{context.Background(), true, 10 * time.Minute},
	} {
		a := &attempt{ctx: c.ctx, grace: time.Second}
		if got := a.finishingLimit(now, c.isPatient).Sub(now); got != c.want {
			t.Errorf("waits for %v, want %v", got, c.want)
		}
	}
}

// idling returns an attempt with an idle timeout of ten seconds.
func idling(t *testing.T) *attempt {
	a := &attempt{assignment: &assignment{IdleTimeoutMs: 10_000}, worker: &Worker{}}
	ctx, cancel := a.withTimeouts(t.Context(), JobType[int, int]{}.HandleNoResult(nil))
	t.Cleanup(cancel)
	a.ctx = ctx
	return a
}

func TestAStepIsAwaitedWhileItMakesProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, began := idling(t), time.Now()
		a.running = []*runningStep{{sawFailure: true}}
		var progress sync.WaitGroup
		progress.Go(func() {
			for range 15 {
				time.Sleep(4 * time.Second)
				a.noteProgress()
			}
		})
		a.mu.Lock()
		a.finishSteps()
		a.mu.Unlock()
		if waited := time.Since(began); waited < time.Minute || a.ctx.Err() != nil {
			t.Errorf("waited for %v, and the attempt's context has the error %v", waited, a.ctx.Err())
		}
		progress.Wait()
	})
}

func TestABackoffInPlaceLeavesTheNextTryItsIdleTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if a := idling(t); !a.hasTimeFor(time.Second) || a.hasTimeFor(4*time.Second) {
			t.Error("only the backoff of a second should pass in place")
		}
	})
}

func TestAStepWithRetryLearnsOfItsLastTry(t *testing.T) {
	for _, attempts := range []int{1, 3} {
		a := &attempt{assignment: &assignment{Attempt: 1, MaxAttempts: attempts}}
		ctx := context.WithValue(t.Context(), attemptKey{}, a)
		isLastIn := func(step *runningStep) bool {
			return AttemptOf(context.WithValue(ctx, runningStepKey{}, step)).IsLastAttempt
		}
		plan := stepPlan{retry: &Retry{Attempts: 2}}
		first, last := &runningStep{stepPlan: plan}, &runningStep{stepPlan: plan, failures: 1}
		got := [4]bool{isLastIn(first), isLastIn(last), isLastIn(&runningStep{outer: last}), isLastIn(&runningStep{})}
		if want := [4]bool{false, true, true, attempts == 1}; got != want {
			t.Errorf("with %d attempts: got %v, want %v", attempts, got, want)
		}
	}
}
