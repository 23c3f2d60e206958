package workflows

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"testing"

	"orrery"
)

func TestErrorThatPassesADeferredCallIsRetriedOnlyByHand(t *testing.T) {
	s := newScene(t)
	unlock := s.child("unlock")
	s.start(func(ctx context.Context) (string, error) {
		defer unlock.Call(ctx, "", nil)
		return orrery.Step(ctx, "x", s.failing("x", 1))
	})
	s.fails("x, unlock")
	s.retryOnly("x")
	s.completes("x, unlock, x")
}

func TestCaughtErrorStaysIfItsFallbackPostponesTheJob(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		if paid, err := orrery.Step(ctx, "card", s.failing("card", 1)); err == nil {
			return paid, nil
		}
		return orrery.Step(ctx, "bank", func(context.Context) (string, error) {
			if s.note("bank") == 1 {
				return "", orrery.Postpone(0)
			}
			return "", nil
		})
	})
	s.awaitEnd(orrery.StateCompleted)
	equal(t, s.count("card"), 1)
}

func TestErrorOfAGoroutineIsRetriedUnlessAWaitFollowsIt(t *testing.T) {
	for _, verb := range []string{"%w", "%v"} {
		fetch := func(ctx context.Context, s *scene, failures int) error {
			g, _ := newGroup(ctx)
			g.start(func() (string, error) { return orrery.Step(ctx, "x", s.failing("x", failures)) })
			if err := g.join(); err != nil {
				return fmt.Errorf("fetching: "+verb, err)
			}
			return nil
		}
		t.Run(verb+" after the wait", func(t *testing.T) {
			s := newScene(t)
			y := s.child("y")
			s.start(func(ctx context.Context) (string, error) {
				must(y.Call(ctx, "", nil))
				return "", fetch(ctx, s, 2)
			})
			s.completes("y, x, x, x")
		})
		t.Run(verb+" before the wait", func(t *testing.T) {
			s := newScene(t)
			y := s.child("y")
			s.start(func(ctx context.Context) (string, error) {
				err := fetch(ctx, s, 1)
				must(y.Call(ctx, "", nil))
				return "", err
			})
			s.fails("x, y")
			s.retryOnly("x")
			s.completes("x, y, x")
		})
	}
}

func TestStepsOfAGroupThatFailedTogetherAreRetriedTogether(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		g, groupCtx := newGroup(ctx)
		g.start(func() (string, error) { return orrery.Step(groupCtx, "pay", s.failing("pay", 1)) })
		for _, name := range []string{"a", "b", "c"} {
			g.start(func() (string, error) {
				return orrery.Step(groupCtx, name, func(ctx context.Context) (string, error) {
					if orrery.AttemptOf(ctx).Number == 1 {
						<-ctx.Done()
					}
					return "", ctx.Err()
				})
			})
		}
		return "", g.join()
	})
	equal(t, s.completes("pay, pay").Attempt, 2)
}

func TestStepsThatBeginAfterTheirGroupHasFailedAreNoFallbacks(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		g, groupCtx := newGroup(ctx)
		g.start(func() (string, error) { return orrery.Step(groupCtx, "pay", s.failing("pay", 1)) })
		cause := func(context.Context) (string, error) { return "", context.Cause(groupCtx) }
		for name, stepCtx := range map[string]context.Context{"a": groupCtx, "b": ctx, "c": ctx} {
			g.start(func() (string, error) {
				if orrery.AttemptOf(ctx).Number == 1 {
					<-groupCtx.Done()
				}
				defer orrery.Step(groupCtx, "after "+name, cause)
				return orrery.Step(stepCtx, name, cause)
			})
		}
		return "", g.join()
	})
	equal(t, s.completes("pay, pay").Attempt, 2)
}

func TestHandledErrorStaysWhenALaterStepFails(t *testing.T) {
	for _, where := range []string{"handler", "goroutine"} {
		t.Run(where, func(t *testing.T) {
			s := newScene(t)
			s.start(func(ctx context.Context) (_ string, err error) {
				reserve := func() (string, error) { return orrery.Step(ctx, "reserve", s.failing("reserve", 1)) }
				if g, _ := newGroup(ctx); where == "goroutine" {
					g.start(reserve)
					err = g.join()
				} else {
					_, err = reserve()
				}
				if errors.Is(err, errDeclined) {
					s.step(ctx, "refund")
				} else {
					s.step(ctx, "ship")
				}
				return orrery.Step(ctx, "mail", s.failing("mail", 1)) // with the same error
			})
			s.completes("reserve, refund, mail, mail")
		})
	}
}

func TestHandledErrorOutlastsItsWorker(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		if _, err := orrery.Step(ctx, "pay", s.failing("pay", 1)); err == nil {
			return "paid", nil
		}
		return orrery.Step(ctx, "unbook", func(ctx context.Context) (string, error) {
			if s.note("unbook") == 1 {
				<-ctx.Done()
			}
			return "unbooked", ctx.Err()
		})
	})
	s.eventually("the step", func() bool { return s.count("unbook") == 1 })
	s.replaceWorker()
	s.completes("pay, unbook, unbook")
}

func TestStepThatWasTooLateForItsContextStaysFailed(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		limited, cancel := context.WithCancel(ctx)
		defer cancel()
		if s.count("fallback") == 0 {
			cancel()
		}
		if _, err := orrery.Step(limited, "quote", s.effect("quote")); errors.Is(err, context.Canceled) {
			s.step(ctx, "fallback")
		}
		return "", nap(ctx)
	})
	s.completes("fallback")
}

func TestJobIsRetriedOnlyByHandAfterACompensatingChild(t *testing.T) {
	s := newScene(t)
	unbook := s.child("unbook")
	s.start(func(ctx context.Context) (string, error) {
		s.step(ctx, "book")
		_, err := orrery.Step(ctx, "pay", s.failing("pay", 1))
		if err != nil {
			must(unbook.Call(ctx, "", &orrery.CallOptions{Name: "unbook"}))
		}
		return "", err
	})
	equal(t, s.fails("book, pay, unbook").Error.Message, "declined (not retried: see the job's log)")
	contains(t, s.log(), `the step "pay" failed, and the handler went on to other steps or waits`)
	must(s.job.RetryWith(t.Context(), orrery.RetryOptions{FromStep: "book"}))
	s.completes("book, pay, unbook, book, pay")
}

func TestReplayThatReturnsAHandledErrorStrays(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		_, err := orrery.Step(ctx, "read", func(context.Context) (int, error) {
			return s.note("read"), &fs.PathError{Op: "open", Path: "x", Err: fs.ErrNotExist}
		})
		if missing := (*fs.PathError)(nil); !errors.As(err, &missing) {
			return "", err
		}
		return "", nap(ctx)
	})
	report := s.strays("read")
	contains(t, report.Message, "test it with orrery.ErrorName")
	equal(t, report.Cause.Name, "PathError")
	equal(t, report.Details["change"], "sleep:sleep")
}

func TestStepWhoseErrorPostponesTheJobRunsAgain(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		if _, err := orrery.Step(ctx, "check", s.failing("check", 1)); err != nil {
			return "", orrery.Postpone(0)
		}
		return "", nil
	})
	s.completes("check, check")
}

func TestStepThatPostponesTheJobRunsAgain(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		return orrery.Step(ctx, "poll", func(context.Context) (string, error) {
			if s.note("poll") == 1 {
				return "", orrery.Postpone(0)
			}
			return "", nil
		})
	})
	s.completes("poll, poll")
}

func TestPermanentErrorCountsWhereverItIsJoined(t *testing.T) {
	s := newScene(t)
	s.start(func(context.Context) (string, error) {
		s.note("run")
		return "", errors.Join(orrery.Named("Busy", errDeclined), orrery.Permanent(errDeclined))
	})
	s.fails("run")
}

func TestHandlerRetriesNoErrorThatItHasBuiltOn(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		if _, err := orrery.Step(ctx, "quote", s.failing("quote", 1)); err != nil {
			s.step(ctx, "guess")
		}
		if orrery.AttemptOf(ctx).Number == 1 && s.count("pay") == 0 {
			return "", errors.New("outside of steps")
		}
		_, err := orrery.Step(ctx, "pay", s.failing("pay", 1))
		if err != nil {
			s.step(ctx, "apologize")
		}
		return "", err
	})
	s.fails("quote, guess, pay, apologize")
	contains(t, s.log(), "Give the step Retry")
	s.retryOnly("pay")
	s.completes("quote, guess, pay, apologize, pay")
}
