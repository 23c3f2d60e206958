package orrery

import (
	"context"
	"testing"
	"time"
)

func TestPatchedIsFalseOnlyForJobsThatHavePassedIt(t *testing.T) {
	run := func(ctx context.Context) {
		steps("book")(ctx)
		for _, name := range []string{"pay", "mail"} {
			if must(Patched(ctx, "v2")) {
				name += "2"
			}
			steps(name)(ctx)
		}
	}
	checkReplays(t, map[string]replayCase{
		"before":  {steps: history("book"), run: run, want: "patched [key v2], pay2, mail2, completed"},
		"passed":  {steps: history("book pay"), run: run, want: "mail, completed"},
		"stored":  {steps: history("book patched/v2 pay2"), run: run, want: "mail2, completed"},
		"resumed": {run: resuming(func(ctx context.Context) { must(Patched(ctx, "v2")) }), want: "held by a rule"},
		"removed": {steps: history("book patched/v2 pay2"), run: steps("book pay2"), want: "completed"},
	})
}

// guarded uses the steps before, and then those of the new or the old code.
func guarded(before, ifNew, ifOld string) func(context.Context) {
	return func(ctx context.Context) {
		steps(before)(ctx)
		if must(Patched(ctx, "v2")) {
			steps(ifNew)(ctx)
		} else {
			steps(ifOld)(ctx)
		}
	}
}

func TestPatchedIsFalseForAJobInsideTheNextStep(t *testing.T) {
	run := guarded("book", "clear import", "import")
	cursor := func(name string) *storedWaits { return &storedWaits{Cursors: []storedCursor{{name, 1, "3"}}} }
	inner := storedStep{Name: "debit", Turn: 1, Result: "1", Nested: true}
	outer := storedStep{Name: "book", Turn: 1, Result: "1", Inner: []stepKey{{"debit", 1}}}
	const isOld, isNew = "import, completed", "patched [key v2], clear, import, completed"
	checkReplays(t, map[string]replayCase{
		"cursor":               {steps: history("book"), waits: cursor("import"), run: run, want: "import, cursor, completed"},
		"earlier cursor":       {steps: []storedStep{outer}, waits: cursor("debit"), run: run, want: isNew},
		"inner step":           {steps: append(history("book"), inner), run: run, want: isOld},
		"earlier inner step":   {steps: []storedStep{inner, outer}, run: run, want: isNew},
		"after a retried step": {steps: []storedStep{inner}, run: run, want: "book, " + isOld},
		"skipped inner step": {steps: []storedStep{inner}, want: "outer, " + isNew, run: func(ctx context.Context) {
			within(ctx, nil, func(ctx context.Context) { _ = must(CurrentStep(ctx)).Cursor(new(int)) })
			guarded("", "clear import", "import")(ctx)
		}},
		"checkpoint":         {steps: history("book"), checkpoint: "3", note: `{"position":1}`, run: run, want: isOld},
		"only a checkpoint":  {checkpoint: "3", run: guarded("", "clear", "import"), want: isOld},
		"earlier checkpoint": {steps: history("book"), checkpoint: "3", run: run, want: isNew},
		"other order":        {steps: history("pay/a pay/b"), run: guarded("pay/b", "mail/b pay/a", "pay/a"), want: "patched [key v2], mail [key b], completed"},
		"item ahead":         {steps: history("pay/a pay/b"), run: guarded("pay/a", "mail/a pay/b", "pay/b"), want: "completed"},
	})
}

func TestCheckpointSaysWhereItIs(t *testing.T) {
	node := newFakeNode(t)
	node.attempts <- &assignment{Token: "t", Name: "test", Payload: "null", Steps: history("book")}
	node.start(WorkerOptions{Handlers: []Handler{testJob.Handle(func(ctx context.Context, _ any) (any, error) {
		steps("book")(ctx)
		return nil, Checkpoint(ctx, 1)
	})}})
	equal(t, node.expect("checkpoint").Note, `{"position":1}`)
}

func TestNewWorkOfOldCodeVoidsAMarker(t *testing.T) {
	voided := func(uses string) []storedStep {
		stored := history("patched/v2 patched/v2 " + uses)
		stored[1].Result = "false"
		return stored
	}
	run := guarded("", "pay2", "pay")
	checkReplays(t, map[string]replayCase{
		"step":            {steps: history("patched/v2"), run: steps("pay"), want: "void patched [key v2], pay, completed"},
		"gone on":         {steps: history("patched/v2 pay2"), run: steps("pay2 mail"), want: "mail, completed"},
		"deployed again":  {steps: voided("pay"), run: run, want: "completed"},
		"old step failed": {steps: voided("pay!!"), run: run, want: "pay, completed"},
		"nothing since":   {steps: voided(""), run: run, want: "patched [key v2], pay2, completed"},
		"asked later":     {steps: history("patched/v2"), run: guarded("book", "pay2", "pay"), want: "void patched [key v2], book, patched [key v2], pay2, completed"},
		"wait": {steps: history("patched/v2"), want: "void patched [key v2], wait, waiting", run: func(ctx context.Context) {
			_ = Sleep(ctx, "", time.Hour)
		}},
	})
}

func TestReplacingAStepThatHasOnlyFailedIsLogged(t *testing.T) {
	pay := []stepUse{{"pay", 1}}
	checkReplays(t, map[string]replayCase{
		"guarded":      {begun: pay, run: guarded("", "pay2", "pay"), want: "patched [key v2], log, pay2, completed"},
		"stored error": {steps: history("pay!!"), run: guarded("", "pay2", "pay"), want: "patched [key v2], log, pay2, completed"},
		"before":       {begun: pay, run: guarded("pay", "mail", ""), want: "pay, patched [key v2], mail, completed"},
		"unguarded":    {begun: pay, run: steps("pay2"), want: "pay2, log, completed"},
		"unchanged":    {begun: pay, run: steps("pay"), want: "pay, completed"},
		"item":         {begun: []stepUse{{"pay [key a]", 1}}, run: steps("pay/b"), want: "pay [key b], completed"},
	})
}
