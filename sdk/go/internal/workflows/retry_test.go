package workflows

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"orrery"
)

type options = orrery.StepOptions[string]

var hourly = &options{Retry: &orrery.Retry{Base: time.Hour}}

func TestEachStepHasItsOwnTries(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		for _, item := range []string{"a", "b"} {
			if _, err := orrery.StepWith(ctx, "send", s.failing(item, 2), &options{Key: item, Retry: quickly(3)}); err != nil {
				return "", err
			}
		}
		return "", nap(ctx)
	})
	equal(t, s.completes("a, a, a, b, b, b").Attempt, 1)
}

func TestHandlerGetsOnlyTheLastErrorWhichIsNotRetried(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		_, err := orrery.StepWith(ctx, "pay", s.failing("pay", 3), &options{Retry: quickly(2)})
		if errors.Is(err, errDeclined) {
			s.step(ctx, "apologize")
		}
		return "", err
	})
	equal(t, s.fails("pay, pay, apologize").Attempt, 1)
	s.retryOnly("pay")
	s.completes("pay, pay, apologize, pay, pay")
}

func TestErrorDecidesAboutTheNextTry(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		return orrery.StepWith(ctx, "pay", func(context.Context) (string, error) {
			if s.note("pay") == 1 {
				return "", orrery.RetryAfter(errDeclined, 0)
			}
			return "", orrery.Permanent(errDeclined)
		}, hourly)
	})
	s.fails("pay, pay")
}

func TestLongBackoffHoldsNoSlotAndOutlastsItsWorker(t *testing.T) {
	s := newScene(t)
	s.slots = 1
	other := s.child("other")
	s.start(func(ctx context.Context) (string, error) {
		return orrery.StepWith(ctx, "pay", s.failing("pay", 3), hourly)
	})
	s.awaitSuspension("pay (retry)", 1)
	must(must(other.Submit(t.Context(), s.client, "", nil)).Result(t.Context()))
	s.replaceWorker()
	must(s.job.RunNow(t.Context()))
	s.awaitSuspension("pay (retry)", 2)
	must(s.job.RunNow(t.Context()))
	s.fails("pay, other, pay, pay")
}

func TestLongBackoffInAGroupHoldsNoSlot(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		g, groupCtx := newGroup(ctx)
		for name, failures := range map[string]int{"a": 1, "b": 1, "c": 0} {
			g.start(func() (string, error) { return orrery.StepWith(groupCtx, name, s.failing(name, failures), hourly) })
		}
		if err := g.join(); err != nil {
			s.step(ctx, "give up")
			return "", err
		}
		return "", nil
	})
	s.awaitSuspension("a (retry)", 1)
	must(s.job.RunNow(t.Context()))
	s.eventually("a second try", func() bool {
		return s.count("a")+s.count("b") == 3 && must(s.job.Get(t.Context())).State == orrery.StateScheduled
	})
	must(s.job.RunNow(t.Context()))
	s.awaitEnd(orrery.StateCompleted)
	equal(t, [4]int{s.count("a"), s.count("b"), s.count("c"), s.count("give up")}, [4]int{2, 2, 1, 0})
}

func TestShortBackoffInAGroupPassesInPlace(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		s.note("start")
		g, ctx := newGroup(ctx)
		g.start(func() (string, error) {
			return orrery.StepWith(ctx, "pay", s.failing("pay", 2), &options{Retry: quickly(3)})
		})
		return "", g.join()
	})
	s.completes("start, pay, pay, pay")
}

func TestBackoffInAGoroutineGoesOnWhileTheHandlerWaits(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		g, _ := newGroup(ctx)
		begun := make(chan struct{}, 1)
		g.start(func() (string, error) {
			return orrery.StepWith(ctx, "ask", func(ctx context.Context) (string, error) {
				begun <- struct{}{}
				return s.failing("ask", 1)(ctx)
			}, hourly)
		})
		if s.count("ask") == 0 {
			<-begun
		}
		must(orrery.WaitFor[string](ctx, "answer", nil))
		return "", g.join()
	})
	s.awaitSuspension("ask (retry)", 1)
	must(s.job.RunNow(t.Context()))
	s.eventually("the second try", func() bool { return s.count("ask") == 2 })
	s.signal("answer", "")
	s.completes("ask, ask")
}

func TestFailureInAGroupEndsTheBackoffBesideIt(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		g, groupCtx := newGroup(ctx)
		g.start(func() (string, error) { return orrery.StepWith(groupCtx, "slow", s.failing("slow", 1), hourly) })
		g.start(func() (string, error) {
			return orrery.Step(groupCtx, "fatal", func(context.Context) (string, error) {
				s.eventually("the backoff", func() bool { return s.entries()["slow (retry)"].State == "waiting" })
				return "", errDeclined
			})
		})
		if g.join() != nil {
			s.step(ctx, "fallback")
		}
		return "", nap(ctx)
	})
	s.completes("slow, fallback")
}

func TestNextTryKeepsInnerStepsAndDropsSubmissions(t *testing.T) {
	s := newScene(t)
	mail := s.handle("mail", func(context.Context, string) (string, error) { return "", nil })
	s.start(func(ctx context.Context) (string, error) {
		g, _ := newGroup(ctx)
		g.start(func() (string, error) {
			return orrery.StepWith(ctx, "order", func(ctx context.Context) (string, error) {
				s.step(ctx, "reserve")
				must(mail.SubmitOnCompletion(ctx, "", nil))
				return s.failing("pay", 1)(ctx)
			}, &options{Retry: quickly(2)})
		})
		return "", g.join()
	})
	equal(t, len(s.completes("reserve, pay, pay").Submitted), 1)
}

func TestWrongOptionsFailTheJobBeforeTheStepRuns(t *testing.T) {
	unbook := orrery.JobType[string, string]{Name: "unbook"}
	for message, wrong := range map[string]*options{
		"Retry.Attempts must be from 1 to 100": {Retry: &orrery.Retry{Attempts: 101}},
		"not empty":                            {Key: ""},
		"but is a float64":                     {Key: 1.5},
		"1 characters too long":                {Key: fmt.Sprintf("%190d", 1)},
		"can't be negative":                    {Timeout: -1},
		"can't have ID":                        {Undo: unbook.Undo(&orrery.SubmitOptions{ID: "x"})},
		"make it with JobType.Undo":            {Undo: &orrery.Undo[string]{}},
	} {
		t.Run(message, func(t *testing.T) {
			s := newScene(t)
			s.start(func(ctx context.Context) (string, error) {
				_, _ = orrery.StepWith(ctx, "book", s.effect("book"), wrong)
				return "", nil
			})
			contains(t, s.fails("").Error.Message, message)
		})
	}
}

func TestStepInsideAnotherCannotHaveOptions(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		return orrery.Step(ctx, "outer", func(context.Context) (string, error) {
			return orrery.StepWith(ctx, "inner", s.effect("inner"), hourly)
		})
	})
	contains(t, s.fails("").Error.Message, "give them to the outer step")
}

func TestShortBackoffRunsNoDeferredFunction(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		defer s.note("release")
		return orrery.StepWith(ctx, "pay", s.failing("pay", 2), &options{Retry: &orrery.Retry{Base: 20 * time.Millisecond}})
	})
	s.completes("pay, pay, pay, release")
}

func TestMiddlewareAndLoggerLearnOfTheLastTry(t *testing.T) {
	s := newScene(t)
	var logged strings.Builder
	s.options.Logger = slog.New(slog.NewTextHandler(&logged, nil))
	s.options.Middleware = func(ctx context.Context, next func(context.Context) error) error {
		defer func() { s.note(fmt.Sprint("last: ", orrery.AttemptOf(ctx).IsLastAttempt)) }()
		return next(ctx)
	}
	s.start(func(ctx context.Context) (string, error) {
		if _, err := orrery.Step(ctx, "book", s.failing("book", 1)); err != nil {
			return "", err
		}
		return orrery.StepWith(ctx, "pay", s.failing("pay", 2), &options{Retry: quickly(2)})
	})
	s.fails("book, last: false, book, pay, pay, last: true")
	s.stopWorker()
	contains(t, logged.String(), "step=pay try=1 error=declined")
	contains(t, logged.String(), "step=pay try=2 error=declined")
}

func TestTimeoutFailsATryUnlessItKeepsItsLateResult(t *testing.T) {
	s := newScene(t)
	undo := s.child("undo")
	s.start(func(ctx context.Context) (string, error) {
		retry := &orrery.Retry{Base: time.Millisecond, On: []string{"StepTimeoutError"}}
		must(orrery.StepWith(ctx, "book", func(ctx context.Context) (string, error) {
			if <-ctx.Done(); s.note("book") == 1 {
				return "", ctx.Err()
			}
			return "late", nil
		}, &options{Timeout: time.Millisecond, Retry: retry, Undo: undo.Undo(nil), KeepLateResult: true}))
		_, err := orrery.StepWith(ctx, "pay", func(ctx context.Context) (string, error) {
			<-ctx.Done()
			return "", ctx.Err()
		}, &options{Timeout: time.Millisecond})
		check(nap(ctx))
		equal(t, errors.Is(err, orrery.ErrStepTimeout), true)
		return "", orrery.Permanent(errDeclined)
	})
	s.fails("book, book, undo late")
	contains(t, s.log(), `the step "book" was told to stop while it was running`)
}
