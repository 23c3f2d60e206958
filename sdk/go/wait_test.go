package orrery

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"
)

func TestSuspensionRunsDefersAndEndsTheGoroutineUnrecovered(t *testing.T) {
	node := newFakeNode(t)
	seen := make(chan string, 2)
	node.run(assignment{}, func(ctx context.Context) (any, error) {
		defer func() {
			Logf(ctx, "not reported")
			_, err := Step(context.WithoutCancel(ctx), "undo", returning(1))
			seen <- fmt.Sprint(recover(), context.Cause(ctx) == ErrSuspended, err == ErrSuspended)
		}()
		_ = Sleep(ctx, "", time.Hour)
		seen <- "went on"
		return nil, nil
	})
	end := node.expect("waiting")
	equal(t, jsonOf(end.Begin), `[{"after":"","kind":"sleep","name":"sleep","turn":1,"delayMs":3600000}]`)
	equal(t, receive(t, seen), "<nil> true true")
}

func TestWaitInAnotherGoroutineIsRefused(t *testing.T) {
	node := newFakeNode(t)
	node.run(assignment{}, func(ctx context.Context) (any, error) {
		done := make(chan error)
		go func() { done <- Sleep(ctx, "", time.Hour) }()
		<-done
		return "ignored", nil
	})
	contains(t, node.expect("failed").Error.Message, "only the handler's own goroutine can wait")
}

func TestWaitInAStepIsRefusedWithTheOuterContextToo(t *testing.T) {
	node := newFakeNode(t)
	var deep func(context.Context, int) error
	deep = func(ctx context.Context, depth int) error {
		if depth == 0 {
			return Sleep(ctx, "", time.Hour)
		}
		return deep(ctx, depth-1)
	}
	node.run(assignment{}, func(ctx context.Context) (any, error) {
		return Step(ctx, "a", func(context.Context) (int, error) { return 0, deep(ctx, 300) })
	})
	contains(t, node.expect("failed").Error.Message, "a step can't wait")
}

func TestJobIsSuspendedOnlyAfterAStepInAnotherGoroutine(t *testing.T) {
	node := newFakeNode(t)
	node.judge = func(reportBody) verdict { return verdict{Verdict: verdictOK, Begun: true, AskInMs: 60_000} }
	begun, mayEnd := make(chan struct{}), make(chan struct{})
	node.run(assignment{}, func(ctx context.Context) (any, error) {
		go Step(ctx, "slow", func(context.Context) (int, error) {
			close(begun)
			<-mayEnd
			return 1, nil
		})
		<-begun
		return WaitFor[int](ctx, "go", nil)
	})
	equal(t, len(node.expect("wait").Begin), 1)
	close(mayEnd)
	equal(t, *node.expect("step").Position, 0)
	end := node.expect("waiting")
	equal(t, jsonOf([]any{end.Begin, end.Awaited}), `[[],["signal:1:go"]]`)
}

func TestReplayedErrorOfAStepKeepsItsNameAndSentinel(t *testing.T) {
	node := newFakeNode(t)
	report := reportOf(Named("Short", fmt.Errorf("reading: %w", io.EOF)), new(errorReportsMax))
	node.run(assignment{Steps: []storedStep{{Name: "read", Turn: 1, Result: "null", Error: report}}}, func(ctx context.Context) (any, error) {
		_, err := Step(ctx, "read", returning(1))
		return []any{ErrorName(err), err.Error(), errors.Is(err, io.EOF), errors.Is(err, io.ErrClosedPipe)}, nil
	})
	contains(t, node.expect("log").Lines[0], "they have the same text")
	equal(t, node.expect("completed").Result, `["Short","reading: EOF",true,false]`)
}

func TestErrorAmongTheItemsFailsTheAttemptWithoutAFanOut(t *testing.T) {
	node := newFakeNode(t)
	node.run(assignment{}, func(ctx context.Context) (any, error) {
		_, _ = testJob.CallEach(ctx, func(yield func(any, error) bool) { _ = yield(1, nil) && yield(nil, io.ErrUnexpectedEOF) }, nil)
		return nil, Sleep(ctx, "", time.Hour)
	})
	end := node.expect("failed")
	equal(t, end.Error.Message, "unexpected EOF")
	equal(t, end.Retryable, nil)
}

func TestChildPayloadThatIsTooLargeIsRefused(t *testing.T) {
	node := newFakeNode(t)
	node.run(assignment{}, func(ctx context.Context) (any, error) {
		return testJob.Call(ctx, strings.Repeat("x", 2_100_000), nil)
	})
	contains(t, node.expect("failed").Error.Message, "(limits.valueKiB), but has 2100002")
}

func TestLargeItemsAreSentInSeveralPages(t *testing.T) {
	node := newFakeNode(t)
	item := strings.Repeat("🔑", 70_000)
	node.run(assignment{}, func(ctx context.Context) (any, error) {
		return testJob.CallEach(ctx, Items([]any{item, item, item}), nil)
	})
	equal(t, len(node.expect("items").Payloads), 2)
	equal(t, *node.expect("items").Page, 1)
	equal(t, *node.expect("waiting").Begin[0].Total, 3)
}

func TestEachCallOfOneNameGetsTheResultOfItsPayload(t *testing.T) {
	for name, c := range map[string]struct {
		options          *CallOptions
		hasPayloadChecks []bool
		payloads         []int
		want             string
		warns            bool
	}{
		"named":          {&CallOptions{Name: "test"}, []bool{true, true, true}, []int{3, 1, 2}, "[30,10,20]", false},
		"unnamed":        {nil, []bool{false, false, false}, []int{3, 1, 2}, "[30,10,20]", false},
		"other payload":  {&CallOptions{Name: "test"}, []bool{true, true}, []int{2, 7}, "[20,10]", true},
		"only call":      {&CallOptions{Name: "test"}, []bool{true}, []int{7}, "[10]", false},
		"older node too": {&CallOptions{Name: "test"}, []bool{false, true}, []int{2, 2}, "[10,20]", false},
	} {
		t.Run(name, func(t *testing.T) {
			node, stored := newFakeNode(t), &storedWaits{}
			for i, has := range c.hasPayloadChecks {
				outcome := &waitOutcome{ID: fmt.Sprintf("call:%d:test", i+1), Check: checkOf("test"), Result: fmt.Sprint(10 * (i + 1)), Position: i}
				if c.options == nil {
					outcome.Check = checkOf(fmt.Sprint(i + 1))
				} else if has {
					outcome.PayloadCheck = checkOf(fmt.Sprint(i + 1))
				}
				stored.Ended = append(stored.Ended, outcome)
			}
			node.run(assignment{Waits: stored}, func(ctx context.Context) (any, error) {
				var results []any
				for _, payload := range c.payloads {
					results = append(results, must(testJob.Call(ctx, payload, c.options)))
				}
				return results, nil
			})
			if c.warns {
				contains(t, node.expect("log").Lines[0], `ReplayWarning: the call "test" got the result of a call with another payload`)
			}
			equal(t, node.expect("completed").Result, c.want)
		})
	}
}

func TestSignalThatALoserHasTakenIsLogged(t *testing.T) {
	node := newFakeNode(t)
	ended := []*waitOutcome{{ID: "sleep:1:sleep"}, {ID: "signal:1:approval", Check: "approval", Result: "true", Position: 1}}
	node.run(assignment{Waits: &storedWaits{Ended: ended}}, func(ctx context.Context) (any, error) {
		for {
			must(First(ctx, StartWaitFor[bool](ctx, "approval", nil), StartSleep(ctx, "", time.Hour)))
		}
	})
	contains(t, node.expect("log").Lines[0], `the signal "approval" went to an earlier StartWaitFor`)
	node.expect("waiting")
}

func TestSubmissionBeforeAWaitIsLoggedOnce(t *testing.T) {
	waiting := func(ctx context.Context) {
		must(testJob.SubmitOnCompletion(ctx, nil, nil))
		for {
			_, _ = WaitFor[bool](ctx, "approval", nil)
		}
	}
	sleeping := func(ctx context.Context) {
		must(testJob.SubmitOnCompletion(ctx, nil, nil))
		_ = Sleep(ctx, "", time.Hour)
	}
	approved := []*waitOutcome{{ID: "signal:1:approval", Check: "approval", Result: "true"}}
	checkReplays(t, map[string]replayCase{
		"first":  {run: waiting, want: "submit, log, waiting"},
		"replay": {waits: &storedWaits{Ended: approved, ResumeAt: new(0)}, run: waiting, want: "submit, waiting"},
		"sleep":  {run: sleeping, want: "submit, waiting"},
	})
}

// afterOneSleep has the waits of a job that was suspended in a sleep, which has ended.
func afterOneSleep(position int) *storedWaits {
	return &storedWaits{Ended: []*waitOutcome{{ID: "sleep:1:sleep", Position: position}}, ResumeAt: &position, EmptyBelow: &position}
}

func TestFanOutThatAnOldLibraryDidNotStoreWasEmpty(t *testing.T) {
	node := newFakeNode(t)
	node.run(assignment{Waits: afterOneSleep(0)}, func(ctx context.Context) (any, error) {
		equal(t, must(testJob.CallEach(ctx, Items([]any{1}), nil)).Total, 0)
		_ = Sleep(ctx, "", time.Hour)
		return testJob.CallEach(ctx, Items([]any{1}), nil)
	})
	contains(t, node.expect("log").Lines[0], "counts as having no items")
	equal(t, node.expect("items").Turn, 2)
}

func TestNoConcurrencyKeyReachesAChildAndItsUndo(t *testing.T) {
	node := newFakeNode(t)
	node.run(assignment{}, func(ctx context.Context) (any, error) {
		without := SubmitOptions{NoConcurrencyKey: true}
		return testJob.Call(ctx, nil, &CallOptions{Job: without, Undo: testJob.Undo(&without)})
	})
	call := node.expect("waiting").Begin[0]
	equal(t, call.Request, `{"concurrencyKey":null,"name":"test"}`)
	equal(t, call.Undo, call.Request)
}
