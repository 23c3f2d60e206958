package orrery

import (
	"context"
	"errors"
	"testing"
	"time"
)

func signalOptions(idempotencyKey string) *SubmitOptions {
	return &SubmitOptions{Unique: &Unique{Key: "k"}, Signal: &Signal{Name: "add"}, IdempotencyKey: idempotencyKey}
}

func TestTheHandleOfASignalDoesNotWait(t *testing.T) {
	client, api := scripted(`202 {"id":"j"}`)
	handle := must(JobType[any, any]{Name: "cart"}.Submit(t.Context(), client, nil, signalOptions("")))
	_, resultErr := handle.Result(t.Context())
	_, waitErr := handle.Wait(t.Context())
	equal(t, errors.Is(resultErr, errNoAnswer) && errors.Is(waitErr, errNoAnswer), true)
	equal(t, len(api.requests), 1)
}

func TestASignalLeavesOutTheDefaultsThatItCannotHave(t *testing.T) {
	client, api := scripted(`202 {"id":"j"}`)
	defaults := &SubmitOptions{Priority: 7, Tags: []string{"a"}, SLA: &SLA{CancelAfter: time.Hour}}
	job := JobType[any, any]{Name: "cart", Defaults: defaults, SendDefaults: true}
	must(job.Submit(t.Context(), client, nil, signalOptions("")))
	equal(t, api.bodies[0], `{"name":"cart","payload":null,"signal":{"body":null,"name":"add"},"tags":["a"],"unique":{"key":"k"}}`)
}

func TestASignalThatAReplaySendsAgainIsLogged(t *testing.T) {
	sending := func(idempotencyKey string) func(context.Context) {
		return func(ctx context.Context) {
			client, _ := scripted(`202 {"id":"j"}`)
			must(JobType[any, any]{Name: "cart"}.Submit(ctx, client, nil, signalOptions(idempotencyKey)))
			for {
				_ = Sleep(ctx, "", time.Hour)
			}
		}
	}
	waits := func() *storedWaits {
		return &storedWaits{Ended: []*waitOutcome{{ID: "sleep:1:sleep"}}, ResumeAt: new(0)}
	}
	checkReplays(t, map[string]replayCase{
		"first":      {run: sending(""), want: "waiting"},
		"replay":     {waits: waits(), run: sending(""), want: "log, waiting"},
		"with a key": {waits: waits(), run: sending("a"), want: "waiting"},
	})
}
