package workflows

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"orrery"
)

func TestTrialReplayJudgesNewCodeAndChangesNothing(t *testing.T) {
	const fits = "replayed 1, strays [], skipped []"
	const old = "charge submit each pay/a pay/b wait ship"
	for name, c := range map[string]struct {
		old, new string
		suffix   string // of the new handler's name
		queues   []string
		want     string
	}{
		"unchanged":            {old: old, new: old, want: fits + ", warnings []"},
		"patched":              {old: "a wait", new: "patched a wait b", want: fits},
		"renamed step":         {old: "a wait", new: "b wait", want: `strays [ReplayMismatchError: the replay doesn't fit`},
		"removed item":         {old: "pay/a wait", new: "wait", want: `without having reached the step "pay [key a]"`},
		"added key":            {old: "pay wait", new: "pay/a wait", want: `the step "pay" is stored without a key`},
		"renamed handler":      {old: "wait", suffix: "2", want: "skipped [this code has no handler"},
		"error":                {old: "wait", new: "panic wait", want: "The handler's error: panic: broken"},
		"new item between":     {old: "pay/a wait/a", new: "pay/a pay/b wait/a", want: "skipped [its replay stopped before"},
		"changed keys":         {old: "pay/a wait/a", new: "pay/b wait/b", want: "with a new key"},
		"changed key of wait":  {old: "pay/a wait/a", new: "wait/b", want: "with a new key"},
		"changed second loop":  {old: "a mail/x pay/a wait/a", new: "a mail/x pay/b wait/b", want: "with a new key"},
		"new step at the end":  {old: "wait", new: "start a wait", want: fits},
		"new items at the end": {old: "wait", new: "start each wait", want: fits},
		"new limited fan-out":  {old: "wait", new: "start limited wait", want: fits},
		"new detached child":   {old: "wait", new: "start detached", want: fits},
		"warning":              {old: "catch wait", new: "catch wait", want: "replayed 1, strays [], skipped [], warnings [ReplayWarning: errors.Is took"},
		"checkpoint":           {old: "checkpoint wait", new: "checkpoint wait", want: fits},
		"new checkpoint":       {old: "wait", new: "checkpoint wait", want: fits},
		"other queue":          {old: "wait", new: "panic", queues: []string{"other"}, want: "replayed 0, strays [], skipped []"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t)
			child := s.child("child")
			s.startWith("", s.program(c.old, child))
			if strings.HasSuffix(c.old, "wait/a") {
				s.awaitSuspension("go [key a]", 1)
			} else {
				s.awaitSuspension("go", 1)
			}
			state := func() string {
				return s.describe() + string(must(json.Marshal([]any{must(s.job.Get(t.Context())), must(s.job.Timeline(t.Context()))})))
			}
			before := state()
			handler := orrery.JobType[string, string]{Name: "main-" + s.id + c.suffix}.Handle(s.program(c.new, child))
			r := must(orrery.TrialReplay(t.Context(), s.client, orrery.WorkerOptions{Handlers: []orrery.Handler{handler}, Queues: c.queues}))
			r.Skipped = slices.DeleteFunc(r.Skipped, func(job orrery.TrialJob) bool { return job.ID != s.job.ID }) // those of other tests
			summary := fmt.Sprintf("replayed %d, strays %v, skipped %v, warnings %v", r.Replayed, r.Strayed, r.Skipped, r.Warned)
			contains(t, strings.ReplaceAll(summary, "job "+s.job.ID+" of main-"+s.id+": ", ""), c.want)
			equal(t, state(), before)
		})
	}
}

// program makes a handler of words. Those that aren't listed are steps, as "name" or "name/key".
func (s *scene) program(words string, child orrery.JobType[string, string]) func(context.Context, string) (string, error) {
	return func(ctx context.Context, _ string) (string, error) {
		for word := range strings.FieldsSeq(words) {
			switch name, key, hasKey := strings.Cut(word, "/"); {
			case word == "wait":
				must(orrery.WaitFor[string](ctx, "go", nil))
			case word == "wait/a":
				must(orrery.WaitFor[string](ctx, "go", &orrery.WaitOptions{Key: key}))
			case word == "start":
				orrery.StartWaitFor[string](ctx, "go", nil)
			case word == "detached":
				child.StartCall(ctx, "", &orrery.CallOptions{Detached: true})
			case word == "submit":
				must(child.Call(ctx, must(child.SubmitOnCompletion(ctx, "", nil)), nil))
			case word == "each":
				items := func(yield func(string, error) bool) { yield(s.effect("item")(ctx)) }
				for one, err := range must(child.CallEach(ctx, items, nil)).Children(ctx) {
					s.step(ctx, must(one, err).Result)
				}
			case word == "limited":
				items := func(yield func(string, error) bool) { yield(s.effect("item")(ctx)) }
				must(child.CallEach(ctx, items, &orrery.CallEachOptions{MaxFailures: 1}))
			case word == "patched":
				if must(orrery.Patched(ctx, "v2")) {
					s.step(ctx, "new")
				}
			case word == "catch":
				if _, err := orrery.Step(ctx, word, s.failing(word, 1)); errors.Is(err, errDeclined) {
					s.step(ctx, "ask")
				}
			case word == "checkpoint":
				check(orrery.Checkpoint(ctx, 1))
			case word == "panic":
				panic("broken")
			case hasKey:
				must(orrery.StepWith(ctx, name, s.effect(word), &options{Key: key}))
			default:
				s.step(ctx, word)
			}
		}
		return "", nil
	}
}
