package orrery

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"testing"
	"time"
)

// steps uses steps that are written as "name" or "name/key", and ignores their errors.
func steps(uses string) func(context.Context) {
	return func(ctx context.Context) {
		for use := range strings.FieldsSeq(uses) {
			var options StepOptions[int]
			name, key, hasKey := strings.Cut(use, "/")
			if hasKey {
				options.Key = key
			}
			_, _ = StepWith(ctx, name, returning(1), &options)
		}
	}
}

func within(ctx context.Context, key any, run func(context.Context)) {
	_, _ = StepWith(ctx, "outer", func(ctx context.Context) (int, error) { run(ctx); return 1, nil }, &StepOptions[int]{Key: key})
}

func resuming(run func(context.Context)) func(context.Context) {
	return func(ctx context.Context) {
		_, _, _ = LastCheckpoint[int](ctx)
		run(ctx)
	}
}

// history is like steps. "!" after a use means that it has failed, and "!!" that it is to run again.
func history(uses string) (stored []storedStep) {
	tries := map[string]int{}
	for use := range strings.FieldsSeq(uses) {
		name, key, hasKey := strings.Cut(strings.TrimRight(use, "!"), "/")
		if hasKey {
			name += " [key " + key + "]"
		}
		tries[name]++
		step := storedStep{Name: name, Turn: 1, Try: tries[name], Result: "1", Again: strings.HasSuffix(use, "!!")}
		if strings.HasSuffix(use, "!") {
			step.Error = &ErrorReport{Name: "Error", Message: "declined"}
		}
		stored = append(stored, step)
	}
	return stored
}

type replayCase struct {
	steps      []storedStep
	waits      *storedWaits
	checkpoint string
	note       string // the checkpoint's
	begun      []stepUse
	run        func(context.Context)
	want       string // the names of new steps, the kinds of other reports, and "held" with the change
}

// checkReplays runs all cases at once, because each that is held waits for other goroutines first.
func checkReplays(t *testing.T, cases map[string]replayCase) {
	node := newFakeNode(t)
	var handlers []Handler
	for name, c := range cases {
		node.attempts <- &assignment{
			Token: name, Name: name, Payload: "null",
			Steps: c.steps, Waits: c.waits, Checkpoint: c.checkpoint, CheckpointNote: c.note, Begun: c.begun,
		}
		job := JobType[any, any]{Name: name}
		handlers = append(handlers, job.Handle(func(ctx context.Context, _ any) (any, error) { c.run(ctx); return nil, nil }))
	}
	node.start(WorkerOptions{Handlers: handlers, Concurrency: len(cases)})
	got := map[string]string{}
	for left := len(cases); left > 0; {
		r := receive(t, node.reports)
		if r.Kind == "begun" { // whether a report finds a step running is left to chance
			continue
		}
		text := cmp.Or(r.Name, r.Kind)
		if r.Kind == "cursor" {
			text = r.Kind
		}
		if r.Result == "false" {
			text = "void " + text
		}
		if r.Kind == "log" && strings.HasPrefix(r.Lines[0], warningPrefix) {
			if text = "warning"; strings.HasSuffix(got[r.Token], "warning, ") {
				continue // lines in a row may or may not share a report
			}
		}
		if r.Kind == "failed" && r.Error.Name == "ReplayMismatchError" && !r.allowsRetry() && r.Rerun == nil {
			text = fmt.Sprint("held ", cmp.Or(r.Error.Details["change"], "by a rule"))
		}
		if r.Kind != "completed" && r.Kind != "failed" && r.Kind != "waiting" && r.Kind != "postponed" {
			got[r.Token] += text + ", "
		} else if left--; got[r.Token]+text != cases[r.Token].want {
			t.Errorf("%s: got %q, want %q", r.Token, got[r.Token]+text, cases[r.Token].want)
		}
	}
}

func TestGuardHoldsOnlyReplaysThatStray(t *testing.T) {
	sleep := func(ctx context.Context) { _ = Sleep(ctx, "", time.Hour) }
	call := func(ctx context.Context) { _, _ = testJob.Call(ctx, 1, nil) }
	otherCall := []waitOutcome{{ID: "call:1:test", Check: "other"}}
	checkReplays(t, map[string]replayCase{
		"same way":             {steps: history("pay! ask"), run: steps("pay ask mail"), want: "mail, completed"},
		"other way":            {steps: history("pay! ask"), run: steps("pay cancel"), want: "held step:ask"},
		"accepted way":         {steps: history("pay! ask"), waits: &storedWaits{Accepted: []string{"step:ask"}}, run: steps("pay cancel"), want: "cancel, completed"},
		"other item first":     {steps: history("load! pay/a"), run: steps("load pay/b pay/a"), want: "pay [key b], completed"},
		"item without its key": {steps: history("load! pay/a"), run: steps("load pay"), want: "held step:pay"},
		"other item between":   {steps: history("pay/a! ask/a"), run: steps("pay/a ask/b ask/a"), want: "ask [key b], completed"},
		"other way of an item": {steps: history("pay/a! pay/b ask/a"), run: steps("pay/a cancel/a"), want: "held step:ask"},
		"new way of an item":   {steps: history("pay/a!"), waits: afterOneSleep(1), run: steps("pay/a cancel/a"), want: "held sleep:sleep"},
		"resumed item":         {steps: history("pay/a! round/1"), checkpoint: "1", run: resuming(steps("pay/a ask/a")), want: "ask [key a], completed"},
		"changed call":         {steps: history("pay!!"), waits: &storedWaits{Open: otherCall}, run: call, want: "held call:test"},
		"accepted call":        {waits: &storedWaits{Open: otherCall, Accepted: []string{"call:test"}}, run: call, want: "waiting"},

		"renamed step":  {steps: history("pay"), run: steps("charge"), want: "held step:pay"},
		"return":        {steps: history("pay"), run: steps(""), want: "held step:pay"},
		"wait":          {steps: history("pay"), run: sleep, want: "held step:pay"},
		"panic":         {steps: history("pay"), run: func(context.Context) { panic("nil") }, want: "held step:pay"},
		"key":           {steps: history("pay/a"), run: steps(""), want: "held step:pay"},
		"inner":         {steps: []storedStep{{Name: "a", Turn: 1, Nested: true}}, run: steps(""), want: "completed"},
		"to be retried": {steps: history("pay!! ask"), run: steps("pay"), want: "pay, completed"},
		"was retried":   {steps: history("pay! ask pay mail"), run: steps("pay"), want: "held step:mail"},
		"retried wait":  {steps: history("ask"), waits: &storedWaits{Ended: []*waitOutcome{{}}}, run: call, want: "waiting"},

		"items": {steps: history("pay"), want: "held step:pay", run: func(ctx context.Context) {
			testJob.StartCallEach(ctx, Items([]any{1}), nil)
		}},
		"detached child": {steps: history("pay"), want: "held step:pay", run: func(ctx context.Context) {
			testJob.StartCall(ctx, 1, &CallOptions{Detached: true})
		}},
		"reached by a goroutine": {steps: history("pay"), want: "mail, completed", run: func(ctx context.Context) {
			go steps("pay")(ctx)
			steps("mail")(ctx)
		}},
	})
}

func TestBrokenRuleHoldsTheJobBeforeItsEffect(t *testing.T) {
	inStep := func(key any, run func(context.Context)) func(context.Context) {
		return func(ctx context.Context) { within(ctx, key, run) }
	}
	submit := func(ctx context.Context) { _, _ = testJob.SubmitOnCompletion(ctx, nil, nil) }
	checkReplays(t, map[string]replayCase{
		"key twice":                     {run: steps("pay/a pay/a mail"), want: "pay [key a], held by a rule"},
		"name twice":                    {run: steps("pay pay"), want: "pay, held by a rule"},
		"inside a key":                  {run: inStep(1, steps("pay mail/a")), want: "held by a rule"},
		"step after a checkpoint":       {run: resuming(steps("pay/a mail")), want: "pay [key a], held by a rule"},
		"inner step after a checkpoint": {run: inStep(nil, resuming(steps("pay"))), want: "held by a rule"},
		"submission after a checkpoint": {run: resuming(submit), want: "held by a rule"},
		"wait after a checkpoint": {want: "held by a rule", run: resuming(func(ctx context.Context) {
			StartSleep(ctx, "", 0)
		})},
		"step after a cursor": {want: "held by a rule", run: inStep(nil, func(ctx context.Context) {
			_ = must(CurrentStep(ctx)).Cursor(new(int))
			steps("pay")(ctx)
		})},
		"cursor after a submission": {want: "submit, held by a rule", run: inStep(nil, func(ctx context.Context) {
			submit(ctx)
			_ = must(CurrentStep(ctx)).SaveCursor(1)
		})},
		"inner checkpoint after a submission": {want: "submit, held by a rule", run: inStep(nil, resuming(func(ctx context.Context) {
			submit(ctx)
			within(ctx, 1, func(ctx context.Context) { _ = Checkpoint(ctx, 1) })
		}))},
		"cursor after a failed step's submission": {want: "submit, held by a rule", run: inStep(nil, func(ctx context.Context) {
			_, _ = Step(ctx, "inner", func(ctx context.Context) (int, error) { submit(ctx); return 0, context.Canceled })
			_ = must(CurrentStep(ctx)).SaveCursor(1)
		})},
		"checkpoint after a submission": {want: "submit, held by a rule", run: inStep(nil, func(ctx context.Context) {
			submit(ctx)
			_ = Checkpoint(ctx, 1)
		})},
	})
}

func TestOneAcceptanceCoversOneChange(t *testing.T) {
	accepting := func(changes ...string) *storedWaits { return &storedWaits{Accepted: changes} }
	const old = "book pay ship mail"
	checkReplays(t, map[string]replayCase{
		"renamed":      {steps: history(old), waits: accepting("step:pay"), run: steps("book pay2 ship mail"), want: "pay2, completed"},
		"added":        {steps: history(old), waits: accepting("step:pay"), run: steps("book check pay ship mail"), want: "check, completed"},
		"items":        {steps: history("pay/a ship/a pay/b ship/b end"), waits: accepting("step:pay"), run: steps("pay2/a ship/a pay2/b ship/b end"), want: "pay2 [key a], pay2 [key b], completed"},
		"two in a row": {steps: history(old), waits: accepting("step:pay"), run: steps("book pay2 ship2 mail"), want: "pay2, held step:ship"},
		"two apart":    {steps: history(old), waits: accepting("step:book"), run: steps("book2 pay ship2 mail"), want: "book2, held step:ship"},
		"in a replay":  {steps: history(old + " pay2"), waits: accepting("step:pay"), run: steps("book pay2 ship2 mail"), want: "held step:ship"},
		"both":         {steps: history(old + " pay2"), waits: accepting("step:pay", "step:ship"), run: steps("book pay2 ship2 mail"), want: "ship2, completed"},
		"elsewhere":    {steps: history(old), waits: accepting("step:book"), run: steps("pay check ship mail"), want: "held step:ship"},
		"return":       {steps: history(old), waits: accepting("step:pay"), run: steps("book"), want: "held step:ship"},
		"wait": {steps: history(old), waits: accepting("step:pay"), want: "waiting", run: func(ctx context.Context) {
			steps("book")(ctx)
			_, _ = testJob.Call(ctx, nil, nil)
		}},
	})
}

func TestCheckpointOfAReplayIsReported(t *testing.T) {
	run := func(ctx context.Context) { _ = Checkpoint(ctx, 1); steps("pay/a")(ctx) }
	checkReplays(t, map[string]replayCase{
		"stored": {steps: history("pay/a"), waits: &storedWaits{ResumeAt: new(1)}, run: run, want: "checkpoint, completed"},
	})
}
