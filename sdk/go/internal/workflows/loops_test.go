package workflows

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"orrery"
)

func TestLoopWithACheckpointSkipsNothing(t *testing.T) {
	for name, loop := range map[string]struct {
		items    int
		noSleeps bool
		failsAt  int
		effects  string
	}{
		"six items": {items: 6, effects: "0, 1, 2, 3, 4, 5"},
		"two items": {items: 2, effects: "0, 1"},
		"a retry":   {items: 4, noSleeps: true, failsAt: 2, effects: "0, 1, 2, 2, 3"},
		"both":      {items: 4, failsAt: 1, effects: "0, 1, 1, 2, 3"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t)
			s.start(func(ctx context.Context) (string, error) {
				next, _, err := orrery.LastCheckpoint[int](ctx)
				for i := next; i < loop.items && err == nil; i++ {
					send := s.effect(strconv.Itoa(i))
					if i > 0 && i == loop.failsAt {
						send = s.failing(strconv.Itoa(i), 1)
					}
					if _, err := orrery.StepWith(ctx, "send", send, &options{Key: i}); err != nil {
						return "", err
					}
					if err = orrery.Checkpoint(ctx, i+1); err == nil && !loop.noSleeps {
						err = orrery.SleepWith(ctx, orrery.SleepOptions{Key: i, For: time.Millisecond})
					}
				}
				return "", err
			})
			s.completes(loop.effects)
			sleeps := slices.DeleteFunc(must(s.job.Timeline(t.Context())).Entries, func(e orrery.TimelineEntry) bool { return e.Kind != "sleep" })
			if !loop.noSleeps {
				equal(t, len(sleeps), loop.items)
			}
		})
	}
}

func TestLoopWithoutStepsGoesOnFromItsCheckpoint(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		s.step(ctx, "load")
		next, _, _ := orrery.LastCheckpoint[int](ctx)
		for i := next; i < 3; i++ {
			if s.note(strconv.Itoa(i)) == 1 && i == 2 {
				return "", errDeclined
			}
			check(orrery.Checkpoint(ctx, i+1))
		}
		return "", nil
	})
	s.completes("load, 0, 1, 2, 2")
}

func TestCheckpointsInsideStepsStayInForce(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		for i := range 4 {
			_, err := orrery.StepWith(ctx, "page", func(ctx context.Context) (int, error) {
				page, _, _ := orrery.LastCheckpoint[int](ctx)
				return s.note(strconv.Itoa(page)), orrery.Checkpoint(ctx, page+1)
			}, &orrery.StepOptions[int]{Key: i})
			check(err)
			check(nap(ctx))
		}
		return "", nil
	})
	s.completes("0, 1, 2, 3")
}

func TestCheckpointThatCouldSkipASleepHoldsTheJob(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		next, _, _ := orrery.LastCheckpoint[int](ctx)
		for i := next; i < 3; i++ {
			check(orrery.Checkpoint(ctx, i+1))
			check(nap(ctx))
		}
		return "", nil
	})
	contains(t, s.strays("").Message, "has read the checkpoint")
}

func TestLoopOverTheSortedKeysOfAMap(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		due, err := orrery.Step(ctx, "load", func(context.Context) (map[int]int, error) {
			return map[int]int{907: 30, 15: 20, 402: 10}, nil
		})
		for _, customer := range slices.Sorted(maps.Keys(due)) {
			_, _ = orrery.StepWith(ctx, "pay", s.effect(strconv.Itoa(customer)), &options{Key: customer})
			check(nap(ctx))
		}
		return "", err
	})
	s.completes("15, 402, 907")
}

func TestFanOutWithoutItemsStaysEmpty(t *testing.T) {
	s := newScene(t)
	var rows atomic.Int32
	pack := s.child("pack")
	s.start(func(ctx context.Context) (string, error) {
		batch, err := pack.CallEach(ctx, orrery.Items(make([]string, rows.Load())), nil)
		if err != nil {
			return "", err
		}
		if batch.Total == 0 {
			s.step(ctx, "refund")
		} else {
			s.step(ctx, "ship")
		}
		return orrery.WaitFor[string](ctx, "go", nil)
	})
	s.awaitSuspension("go", 1)
	rows.Add(1)
	s.signal("go", "")
	s.completes("refund")
}

func TestContinuingKeepsEverySignalAndDropsTheSteps(t *testing.T) {
	s := newScene(t)
	s.startWith("", func(ctx context.Context, seen string) (string, error) {
		defer s.step(ctx, "close")
		for range 2 {
			body, err := orrery.WaitFor[string](ctx, "event", nil)
			if seen += body; err != nil || body == "." {
				return seen, err
			}
		}
		orrery.StartWaitFor[string](ctx, "event", nil) // takes a signal during the next wait
		check(nap(ctx))
		return "", fmt.Errorf("after two events: %w", orrery.ContinueAsNew(seen+"|"))
	})
	for body := range strings.SplitSeq("abcde.", "") {
		s.signal("event", body)
	}
	equal(t, string(s.completes("close, close, close").Result), `"ab|cd|e."`)
}

func TestContinuingCreatesSubmissionsAndDetachedChildren(t *testing.T) {
	s := newScene(t)
	report := s.child("report")
	s.startWith("first", func(ctx context.Context, run string) (string, error) {
		if run != "first" {
			return run, nil
		}
		must(report.SubmitOnCompletion(ctx, "", nil))
		report.StartCall(ctx, "", &orrery.CallOptions{Detached: true})
		return "", orrery.ContinueAsNew("second")
	})
	equal(t, string(s.completes("report, report").Result), `"second"`)
}

func TestContinuingInsideAStepFailsTheJob(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		return orrery.Step(ctx, "next", func(context.Context) (string, error) {
			s.note("next")
			return "", orrery.ContinueAsNew("")
		})
	})
	contains(t, s.fails("next").Error.Message, "only the handler can")
}

func TestSignalThatTheHandlerNeverGotIsLogged(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		orrery.StartWaitFor[string](ctx, "forgotten", nil)
		return orrery.WaitFor[string](ctx, "go", nil)
	})
	s.signal("forgotten", "")
	s.signal("go", "")
	s.completes("")
	contains(t, s.log(), `never awaited: "forgotten"`)
}
