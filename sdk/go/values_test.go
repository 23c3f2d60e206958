package orrery

import (
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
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
	node.run(assignment{}, func(ctx context.Context) (any, error) {
		equal(t, must(Step(ctx, "send", send)).ID, "m1")
		must(Step(ctx, "send again", send))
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
	node.run(assignment{Waits: &storedWaits{Ended: []*waitOutcome{called}, ResumeAt: new(0)}}, func(ctx context.Context) (any, error) {
		equal(t, Checkpoint(ctx, payload), nil)
		must(testJob.SubmitOnCompletion(ctx, payload, nil))
		must(testJob.Call(ctx, payload, nil))
		return testJob.Call(ctx, payload, nil)
	})
	node.expect("checkpoint")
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

// expectEncoded compares the JSON of a value with want, or else the start of its error.
func expectEncoded(t *testing.T, value any, want string) {
	t.Helper()
	if text, err := encodeValue(value); err == nil && string(text) != want || err != nil && !strings.HasPrefix(err.Error(), want) {
		t.Errorf("%T: got %s and %v, want %s", value, text, err, want)
	}
}

func TestKeysOfAMapAreTextsOrIntegers(t *testing.T) {
	expectEncoded(t, map[uint8]int{1: 1}, `{"1":1}`)
	expectEncoded(t, map[netip.Addr]int{netip.IPv6Loopback(): 1}, `{"::1":1}`)
	expectEncoded(t, struct {
		Unused map[float64]int `json:",omitempty"`
	}{}, `{}`)
	expectEncoded(t, map[float64]int{1.5: 1}, "json: unsupported type: map[float64]int")
	expectEncoded(t, map[*string]int{new("a"): 1, new("a"): 2}, "json: unsupported type: map[*string]int")
	expectEncoded(t, []any{map[any]int{1: 1, "1": 2}}, "json: unsupported type: map[interface {}]int")
	expectEncoded(t, map[bool]int{true: 1}, "json: unsupported")
}

func TestAReplayFindsACallThatGo126HasSpelledOtherwise(t *testing.T) {
	cases := map[string]replayCase{}
	for stored, payload := range map[string]any{
		"\"a\u2028\u2029\\\\u2028\"": json.RawMessage("\"a\u2028\u2029\\\\u2028\""),
		`"b\u2028"`:                  "b\u2028",
		`"c\ufffd"`:                  "c\xff",
		"\"d\ufffd\"":                "d\ufffd",
	} {
		cases["unnamed "+stored[1:2]] = replayCase{
			want:  "completed",
			waits: &storedWaits{ResumeAt: new(0), Ended: []*waitOutcome{{ID: "call:1:" + testJob.Name, Check: checkOf(stored), Result: "1"}}},
			run:   func(ctx context.Context) { must(testJob.Call(ctx, payload, nil)) },
		}
		cases["named "+stored[1:2]] = replayCase{
			want: "completed",
			waits: &storedWaits{ResumeAt: new(0), Ended: []*waitOutcome{
				{ID: "call:1:item", Check: checkOf(testJob.Name), PayloadCheck: checkOf("0"), Result: "1"},
				{ID: "call:2:item", Check: checkOf(testJob.Name), PayloadCheck: checkOf(stored), Result: "2"},
			}},
			run: func(ctx context.Context) {
				equal(t, fmt.Sprint(must(testJob.Call(ctx, payload, &CallOptions{Name: "item"}))), "2")
				must(testJob.Call(ctx, 0, &CallOptions{Name: "item"}))
			},
		}
	}
	checkReplays(t, cases)
}
