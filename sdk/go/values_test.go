package orrery

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"
)

type metadata struct{ values map[string]int }

// output is like those of the AWS SDK.
type output struct {
	ID       string
	Metadata metadata
}

func TestAReturnedValueIsStoredAndItsLossIsLogged(t *testing.T) {
	node := newFakeNode(t)
	sent := output{"m1", metadata{map[string]int{}}}
	send := func(context.Context) (output, error) { return sent, nil }
	node.run(assignment{Revision: revision}, func(ctx context.Context) (any, error) {
		equal(t, must(Step(ctx, "send", send)).ID, "m1")
		must(Step(ctx, "send", send))
		contains(t, fmt.Sprint(Checkpoint(ctx, sent)), "Metadata would arrive as {}")
		sent.ID = "Grüße"[:3]
		return sent, nil
	})
	contains(t, node.expect("log").Lines[0], `step "send" is stored without some of its data: Metadata would arrive as {}`)
	equal(t, node.expect("step").Result, `{"ID":"m1","Metadata":{}}`)
	node.expect("step")
	equal(t, node.expect("log").Lines[0], "the result is stored without some of its data: ID "+notUTF8)
	node.expect("completed")
}

func TestAReplayRefusesOnlyTheCallsThatAreNew(t *testing.T) {
	node := newFakeNode(t)
	payload := output{"m1", metadata{map[string]int{}}}
	called := &waitOutcome{ID: "call:1:" + testJob.Name, Check: checkOf(`{"ID":"m1","Metadata":{}}`), Result: "1"}
	node.run(assignment{Revision: revision, Waits: &storedWaits{Ended: []*waitOutcome{called}, ResumeAt: new(0)}}, func(ctx context.Context) (any, error) {
		equal(t, Checkpoint(ctx, payload), nil)
		must(testJob.SubmitOnCompletion(ctx, payload, nil))
		must(testJob.Call(ctx, payload, nil))
		return testJob.Call(ctx, payload, nil)
	})
	node.expect("submit")
	contains(t, node.expect("failed").Error.Message, "Call: the payload can't be stored as JSON: Metadata")
}

type purchase struct {
	ID     int
	Parent *purchase `json:"parent"`
}

type dated struct {
	time.Time
	Valid bool
}

func (d dated) MarshalJSON() ([]byte, error) { return d.Time.MarshalJSON() }

type datedAs[T any] struct {
	time.Time
	Value T
}

func (d *datedAs[T]) MarshalJSON() ([]byte, error) { return encode([]any{d.Time, d.Value}) }

func TestEmbeddedFieldsFollowTheRulesOfJSON(t *testing.T) {
	type stamp struct {
		time.Time
		Who string
	}
	type customer struct{ ID int }
	ring := &purchase{ID: 1}
	ring.Parent = ring
	for _, c := range []struct {
		value any
		lost  string
	}{
		{struct {
			*purchase
			Hide *struct{} `json:"parent,omitempty"`
		}{purchase: ring}, ""},
		{stamp{Who: "ann"}, "Who would be left out, because the embedded time.Time writes all"},
		{[]*struct{ stamp }{{stamp{Who: "ann"}}}, "[0].stamp.Who would be left out"},
		{stamp{Time: time.Unix(1, 0).UTC()}, ""},
		{&dated{Valid: true}, ""},
		{&datedAs[int]{Value: 1}, ""},
		{struct {
			purchase
			customer
		}{purchase{ID: 1}, customer{2}}, `ID would be left out, because two fields have the key "ID"`},
	} {
		if _, err := encodeValue(c.value); (err == nil) != (c.lost == "") || err != nil && !strings.HasPrefix(err.Error(), c.lost) {
			t.Errorf("%T: got %v, want %q", c.value, err, c.lost)
		}
	}
}
