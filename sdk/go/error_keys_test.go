package orrery

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"
)

func TestTheKeyOfAnErrorTellsSinceWhenItsJobMayExist(t *testing.T) {
	keyAfter := func(t *testing.T, key string, script ...string) string {
		client, _ := scripted(script...)
		_, err := testJob.Submit(t.Context(), client, nil, &SubmitOptions{IdempotencyKey: key})
		return asError[*UnknownOutcomeError](err).IdempotencyKey
	}
	ageOf := func(t *testing.T, key string) int {
		client, api := scripted(`202 {"id":"j"}`)
		must(testJob.Submit(t.Context(), client, nil, &SubmitOptions{IdempotencyKey: key}))
		equal(t, api.requests[0].Header.Get("Idempotency-Key"), "")
		age, _ := strconv.Atoi(api.requests[0].Header.Get("Retry-Age"))
		return age
	}
	key := keyAfter(t, "", "refused", "refused", "refused")
	equal(t, ageOf(t, key), 0)
	key = keyAfter(t, key, "lost", "503", "503")
	key = keyAfter(t, key, "refused", "refused", "refused")
	equal(t, ageOf(t, key) > 0, true)

	synctest.Test(t, func(t *testing.T) {
		// By this clock, the key is from the future, so its age is unknown.
		equal(t, ageOf(t, key) > 900_000_000, true)
		time.Sleep(time.Until(time.UnixMilli(1 << 40)))
		equal(t, ageOf(t, "orrery-job-1000000000000000000000000z"), 1)
		time.Sleep(time.Hour)
		equal(t, ageOf(t, "orrery-job-1000000000000000000000000z"), 3601)
	})

	// The node knows that the job was purged.
	client, _ := scripted(`409 {"errors":[{"path":"id"}]}`, "404")
	must(testJob.Submit(t.Context(), client, nil, &SubmitOptions{IdempotencyKey: key}))

	unsure := `200 {"jobs":[],"errors":[{"index":0,"status":504}]}`
	client, _ = scripted(unsure, unsure, unsure)
	outcomes, err := client.SubmitMany(t.Context(), []JobRequest{testJob.Request(nil, nil)})
	equal(t, asError[*UnknownOutcomeError](err).IdempotencyKey, "orrery-job-"+outcomes[0].ID)
}

func TestTheKeyOfASignalTellsSinceWhenItMayHaveArrived(t *testing.T) {
	options := func(key string) *SubmitOptions {
		return &SubmitOptions{Unique: &Unique{Key: "k"}, Signal: &Signal{Name: "s"}, IdempotencyKey: key}
	}
	for mishap, isRepetition := range map[string]bool{"lost": true, "refused": false} {
		client, first := scripted(mishap, mishap, mishap)
		_, err := testJob.Submit(t.Context(), client, nil, options(""))
		again := options(asError[*UnknownOutcomeError](err).IdempotencyKey)
		client, api := scripted(`202 {"id":"j"}`)
		must(testJob.Submit(t.Context(), client, nil, again))
		equal(t, api.requests[0].Header.Get("Idempotency-Key"), first.requests[0].Header.Get("Idempotency-Key"))
		equal(t, api.requests[0].Header.Get("Retry-Age") != "", isRepetition)
		if isRepetition {
			client, api = scripted(`202 {"id":"j"}`, `202 {"id":"j"}`)
			must(client.SubmitMany(t.Context(), []JobRequest{testJob.Request(nil, options("")), testJob.Request(nil, again)}))
			equal(t, api.requests[0].Header.Get("Retry-Age"), "")
			equal(t, api.requests[1].Header.Get("Retry-Age") != "", true)
		}
	}
}

func TestTheGeneratedIDOfAnUnknownOutcomeIsSentAsARepetition(t *testing.T) {
	for own, isRepetition := range map[string]bool{"": true, newJobID(): false} {
		client, _ := scripted("lost", "lost", "lost")
		outcomes, _ := client.SubmitMany(t.Context(), []JobRequest{testJob.Request(nil, &SubmitOptions{ID: own})})
		again := &SubmitOptions{ID: outcomes[0].ID}
		client, api := scripted(`202 {"id":"j"}`, `202 {"jobs":[{"index":0,"id":"j"}]}`)
		must(testJob.Submit(t.Context(), client, nil, again))
		must(client.SubmitMany(t.Context(), []JobRequest{testJob.Request(nil, again)}))
		for _, request := range api.requests {
			equal(t, request.Header.Get("Retry-Age") != "", isRepetition)
		}
	}
}
