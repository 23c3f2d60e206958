package orrery

import (
	"context"
	"errors"
	"io"
	"testing"
	"time"
)

func returning(value int) func(context.Context) (int, error) {
	return func(context.Context) (int, error) { return value, nil }
}

func TestStoredStepsAreNotRunAgain(t *testing.T) {
	node := newFakeNode(t)
	stored := []storedStep{
		{Name: "send", Turn: 1, Result: "1"},
		{Name: "outer", Turn: 1, Result: "2", Inner: []stepKey{{"send", 1}}},
		{Name: "send", Turn: 2, Result: "3"},
	}
	node.run(assignment{Steps: stored, Waits: &storedWaits{Accepted: []string{"repeated:send"}}}, func(ctx context.Context) (any, error) {
		return []int{
			must(Step(ctx, "outer", returning(-1))),
			must(Step(ctx, "send", returning(-1))),
			must(Step(ctx, "send", returning(4))),
		}, nil
	})
	equal(t, node.expect("step").Turn, 3)
	equal(t, node.expect("completed").Result, "[2,3,4]")
}

func TestFailedUseOfANameNeverGetsTheResultOfTheNext(t *testing.T) {
	second := []storedStep{{Name: "pay", Turn: 2, Result: "7", Nested: true}}
	run := func(ctx context.Context) { within(ctx, nil, steps("pay")) }
	checkReplays(t, map[string]replayCase{
		"held":     {steps: second, run: run, want: "held by a rule"},
		"accepted": {steps: second, waits: &storedWaits{Accepted: []string{"repeated:pay"}}, run: run, want: "held by a rule"},
	})
}

func TestTwoStepsOfOneNameAtOnceHoldTheJobEvenIfIgnored(t *testing.T) {
	node := newFakeNode(t)
	node.run(assignment{}, func(ctx context.Context) (any, error) {
		return Step(ctx, "a", func(ctx context.Context) (int, error) {
			_, _ = Step(ctx, "a", returning(1))
			return 2, nil
		})
	})
	end := node.expect("failed")
	equal(t, end.Error.Name, "ReplayMismatchError")
	equal(t, *end.Retryable, false)
}

func TestSubmissionsOfAFailedStepBelongToTheStepAroundIt(t *testing.T) {
	node := newFakeNode(t)
	node.run(assignment{}, func(ctx context.Context) (any, error) {
		return Step(ctx, "outer", func(ctx context.Context) (bool, error) {
			_, err := Step(ctx, "inner", func(ctx context.Context) (int, error) {
				must(testJob.SubmitOnCompletion(ctx, 5, nil))
				return 0, io.EOF
			})
			return errors.Is(err, io.EOF), nil
		})
	})
	const calls = `[{"payload":"5","request":"{\"name\":\"test\"}","step":["inner",1,1]}]`
	node.expect("submit")
	step := node.expect("step")
	equal(t, jsonOf(step.Submitted), calls)
	equal(t, jsonOf(step.Inner), `[["inner",1]]`)
	equal(t, jsonOf(node.expect("completed").Submitted), calls)
}

func TestRefusedSubmissionFailsTheAttemptEvenIfIgnored(t *testing.T) {
	node := newFakeNode(t)
	node.judge = func(report reportBody) verdict {
		if report.Kind == "submit" {
			return verdict{Verdict: verdictRefused, Message: "the quota is full", Retryable: true}
		}
		return verdict{Verdict: verdictOK}
	}
	node.run(assignment{}, func(ctx context.Context) (any, error) {
		_, _ = testJob.SubmitOnCompletion(ctx, nil, nil)
		return "done", nil
	})
	node.expect("submit")
	end := node.expect("failed")
	equal(t, jsonOf(end.Error), `{"name":"SubmissionRefused","message":"the quota is full"}`)
	equal(t, end.Retryable, nil)
}

func TestStepOutsideAHandlerIsAnError(t *testing.T) {
	_, err := Step(t.Context(), "a", returning(1))
	contains(t, err.Error(), "needs the context of a handler")
}

func TestDelayBeforeTheNextTry(t *testing.T) {
	const none = -1
	for name, c := range map[string]struct {
		retry    Retry
		err      error
		failures int
		chance   float64
		wantMs   int64
	}{
		"default":        {Retry{}, io.EOF, 2, 0, 1600},
		"spent":          {Retry{}, io.EOF, 3, 0, none},
		"near the limit": {Retry{Attempts: 100, Factor: 100, Max: time.Minute}, io.EOF, 99, 0.5, 54_000},
		"fixed":          {Retry{Backoff: "fixed", Base: 2 * time.Hour, Jitter: new(0.0)}, io.EOF, 2, 0, 7_200_000},
		"asked for":      {Retry{}, RetryAfter(io.EOF, 30*24*time.Hour), 1, 0, 7 * 86_400_000},
		"listed":         {Retry{On: []string{"Busy"}}, Named("Busy", io.EOF), 1, 0.5, 1000},
		"not listed":     {Retry{On: []string{"Busy"}}, io.EOF, 1, 0, none},
		"excluded":       {Retry{NotOn: []string{"Busy"}}, Named("Busy", io.EOF), 1, 0, none},
		"postponed":      {Retry{}, Postpone(0), 1, 0, none},
	} {
		gotMs, follows := c.retry.delayAfter(endOf(c.err), c.failures, c.chance)
		if !follows {
			gotMs = none
		}
		if gotMs != c.wantMs {
			t.Errorf("%s: got %d ms, want %d", name, gotMs, c.wantMs)
		}
	}
}

func TestOnlyJobsInheritRetryRules(t *testing.T) {
	retry := &Retry{Inherit: true}
	if retry.fields()["inherit"] != true || retry.check() == nil {
		t.Errorf("a job sends %v, and a step gets the error %v", retry.fields(), retry.check())
	}
}

func TestOnlyAnInnerStepIsReportedAsNested(t *testing.T) {
	node := newFakeNode(t)
	node.run(assignment{}, func(ctx context.Context) (any, error) {
		within(ctx, nil, steps("inner"))
		return nil, nil
	})
	equal(t, node.expectAfterOthers("step").Nested, true)
	equal(t, node.expectAfterOthers("step").Nested, false)
}

func TestOnlyJobsAreHeld(t *testing.T) {
	retry := &Retry{Exhausted: ExhaustedHold}
	if retry.fields()["exhausted"] != "hold" || retry.check() == nil {
		t.Errorf("a job sends %v, and a step gets the error %v", retry.fields(), retry.check())
	}
}
