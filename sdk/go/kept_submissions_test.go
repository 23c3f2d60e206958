package orrery

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"testing"
)

// These tests replay what a handler of 0.10.0 that wasn't strict has stored.

// keptBatch is the step in which such a handler stored its calls at a checkpoint.
func keptBatch(number int, calls ...*call) storedStep {
	return storedStep{Name: keyed(batchMarker, strconv.Itoa(number)), Turn: 1, Result: "true", Submitted: calls}
}

func keptCall(number int, payload string) *call {
	return &call{Request: `{"name":"test"}`, Payload: strconv.Quote(payload), Number: number, Restored: true}
}

func submitting(payloads string) func(context.Context) {
	return func(ctx context.Context) {
		for payload := range strings.FieldsSeq(payloads) {
			_, _ = testJob.SubmitOnCompletion(ctx, payload, nil)
		}
	}
}

// jobsAtEnd returns the payloads of the jobs that a node makes of the attempt's end: one for each place.
func jobsAtEnd(node *fakeNode) string {
	end := node.expectAfterOthers("completed")
	var payloads []string
	places := map[string]bool{}
	for _, one := range end.Submitted {
		c := must(decode[call](must(encode(one))))
		if place := fmt.Sprint(c.Step, c.Number); !places[place] {
			places[place] = true
			payloads = append(payloads, strings.Trim(c.Payload, `"`))
		}
	}
	return strings.Join(payloads, " ")
}

func TestKeptSubmissionsAreNeitherLostNorRepeated(t *testing.T) {
	inKeyedStep := func(run func(context.Context)) func(context.Context) {
		return resuming(func(ctx context.Context) { within(ctx, 2, run) })
	}
	inStep := func(number int, payload string) *call {
		c := keptCall(0, payload)
		c.Step = []any{"outer", 1, number}
		return c
	}
	withKey := keptCall(1, "a")
	withKey.Request = `{"key":"k","name":"test"}`
	twoPages := []storedStep{keptBatch(1, keptCall(1, "a")), keptBatch(2, keptCall(2, "b"))}
	ticks := []storedStep{keptBatch(1, keptCall(1, "tick")), keptBatch(2, keptCall(2, "tick"))}
	for name, c := range map[string]struct {
		steps    []storedStep
		accepted []string
		run      func(context.Context)
		want     string
	}{
		"moved into steps":        {steps: twoPages, run: inKeyedStep(submitting("c")), want: "a b c"},
		"checkpoint is ignored":   {steps: twoPages, run: submitting("a b c"), want: "a b c"},
		"equal calls":             {steps: ticks, run: submitting("tick tick tick"), want: "tick tick tick"},
		"accepted as another job": {steps: ticks, accepted: []string{"submitted:test"}, run: inKeyedStep(submitting("tick")), want: "tick tick tick"},
		"batch without its checkpoint": {
			steps: append(twoPages, keptBatch(3, keptCall(3, "c"))), run: inKeyedStep(submitting("c")), want: "a b c",
		},
		"same key": {steps: []storedStep{keptBatch(1, withKey)}, want: "a", run: inKeyedStep(func(ctx context.Context) {
			_, _ = testJob.SubmitOnCompletion(ctx, "other", &SubmitOptions{Key: "k"})
		})},
		"step that resumes": {steps: []storedStep{keptBatch(1, inStep(1, "a"))}, want: "a b", run: func(ctx context.Context) {
			within(ctx, nil, resuming(submitting("b")))
		}},
		"step that ignores the checkpoint": {steps: []storedStep{keptBatch(1, inStep(1, "a"))}, want: "a b", run: func(ctx context.Context) {
			within(ctx, nil, submitting("a b"))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			node := newFakeNode(t)
			left := assignment{Steps: c.steps, Checkpoint: "2", CheckpointNote: `{"submitted":[1,2]}`, Waits: &storedWaits{Accepted: c.accepted}}
			node.run(left, func(ctx context.Context) (any, error) { c.run(ctx); return nil, nil })
			equal(t, jobsAtEnd(node), c.want)
		})
	}
}

func TestCallThatMayRepeatAKeptOneHoldsTheJob(t *testing.T) {
	for name, run := range map[string]func(context.Context){
		"after resuming":  resuming(func(ctx context.Context) { within(ctx, 1, submitting("tick")) }),
		"another place":   func(ctx context.Context) { within(ctx, 1, submitting("tick")) },
		"another payload": submitting("tock"),
	} {
		t.Run(name, func(t *testing.T) {
			node := newFakeNode(t)
			left := assignment{Steps: []storedStep{keptBatch(1, keptCall(1, "tick"))}, Checkpoint: "1", CheckpointNote: `{"submitted":[1]}`}
			node.run(left, func(ctx context.Context) (any, error) { run(ctx); return nil, nil })
			held := node.expectAfterOthers("failed").Error
			equal(t, held.Details["change"], "submitted:test")
			contains(t, held.Message, "docs/upgrades.md#workflows-that-were-not-strict")
		})
	}
}

func TestLaterCheckpointsGoOnNamingTheKeptSubmissions(t *testing.T) {
	node := newFakeNode(t)
	left := assignment{Steps: []storedStep{keptBatch(1, keptCall(1, "a"))}, Checkpoint: "1", CheckpointNote: `{"hasWork":true,"submitted":[1]}`}
	node.run(left, func(ctx context.Context) (any, error) { return nil, Checkpoint(ctx, 2) })
	equal(t, node.expect("checkpoint").Note, `{"position":1,"submitted":[1]}`)
}
