package workflows

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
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

// warningsOf runs a job until it completes.
func (s *scene) warningsOf(run func(context.Context)) string {
	s.t.Helper()
	s.start(func(ctx context.Context) (string, error) { run(ctx); return "", nil })
	s.awaitEnd(orrery.StateCompleted)
	lines := strings.Split(s.log(), "\n")
	return strings.Join(slices.DeleteFunc(lines, func(line string) bool { return !strings.Contains(line, "ReplayWarning: ") }), "\n")
}

func TestWarningNamesTheStepWhoseErrorMayBeMisread(t *testing.T) {
	for name, c := range map[string]struct {
		run  func(context.Context, *scene)
		want string
	}{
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
			g.Wait()
			g.start(func() (string, error) { return orrery.StepWith(ctx, "note", s.effect("note"), &options{Key: 1}) })
			if err := g.join(); err != nil {
				panic(err.Error())
			}
		}, `taken for that of the step "pay", because it contains its text`},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t)
			contains(t, s.warningsOf(func(ctx context.Context) { c.run(ctx, s) }), c.want)
		})
	}
}

func TestLoopWithKeysGetsNoWarning(t *testing.T) {
	s := newScene(t)
	mail := s.child("mail")
	equal(t, s.warningsOf(func(ctx context.Context) {
		s.step(ctx, "load")
		for at := resumed(ctx); at < 3; at++ {
			must(orrery.StepWith(ctx, "send", s.effect("send"), &options{Key: at}))
			must(orrery.StepWith(ctx, "submit", func(ctx context.Context) (string, error) {
				return mail.SubmitOnCompletion(ctx, "", nil)
			}, &options{Key: at}))
			check(orrery.SleepWith(ctx, orrery.SleepOptions{Key: at}))
			check(orrery.Checkpoint(ctx, at+1))
			failFirst(ctx)
		}
	}), "")
	s.completes("load, send, send, send, mail, mail, mail")
}
