package workflows

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"orrery"
)

// entries returns the job's timeline by name.
func (s *scene) entries() map[string]orrery.TimelineEntry {
	entries := map[string]orrery.TimelineEntry{}
	for _, entry := range must(s.job.Timeline(s.t.Context())).Entries {
		entries[entry.Name] = entry
	}
	return entries
}

func TestTimelineShowsStepsSideBySideWhileTheyRun(t *testing.T) {
	s := newScene(t)
	mayEnd := make(chan struct{})
	s.start(func(ctx context.Context) (string, error) {
		g, _ := newGroup(ctx)
		for _, name := range []string{"a", "b"} {
			g.start(func() (string, error) {
				return orrery.Step(ctx, name, func(context.Context) (string, error) { <-mayEnd; return "", nil })
			})
		}
		check(g.join())
		return orrery.Step(ctx, "c", func(context.Context) (string, error) { return "", orrery.Permanent(errDeclined) })
	})
	s.eventually("both steps", func() bool { return s.entries()["a"].State == "running" && s.entries()["b"].State == "running" })
	close(mayEnd)
	s.fails("")
	a, b, c := s.entries()["a"], s.entries()["b"], s.entries()["c"]
	equal(t, a.State+" "+b.State, "completed completed")
	equal(t, !a.StartedAt.IsZero() && a.StartedAt.Before(b.EndedAt) && b.StartedAt.Before(a.EndedAt), true)
	equal(t, fmt.Sprintln(c.State, c.Try, c.Error.Message), "failed 1 declined\n")
}

func TestStepInABackoffShowsItsError(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		return orrery.StepWith(ctx, "pay", s.failing("pay", 1), hourly)
	})
	s.awaitSuspension("pay (retry)", 1)
	job := must(s.job.Get(t.Context()))
	equal(t, job.Error.Message, "declined")
	equal(t, job.RetryingGroup != "", true)
}

func TestStatusOutlastsReplaysAndTheEnd(t *testing.T) {
	s := newScene(t)
	status := func() string { return string(must(s.job.Get(t.Context())).Status) }
	s.start(func(ctx context.Context) (string, error) {
		orrery.Status(ctx, "booking")
		s.step(ctx, "book")
		orrery.Status(ctx, map[string]string{"awaits": "approval"})
		must(orrery.WaitFor[string](ctx, "approval", nil))
		if _, err := orrery.Step(ctx, "pay", s.failing("pay", 1)); err != nil {
			orrery.Status(ctx, "declined")
			return "", err
		}
		return "", nil
	})
	s.awaitSuspension("approval", 1)
	equal(t, status(), `{"awaits":"approval"}`)
	s.signal("approval", "")
	s.completes("book, pay, pay")
	equal(t, status(), `{"awaits":"approval"}`)
}

func TestSignalWithAKeyGoesToThatWait(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		first := orrery.StartWaitFor[string](ctx, "approval", &orrery.WaitOptions{Key: 1})
		second := orrery.StartWaitFor[string](ctx, "approval", &orrery.WaitOptions{Key: "a&b c"})
		return must(first.Get(ctx)) + " " + must(second.Get(ctx)), nil
	})
	s.awaitSuspension("approval [key 1]", 1)
	send := func(body string, key any) error {
		return s.job.Signal(t.Context(), "approval", body, &orrery.SignalOptions{Key: key})
	}
	check(send("nobody's", "other"))
	equal(t, must(s.job.Timeline(t.Context())).Signals[0].Key, "other")
	equal(t, strings.Contains(fmt.Sprint(send("", 1.5)), "its Key must be a string"), true)
	check(send("bob", "a&b c"))
	check(send("ann", 1))
	equal(t, must(s.job.Result(t.Context())), "ann bob")
}

func TestAttemptHasTheConcurrencyKey(t *testing.T) {
	s := newScene(t)
	child := s.handle("child", func(ctx context.Context, _ string) (string, error) { return orrery.AttemptOf(ctx).ConcurrencyKey, nil })
	s.start(func(ctx context.Context) (string, error) {
		key, err := child.Call(ctx, "", &orrery.CallOptions{Job: orrery.SubmitOptions{ConcurrencyKey: "acme"}})
		return orrery.AttemptOf(ctx).ConcurrencyKey + "/" + key, err
	})
	equal(t, must(s.job.Result(t.Context())), "/acme")
}
