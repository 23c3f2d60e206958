package workflows

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"orrery"
)

func resumed(ctx context.Context) int {
	next, _, err := orrery.LastCheckpoint[int](ctx)
	return must(next, err)
}

func failFirst(ctx context.Context) {
	if orrery.AttemptOf(ctx).Number == 1 {
		panic("once")
	}
}

func inStep(ctx context.Context, name string, run func(context.Context)) {
	must(orrery.Step(ctx, name, func(ctx context.Context) (string, error) { run(ctx); return "", nil }))
}

// warningsOf runs a job until it completes.
func (s *scene) warningsOf(run func(context.Context)) string {
	s.t.Helper()
	s.start(func(ctx context.Context) (string, error) { run(ctx); return "", nil })
	s.awaitEnd(orrery.StateCompleted)
	lines := strings.Split(s.log(), "\n")
	return strings.Join(slices.DeleteFunc(lines, func(line string) bool { return !strings.Contains(line, "ReplayWarning: ") }), "\n")
}

func TestWorkThatACheckpointMarksAsDoneIsDoneOnce(t *testing.T) {
	for _, program := range []string{
		"load stage sleep",
		"load sleep stage fail",
		"load stage call sleep ship",
		"load call stage fail ship sleep",
		"load stage sleep stage sleep stage sleep ship",
		"load sleep stage sleep stage fail",
		"load stage stage sleep fail stage",
		"sleep stage sleep stage sleep",
		"sleep stage fail stage",
		"load call stage fail stage ship",
	} {
		t.Run(program, func(t *testing.T) {
			s := newScene(t)
			child := s.child("child")
			contains(t, s.warningsOf(func(ctx context.Context) {
				last := resumed(ctx)
				for at, part := range strings.Fields(program) {
					switch {
					case part == "sleep":
						check(nap(ctx))
					case part == "call":
						must(child.Call(ctx, "", nil))
					case part == "fail":
						failFirst(ctx)
					case part != "stage":
						s.step(ctx, part)
					case last < at:
						s.note(part)
						check(orrery.Checkpoint(ctx, at))
					}
				}
			}), "got a result that was stored before the checkpoint")
			equal(t, s.count("stage"), strings.Count(program, "stage"))
		})
	}
}

func TestStepInSomeRoundsDoesNotMakeARetryRepeatAll(t *testing.T) {
	s := newScene(t)
	s.warningsOf(func(ctx context.Context) {
		for at := resumed(ctx); at < 10; at++ {
			if at == 9 {
				failFirst(ctx)
			}
			s.note("mail")
			if check(orrery.Checkpoint(ctx, at+1)); at%3 == 2 {
				s.step(ctx, "report")
			}
		}
		check(nap(ctx))
	})
	equal(t, s.count("mail"), 10)
}

func TestLoopOfTwoRoundsDoesItsSecond(t *testing.T) {
	for _, round := range []string{
		"call next fail",
		"call next sleep",
		"sleep call next",
		"this sleep call",
		"this sleep step",
		"step save sleep",
		"named step sleep next fail",
	} {
		t.Run(round, func(t *testing.T) {
			s := newScene(t)
			send := s.child("send")
			contains(t, s.warningsOf(func(ctx context.Context) {
				for at := resumed(ctx); at < 2; at++ {
					item := strconv.Itoa(at)
					next := func(ctx context.Context) { check(orrery.Checkpoint(ctx, at+1)) }
					parts := map[string]func(){
						"call":  func() { must(send.Call(ctx, item, nil)) },
						"step":  func() { must(orrery.Step(ctx, "send", s.effect("send "+item))) },
						"sleep": func() { check(nap(ctx)) },
						"fail":  func() { failFirst(ctx) },
						"named": func() { inStep(ctx, "read "+item, func(context.Context) {}) },
						"save":  func() { inStep(ctx, "save", next) },
						"this":  func() { check(orrery.Checkpoint(ctx, at)) },
						"next":  func() { next(ctx) },
					}
					for part := range strings.FieldsSeq(round) {
						parts[part]()
					}
				}
			}), "seems to be in a loop with checkpoints")
			s.completes("send 0, send 1")
		})
	}
}

func TestLoopThatCheckpointsOnlySomeRoundsGoesBack(t *testing.T) {
	s := newScene(t)
	s.warningsOf(func(ctx context.Context) {
		for at := resumed(ctx); at < 3; at++ {
			must(orrery.Step(ctx, "send", s.effect(strconv.Itoa(at))))
			if check(nap(ctx)); at == 0 {
				check(orrery.Checkpoint(ctx, 1))
			}
			failFirst(ctx)
		}
	})
	s.completes("0, 1, 2")
}

func TestSleepingLoopWithAStepInSomeRoundsGoesBack(t *testing.T) {
	s := newScene(t)
	s.warningsOf(func(ctx context.Context) {
		for at := resumed(ctx); at < 3; at++ {
			if at != 1 {
				must(orrery.Step(ctx, "send", s.effect(strconv.Itoa(at))))
			}
			check(orrery.Checkpoint(ctx, at+1))
			check(nap(ctx))
		}
	})
	s.completes("0, 2")
}

func TestLoopInsideARepeatedStepResumesWithoutAWarning(t *testing.T) {
	s := newScene(t)
	equal(t, s.warningsOf(func(ctx context.Context) {
		for page := range 3 {
			inStep(ctx, "page", func(ctx context.Context) {
				for row := resumed(ctx); row < 2*page+2; row++ {
					if row == 3 {
						failFirst(ctx)
					}
					s.note(strconv.Itoa(row))
					check(orrery.Checkpoint(ctx, row+1))
				}
			})
			check(nap(ctx))
		}
	}), "")
	s.completes("0, 1, 2, 3, 4, 5")
}

func TestWarningNamesTheStepWhoseResultIsAGuess(t *testing.T) {
	edited := func(before, after string) func(context.Context, *scene) {
		return func(ctx context.Context, s *scene) {
			names := after
			if s.note("run") == 1 {
				names = before
			}
			for name := range strings.FieldsSeq(names) {
				s.step(ctx, name)
			}
			check(nap(ctx))
		}
	}
	loop := func(ctx context.Context, s *scene) {
		for at := resumed(ctx); at < 2; at++ {
			s.step(ctx, "send")
			check(orrery.Checkpoint(ctx, at+1))
			failFirst(ctx)
		}
	}
	for name, c := range map[string]struct {
		run  func(context.Context, *scene)
		want string
	}{
		"removed":    {edited("a b", "a"), `"b" is stored, but the replay never came to it`},
		"added":      {edited("a", "a b"), `"b" is new, although the job had passed this place`},
		"two rounds": {loop, `"send" got a result`},
		"inner rounds": {func(ctx context.Context, s *scene) {
			inStep(ctx, "walk", func(ctx context.Context) { loop(ctx, s) })
		}, `"send" got a result`},
		"type of an error": {func(ctx context.Context, s *scene) {
			_, err := orrery.Step(ctx, "read", func(context.Context) (int, error) {
				return 0, orrery.Named("Missing", &fs.PathError{Err: fs.ErrNotExist})
			})
			s.note(fmt.Sprint(errors.As(err, new(*fs.PathError))))
			s.step(ctx, "note")
			must(orrery.Step(ctx, "next", s.failing("next", 1)))
		}, `looked for a *fs.PathError in the error of the step "read"`},
		"error returned as text": {func(ctx context.Context, s *scene) {
			g, _ := newGroup(ctx)
			g.start(func() (string, error) { return orrery.Step(ctx, "pay", s.failing("pay", 1)) })
			err := g.join()
			if s.step(ctx, "note"); err != nil {
				panic(err.Error())
			}
		}, `taken for that of the step "pay", because it contains its text`},
		"caught error": {func(ctx context.Context, s *scene) {
			_, _ = orrery.Step(ctx, "ship", s.failing("ship", 1))
			s.step(ctx, "print")
			failFirst(ctx)
		}, `A retry runs "ship" again`},
		"undo in a goroutine": {func(ctx context.Context, s *scene) {
			g, _ := newGroup(ctx)
			g.start(func() (string, error) {
				s.step(ctx, "book")
				defer s.step(ctx, "unbook")
				return orrery.Step(ctx, "pay", s.failing("pay", 1))
			})
			check(g.join())
		}, `"pay" failed, and the handler then ran "unbook"`},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t)
			contains(t, s.warningsOf(func(ctx context.Context) { c.run(ctx, s) }), c.want)
		})
	}
}

func TestStepOfAnotherGoroutineIsNotTakenForAnUndo(t *testing.T) {
	s := newScene(t)
	equal(t, s.warningsOf(func(ctx context.Context) {
		s.step(ctx, "book")
		g, failed := newGroup(ctx)
		g.start(func() (string, error) { return orrery.Step(ctx, "pay", s.failing("pay", 1)) })
		g.start(func() (string, error) {
			if orrery.AttemptOf(ctx).Number == 1 {
				<-failed.Done()
			}
			return orrery.Step(ctx, "mail", s.effect("mail"))
		})
		check(g.join())
	}), "")
}

func TestLoopWithKeysGetsNoWarning(t *testing.T) {
	s := newScene(t)
	mail := s.child("mail")
	equal(t, s.warningsOf(func(ctx context.Context) {
		s.step(ctx, "load")
		for at := resumed(ctx); at < 3; at++ {
			must(orrery.StepWith(ctx, "send", s.effect("send"), &options{Key: at}))
			must(mail.SubmitOnCompletion(ctx, "", &orrery.SubmitOptions{Key: strconv.Itoa(at)}))
			check(orrery.SleepWith(ctx, orrery.SleepOptions{Key: at}))
			check(orrery.Checkpoint(ctx, at+1))
			failFirst(ctx)
		}
		s.step(ctx, "finish")
		check(nap(ctx))
	}), "")
	s.completes("load, send, send, send, finish, mail, mail, mail")
}

func TestJobsSubmittedBeforeACheckpointAreCreatedOnce(t *testing.T) {
	type submit = func(ctx context.Context, payload string)
	walk := func(ctx context.Context, submit submit) {
		first := resumed(ctx)
		submit(ctx, "before")
		for at := first; at < 4; at++ {
			submit(ctx, strconv.Itoa(at))
			submit(ctx, "tick")
			if at == 2 {
				failFirst(ctx)
			}
			check(orrery.Checkpoint(ctx, at+1))
		}
	}
	const walked = "0 1 2 3 before first last tick tick tick tick"
	for name, c := range map[string]struct {
		run  func(context.Context, submit)
		want string
	}{
		"outside of steps": {walk, walked},
		"in a step": {func(ctx context.Context, submit submit) {
			inStep(ctx, "walk", func(ctx context.Context) { walk(ctx, submit) })
		}, walked},
		"after a step that has read it": {func(ctx context.Context, submit submit) {
			inStep(ctx, "read", func(ctx context.Context) { resumed(ctx) })
			submit(ctx, "after")
			check(orrery.Checkpoint(ctx, 1))
		}, "after first last"},
		"in each try of a step": {func(ctx context.Context, submit submit) {
			must(orrery.StepWith(ctx, "try", func(ctx context.Context) (string, error) {
				failures := resumed(ctx)
				if submit(ctx, "each"); failures == 2 {
					return "", nil
				}
				return "", errors.Join(errDeclined, orrery.Checkpoint(ctx, failures+1))
			}, &options{Retry: quickly(3)}))
		}, "each first last"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t)
			echo := s.child("echo")
			var told sync.Map
			submit := func(ctx context.Context, payload string) {
				told.Store(must(echo.SubmitOnCompletion(ctx, payload, nil)), true)
			}
			s.warningsOf(func(ctx context.Context) {
				submit(ctx, "first")
				c.run(ctx, submit)
				check(nap(ctx))
				submit(ctx, "last")
			})
			var results []string
			for id := range told.Range {
				results = append(results, strings.TrimPrefix(must(echo.Job(s.client, id.(string)).Result(t.Context())), "echo "))
			}
			slices.Sort(results)
			equal(t, strings.Join(results, " "), c.want)
		})
	}
}
