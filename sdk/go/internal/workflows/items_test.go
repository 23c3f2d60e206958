package workflows

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"orrery"
)

func TestLoopThatCollectsItsErrorsIsRetried(t *testing.T) {
	s := newScene(t)
	refund := s.child("refund")
	s.start(func(ctx context.Context) (string, error) {
		must(orrery.StepWith(ctx, "charge", s.effect("charge"), &options{Undo: refund.Undo(nil)}))
		var errs []error
		for i, name := range []string{"ann", "bob", "cy"} {
			if _, err := orrery.StepWith(ctx, "send", s.failing(name, 1-i/2), &options{Key: name}); err != nil {
				errs = append(errs, err)
				continue
			}
			check(orrery.SleepWith(ctx, orrery.SleepOptions{Key: name, For: time.Millisecond}))
		}
		if len(errs) > 0 {
			return "", errs[0]
		}
		return "", nil
	})
	equal(t, s.completes("charge, ann, bob, cy, ann, bob").Attempt, 2)
}

func TestLoopThatReleasesEarlierItemsIsNotRetried(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		must(orrery.StepWith(ctx, "reserve", s.effect("reserve a"), &options{Key: "a"}))
		_, err := orrery.StepWith(ctx, "reserve", s.failing("reserve b", 1), &options{Key: "b"})
		if err != nil {
			must(orrery.StepWith(ctx, "release", s.effect("release a"), &options{Key: "a"}))
		}
		return "", err
	})
	s.fails("reserve a, reserve b, release a")
}

func TestFallbackToTheNextProviderOutlastsARetry(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		for i, provider := range []string{"first", "second"} {
			if _, err := orrery.StepWith(ctx, "pay", s.failing(provider, 1-i), &options{Key: provider}); err == nil {
				break
			}
		}
		if s.note("end") == 1 {
			return "", errors.New("outside of steps")
		}
		return "", nil
	})
	s.completes("first, second, end, end")
}

func TestStepsBesideTheFirstErrorRunOnce(t *testing.T) {
	s := newScene(t)
	var hasReturned atomic.Bool
	s.start(func(ctx context.Context) (string, error) {
		defer hasReturned.Store(true)
		errs := make(chan error, 4)
		for item := range cap(errs) {
			go func() {
				_, err := orrery.StepWith(ctx, "mail", func(ctx context.Context) (string, error) {
					if item == 0 {
						s.eventually("the other items", func() bool { return s.count("mail") >= 3 })
						return s.failing("flaky", 1)(ctx)
					}
					s.note("mail")
					s.eventually("the handler's end", hasReturned.Load)
					time.Sleep(100 * time.Millisecond) // an attempt that didn't wait would end meanwhile
					return "", nil
				}, &options{Key: item})
				errs <- err
			}()
		}
		for range cap(errs) {
			if err := <-errs; err != nil {
				return "", err
			}
		}
		return "", nil
	})
	s.completes("mail, mail, mail, flaky, flaky")
}

func TestOnlyTheFailedItemsOfAFanOutRunAgain(t *testing.T) {
	s := newScene(t)
	mail := s.handle("mail", func(ctx context.Context, name string) (string, error) {
		return s.failing(name, map[string]int{"bob": 3}[name])(ctx)
	})
	var failed atomic.Int64
	s.start(func(ctx context.Context) (string, error) {
		batch, err := mail.CallEach(ctx, orrery.Items([]string{"ann", "bob"}), &orrery.CallEachOptions{Name: "all"})
		if err == nil {
			failed.Store(int64(batch.Failed))
		}
		return "", err
	})
	s.awaitEnd(orrery.StateCompleted)
	equal(t, failed.Load(), 1)
	must(s.job.RetryWith(t.Context(), orrery.RetryOptions{FromStep: "all", OnlyFailed: true}))
	s.awaitEnd(orrery.StateCompleted)
	equal(t, failed.Load(), 0)
	equal(t, [2]int{s.count("ann"), s.count("bob")}, [2]int{1, 4})
}
