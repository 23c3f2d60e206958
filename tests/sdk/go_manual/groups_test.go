package manual

import (
	"context"
	"fmt"
	"maps"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"orrery"
)

const permits = 2

// deliver is the work for one item.
func deliver(ctx context.Context, item string, retry *orrery.Retry) error {
	for _, name := range []string{"render", "send"} {
		run := func(ctx context.Context) (string, error) { return mail(ctx, item) }
		if _, err := stepWith(ctx, name, run, &orrery.StepOptions[string]{Key: item, Retry: retry}); err != nil {
			return err
		}
	}
	return nil
}

func withPermit(ctx context.Context, shared *semaphore.Weighted, run func() error) error {
	if err := shared.Acquire(ctx, 1); err != nil {
		return err
	}
	defer shared.Release(1)
	return run()
}

func TestErrgroup(t *testing.T) {
	for _, limit := range []int{-1, 1, 2} {
		for _, cancels := range []bool{false, true} {
			t.Run(fmt.Sprint("limit ", limit, ", cancels ", cancels), func(t *testing.T) {
				failEachInTurn(t, 7, func(handle) {}, func(ctx context.Context) error {
					undo := orrery.UndoWith(getQuote, func(string) string { return "refund" }, nil)
					charge := func(context.Context) (string, error) { return "", nil }
					if _, err := stepWith(ctx, "charge", charge, &orrery.StepOptions[string]{Undo: undo}); err != nil {
						return err
					}
					group := &errgroup.Group{}
					if cancels {
						group, ctx = errgroup.WithContext(ctx)
					}
					group.SetLimit(limit)
					for _, user := range users[:3] {
						group.Go(func() error { return deliver(ctx, user, nil) })
					}
					return group.Wait()
				})
			})
		}
	}
}

func TestJobsThatShareASemaphore(t *testing.T) {
	for name, retry := range map[string]*orrery.Retry{"the job retries": nil, "the step retries": {Base: time.Hour}} {
		t.Run(name, func(t *testing.T) {
			shared := semaphore.NewWeighted(permits)
			submit := serve(t, func(ctx context.Context, order string) error {
				var group errgroup.Group
				for _, user := range users[:3] {
					group.Go(func() error { return withPermit(ctx, shared, func() error { return deliver(ctx, order+user, retry) }) })
				}
				return group.Wait()
			})
			effects.restart("send 1a")
			want := map[string]int{}
			for order, job := range map[string]handle{"1": submit("1"), "2": submit("2"), "3": submit("3")} {
				complete(t, job)
				for _, user := range users[:3] {
					want["render "+order+user], want["send "+order+user] = 1, 1
				}
			}
			want["send 1a"] = 2
			if got := effects.restart(""); !maps.Equal(got, want) {
				t.Errorf("got %v, want %v", got, want)
			}
			if !shared.TryAcquire(permits) {
				t.Error("a permit is lost")
			}
		})
	}
}

func TestReplayIsNotHeldWhileAnotherJobHasThePermit(t *testing.T) {
	shared, isHeld := semaphore.NewWeighted(1), make(chan struct{})
	nothing := func(context.Context) (int, error) { return 0, nil }
	var attempts atomic.Int32
	var submit func(string) handle
	submit = serve(t, func(ctx context.Context, payload string) error {
		if payload == "other" {
			return withPermit(ctx, shared, func() error {
				return errorOf(orrery.Step(ctx, "slow", func(context.Context) (int, error) {
					close(isHeld)
					time.Sleep(3 * time.Second) // longer than a replay may be quiet
					return 0, nil
				}))
			})
		}
		if attempts.Add(1) == 2 {
			submit("other")
			<-isHeld
		}
		var group errgroup.Group
		group.Go(func() error {
			return withPermit(ctx, shared, func() error { return errorOf(step(ctx, "render", nothing)) })
		})
		if attempts.Load() == 1 {
			check(group.Wait())
		}
		group.Go(func() error { return errorOf(step(ctx, "notify", nothing)) })
		return group.Wait()
	})
	effects.restart("notify <nil>")
	complete(t, submit(""))
	if got, want := effects.restart(""), map[string]int{"render <nil>": 1, "notify <nil>": 2}; !maps.Equal(got, want) || attempts.Load() != 2 {
		t.Errorf("got %v in %d attempts, want %v in 2", got, attempts.Load(), want)
	}
}
