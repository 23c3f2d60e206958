package orrery

import (
	"context"
	"fmt"
	"testing"
	"time"
)

type uuid [16]byte

func (u uuid) String() string { return fmt.Sprintf("%x-%x", u[:1], u[1:2]) }

func TestKeyIsTextDigitsOrAUUID(t *testing.T) {
	for key, want := range map[any]string{StateFailed: "failed", 0: "0", uint64(1 << 63): "9223372036854775808", time.March: "3", uuid{1, 2}: "01-02"} {
		equal(t, must(keyText(key)), want)
	}
}

func TestRepeatedNameIsHeldUntilItIsAccepted(t *testing.T) {
	sent := []storedStep{{Name: "send", Turn: 1, Result: "1"}, {Name: "send", Turn: 2, Result: "1"}}
	accepted := &storedWaits{Accepted: []string{"repeated:send"}}
	checkReplays(t, map[string]replayCase{
		"held":                   {steps: sent, run: steps("send send send"), want: "held repeated:send"},
		"begun under the rules":  {steps: sent[:1], run: steps("send send"), want: "held by a rule"},
		"begun by an old worker": {steps: sent[:1], waits: &storedWaits{IsLoose: true}, run: steps("send send"), want: "held repeated:send"},
		"accepted":               {steps: sent, waits: accepted, run: steps("send send send"), want: "send, completed"},
		"accepted, but left out": {steps: sent, waits: accepted, run: steps("send mail"), want: "held step:send"},
		"other name":             {steps: sent, waits: accepted, run: steps("send send mail mail"), want: "mail, held repeated:mail"},
		"after a checkpoint":     {steps: sent, waits: accepted, checkpoint: "2", run: resuming(steps("send")), want: "held by a rule"},
		"second use after a checkpoint": {steps: sent, checkpoint: "2", want: "held by a rule", run: func(ctx context.Context) {
			steps("send")(ctx)
			resuming(steps("send"))(ctx)
		}},
		"checkpoint is ignored": {steps: sent, waits: accepted, checkpoint: "2", want: "checkpoint, send, completed", run: func(ctx context.Context) {
			steps("send send")(ctx)
			_ = Checkpoint(ctx, 2)
			steps("send")(ctx)
		}},
		"while the first use runs": {waits: &storedWaits{Accepted: []string{"repeated:outer"}}, want: "held by a rule", run: func(ctx context.Context) {
			within(ctx, nil, func(ctx context.Context) { within(ctx, nil, steps("")) })
		}},
	})
}

func TestHoldOfAStoredWorkflowSaysHowToFinishIt(t *testing.T) {
	for want, run := range map[string]func(context.Context){
		"accept the change":     steps("send send"),
		"now has one":           steps("send/a"),
		"ignore its checkpoint": resuming(steps("send")),
		"worker of 0.10.0":      resuming(submitting("a")),
	} {
		t.Run(want, func(t *testing.T) {
			node := newFakeNode(t)
			node.run(assignment{Steps: history("send"), Waits: &storedWaits{IsLoose: true}, Checkpoint: "1"}, func(ctx context.Context) (any, error) { run(ctx); return nil, nil })
			message := node.expectAfterOthers("failed").Error.Message
			contains(t, message, want)
			contains(t, message, "docs/upgrades.md#workflows-that-were-not-strict")
		})
	}
}
