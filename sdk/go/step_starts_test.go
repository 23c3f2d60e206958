package orrery

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// kindsOf returns the kinds of a request's reports.
func kindsOf(work sentWork) string {
	var kinds []string
	for _, r := range work.Reports {
		kinds = append(kinds, r.Kind)
	}
	return strings.Join(kinds, " ")
}

// withoutHeartbeats lets only the requests with reports through, and returns them.
func (n *fakeNode) withoutHeartbeats() <-chan sentWork {
	requests := make(chan sentWork, 1000)
	n.intercept = func(work sentWork) int {
		if work.Heartbeat != nil {
			return http.StatusServiceUnavailable
		}
		if len(work.Reports) > 0 {
			requests <- work
		}
		return 0
	}
	return requests
}

func TestStepsThatSucceedOneAfterAnotherSendNoList(t *testing.T) {
	node := newFakeNode(t)
	requests := node.withoutHeartbeats()
	node.run(assignment{}, func(ctx context.Context) (any, error) {
		steps("a b")(ctx)
		return Step(ctx, "c", func(context.Context) (int, error) { time.Sleep(20 * time.Millisecond); return 1, nil })
	})
	var sent []sentWork
	for _, want := range []string{"step", "step", "step", "completed"} {
		sent = append(sent, receive(t, requests))
		equal(t, kindsOf(sent[len(sent)-1]), want)
	}
	equal(t, *sent[2].Reports[0].RunMs >= 20, true)
	equal(t, sent[2].Reports[0].AgoMs, nil)
}

func TestRunningStepGoesWithAHeartbeatUntilOneGetsThrough(t *testing.T) {
	node := newFakeNode(t)
	var carried, beatsSince atomic.Int32
	node.intercept = func(work sentWork) int {
		switch {
		case kindsOf(work) == "begun" && work.Heartbeat == nil:
			t.Error("the list had a request of its own")
		case kindsOf(work) == "begun" && carried.Add(1) == 1:
			return http.StatusBadGateway
		case work.Heartbeat != nil && carried.Load() > 1:
			beatsSince.Add(1)
		}
		return 0
	}
	node.run(assignment{}, func(ctx context.Context) (any, error) {
		return Step(ctx, "slow", func(context.Context) (int, error) {
			for beatsSince.Load() < 3 {
				receive(t, node.beats)
			}
			return 1, nil
		})
	})
	step := node.expect("begun").Steps[0]
	equal(t, jsonOf([]any{step.Name, step.Turn, step.Try, step.AgoMs, step.Error}), `["slow",1,1,null,null]`)
	equal(t, receive(t, node.reports).Kind, "step")
	node.expect("completed")
}

func TestFailedStepIsListedInTheRequestOfTheEnd(t *testing.T) {
	for name, fail := range map[string]func() error{
		"Busy":  func() error { return Named("Busy", errors.New(strings.Repeat("🔑", 101))) },
		"Panic": func() error { panic("broken") },
	} {
		t.Run(name, func(t *testing.T) {
			node := newFakeNode(t)
			requests := node.withoutHeartbeats()
			node.run(assignment{}, func(ctx context.Context) (any, error) {
				return Step(ctx, "pay", func(context.Context) (int, error) { return 0, fail() })
			})
			work := receive(t, requests)
			equal(t, kindsOf(work), "begun failed")
			step := work.Reports[0].Steps[0]
			equal(t, step.Error.Name, name)
			equal(t, step.AgoMs != nil && chars(step.Error.Message) <= 200, true)
		})
	}
}

func TestErrorThatIsStoredLaterSaysWhenItCame(t *testing.T) {
	node := newFakeNode(t)
	node.withoutHeartbeats()
	node.run(assignment{}, func(ctx context.Context) (any, error) {
		_, _ = Step(ctx, "pay", func(context.Context) (int, error) { return 0, io.EOF })
		time.Sleep(20 * time.Millisecond)
		return Step(ctx, "invoice", returning(1))
	})
	equal(t, *node.expect("step").AgoMs >= 20, true)
	node.expect("step")
	node.expect("completed")
}

func TestLongListKeepsWhatIsRunning(t *testing.T) {
	node := newFakeNode(t)
	node.withoutHeartbeats()
	mayEnd := make(chan struct{})
	defer close(mayEnd)
	node.run(assignment{}, func(ctx context.Context) (any, error) {
		return Step(ctx, "outer", func(ctx context.Context) (int, error) {
			for i := range 120 {
				_, _ = Step(ctx, fmt.Sprint(i), func(context.Context) (int, error) { return 0, io.EOF })
			}
			Progress(ctx, 1)
			<-mayEnd
			return 1, nil
		})
	})
	list := node.expect("begun").Steps
	equal(t, fmt.Sprintln(len(list), list[0].Name, list[1].Name, list[99].Name), "100 outer 21 119\n")
}

func TestStatusIsNotSetBackByAReplay(t *testing.T) {
	run := func(ctx context.Context) {
		for _, name := range []string{"book", "pay", "mail"} {
			Status(ctx, name)
			steps(name)(ctx)
		}
	}
	checkReplays(t, map[string]replayCase{
		"first": {run: run, want: "status, book, status, pay, status, mail, completed"},
		"retry": {steps: history("book pay"), run: run, want: "status, mail, completed"},
		"again": {steps: history("book pay!!"), run: run, want: "status, pay, status, mail, completed"},
	})
}

func TestStatusThatCannotBeSentIsLogged(t *testing.T) {
	for message, value := range map[string]any{"the status is ignored: it has 1025 characters": strings.Repeat("x", 1023), "can't be stored as JSON": func() {}} {
		t.Run(message, func(t *testing.T) {
			node := newFakeNode(t)
			node.run(assignment{}, func(ctx context.Context) (any, error) { Status(ctx, value); return nil, nil })
			contains(t, node.expect("log").Lines[0], message)
			node.expect("completed")
		})
	}
}

func TestStepKeepsItsIdempotencyKeyAcrossARerun(t *testing.T) {
	node := newFakeNode(t)
	var mu sync.Mutex
	var got []string
	kept := []keptKey{{stepUse{"pay", 1}, "before"}}
	node.run(assignment{IdempotencyKey: "after", StepKeys: kept}, func(ctx context.Context) (any, error) {
		for _, name := range []string{"pay", "ship"} {
			must(Step(ctx, name, func(ctx context.Context) (int, error) {
				mu.Lock()
				defer mu.Unlock()
				got = append(got, must(CurrentStep(ctx)).IdempotencyKey)
				return 1, nil
			}))
		}
		return nil, nil
	})
	node.expect("step")
	node.expect("step")
	hash := func(text string) string { sum := sha256.Sum256([]byte(text)); return hex.EncodeToString(sum[:16]) }
	mu.Lock()
	defer mu.Unlock()
	equal(t, slices.Equal(got, []string{hash("before\n1\npay"), hash("after\n1\nship")}), true)
}
