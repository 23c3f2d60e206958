package orrery

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

const acceptedAlone = `202 {"id":"alone"}`

func uniqueJobs(count int) (jobs []JobRequest) {
	for i := range count {
		jobs = append(jobs, JobRequest{Name: "mail", Options: SubmitOptions{Unique: &Unique{Key: "k" + strconv.Itoa(i)}}})
	}
	return jobs
}

func keptInBatch(count int) string {
	return `200 {"outcomes":[` + strings.Repeat(`,{"status":200,"id":"j","deduplicated":"kept"}`, count)[1:] + `]}`
}

func TestKeyedJobsOfAListShareRequests(t *testing.T) {
	client, api := scripted(keptInBatch(500), keptInBatch(500))
	outcomes := must(client.SubmitMany(t.Context(), uniqueJobs(1000)))
	equal(t, outcomes[999].Deduplicated, "kept")
	equal(t, len(api.requests), 2)
}

func TestAKeyedJobIsRepeatedBeforeTheRestOfItsListIsSent(t *testing.T) {
	client, api := scripted(`200 {"outcomes":[{"status":503,"problem":{}}]}`, acceptedAlone, keptInBatch(2))
	outcomes := must(client.SubmitMany(t.Context(), uniqueJobs(3)))
	equal(t, outcomes[0].ID+" "+outcomes[2].ID, "alone j")
	equal(t, strings.Contains(api.bodies[2], `"k0"`), false)
}

func TestKeyedJobsGoOneByOneIfAProxyRefusesTheirBatch(t *testing.T) {
	client, api := scripted("404", acceptedAlone, acceptedAlone, acceptedAlone, acceptedAlone)
	must(client.SubmitMany(t.Context(), uniqueJobs(2)))
	must(client.SubmitMany(t.Context(), uniqueJobs(2)))
	equal(t, api.requests[3].URL.Path, "/api/job")
}

func TestAfterALostBatchEachJobButTheFirstIsAskedForOnce(t *testing.T) {
	client, api := scripted("lost", acceptedAlone, "lost")
	debounced := JobRequest{Name: "mail", Options: SubmitOptions{Debounce: &Debounce{Key: "k", Wait: time.Second}}}
	outcomes, _ := client.SubmitMany(t.Context(), []JobRequest{debounced, debounced, debounced})
	var unknown *UnknownOutcomeError
	equal(t, outcomes[1].ID, "alone")
	equal(t, errors.As(outcomes[0].Err, &unknown) && errors.As(outcomes[2].Err, &unknown), true)
	equal(t, len(api.requests), 3)
	equal(t, must(strconv.Atoi(api.requests[1].Header.Get("Retry-Age"))) > 0, true)
	token, isSecond := strings.CutSuffix(api.requests[1].Header.Get("Batch-Token"), ".1")
	equal(t, isSecond && strings.Contains(api.bodies[0], `"token":"`+token+`"`), true)
	equal(t, api.requests[0].Header.Get("Batch-Token")+" "+api.requests[0].Header.Get("Retry-Age"), token+" 0")
}

func TestAfterALostBatchAUniqueFirstJobIsRepeatedToo(t *testing.T) {
	client, api := scripted("lost", acceptedAlone, acceptedAlone)
	outcomes := must(client.SubmitMany(t.Context(), uniqueJobs(2)))
	equal(t, outcomes[0].ID, "alone")
	equal(t, api.requests[1].Header.Get("Batch-Token"), api.requests[0].Header.Get("Batch-Token")+".0")
}

func TestSignalsBehindAnUnknownOneCanBeSentAgainInOrder(t *testing.T) {
	client, api := scripted(slices.Repeat([]string{"lost"}, 20)...)
	job := JobRequest{Name: "cart", Options: SubmitOptions{Unique: &Unique{Key: "k"}, Signal: &Signal{Name: "add"}}}
	outcomes, _ := client.SubmitMany(t.Context(), []JobRequest{job, job})
	var first, second *UnknownOutcomeError
	equal(t, errors.As(outcomes[0].Err, &first) && errors.As(outcomes[1].Err, &second), true)
	equal(t, strings.Contains(api.bodies[0], `"idempotencyKey":"`+second.IdempotencyKey+`"`), true)
	for _, repetition := range api.requests[1:] {
		equal(t, repetition.Header.Get("Idempotency-Key"), first.IdempotencyKey)
	}
}
