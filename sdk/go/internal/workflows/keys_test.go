package workflows

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"orrery"
)

func TestLoopOverAMapPaysEveryoneOnce(t *testing.T) {
	s := newScene(t)
	receipt, archive := s.child("receipt"), s.child("archive")
	failures := map[string]int{"ann": 0, "bob": 1, "cy": 2, "di": 0}
	var runs atomic.Int32
	s.start(func(ctx context.Context) (string, error) {
		// Each run has another order, as with range, but not by chance.
		names, first := []string{"ann", "bob", "cy", "di"}, runs.Add(3)%4
		for _, name := range slices.Concat(names[first:], names[:first]) {
			if _, err := orrery.StepWith(ctx, "pay", s.failing("pay "+name, failures[name]), &options{Key: name, Retry: quickly(2)}); err != nil {
				must(orrery.StepWith(ctx, "remind", s.effect("remind "+name), &options{Key: name}))
			}
			check(orrery.SleepWith(ctx, orrery.SleepOptions{Key: name, For: time.Millisecond}))
			equal(t, must(receipt.Call(ctx, name, &orrery.CallOptions{Key: name})), "receipt "+name)
			if _, err := orrery.StepWith(ctx, "mail", s.failing("mail "+name, failures[name]%2), &options{Key: name}); err != nil {
				return "", err
			}
			must(archive.CallEach(ctx, orrery.Items([]string{name}), &orrery.CallEachOptions{Key: name}))
		}
		return "", nil
	})
	equal(t, s.awaitEnd(orrery.StateCompleted).Attempt, 2)
	for name, want := range map[string][5]int{"ann": {1, 0, 1, 1, 1}, "bob": {2, 0, 1, 2, 1}, "cy": {2, 1, 1, 1, 1}, "di": {1, 0, 1, 1, 1}} {
		for i, effect := range []string{"pay ", "remind ", "receipt ", "mail ", "archive "} {
			equal(t, s.count(effect+name), want[i])
		}
	}
}

func TestGoroutinesShareANameButNoIdempotencyKey(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		g, _ := newGroup(ctx)
		for item := range 3 {
			g.start(func() (string, error) {
				return orrery.StepWith(ctx, "pay", func(ctx context.Context) (string, error) {
					s.note("try")
					return s.failing(must(orrery.CurrentStep(ctx)).IdempotencyKey, 1)(ctx)
				}, &options{Key: item, Retry: quickly(2)})
			})
		}
		check(g.join())
		return "", nap(ctx)
	})
	s.awaitEnd(orrery.StateCompleted)
	equal(t, s.count("try"), 6)
}

func TestCheckpointLoopWithKeysSkipsNothing(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		for i, _, _ := orrery.LastCheckpoint[int](ctx); i < 3; i++ {
			body := must(orrery.WaitFor[string](ctx, "item", &orrery.WaitOptions{Key: i}))
			if _, err := orrery.StepWith(ctx, "book", s.failing(body, i%2), &options{Key: i}); err != nil {
				return "", err
			}
			check(orrery.Checkpoint(ctx, i+1))
		}
		return "", nil
	})
	for i, body := range []string{"a", "b", "c"} {
		s.awaitSuspension(fmt.Sprintf("item [key %d]", i), 1)
		check(s.job.Signal(t.Context(), "item", body, &orrery.SignalOptions{Key: i}))
	}
	s.completes("a, b, b, c")
}

func TestEachStepGoesOnFromItsOwnCursor(t *testing.T) {
	s := newScene(t)
	walk := func(table string) func(context.Context) (string, error) {
		return func(ctx context.Context) (string, error) {
			step, row := must(orrery.CurrentStep(ctx)), 0
			for check(step.Cursor(&row)); row < 3; row++ {
				if _, err := s.failing(fmt.Sprint(table, row), row%2)(ctx); err != nil {
					return "", err
				}
				check(step.SaveCursor(row + 1))
			}
			return "", nil
		}
	}
	s.start(func(ctx context.Context) (string, error) {
		must(orrery.StepWith(ctx, "users", walk("u"), &options{Retry: quickly(2)}))
		return orrery.Step(ctx, "orders", walk("o"))
	})
	s.completes("u0, u1, u1, u2, o0, o1, o1, o2")
}
