package orrery

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"
)

// After a batch that stopped early, the next has twice as many jobs as were answered, and at least so many.
const serialJobsMin = 16

// firstAttempt is an attempt of a POST /job that was made in a serial batch.
type firstAttempt struct {
	batchAnswer
	began, ended time.Time
	token        string // with it, a repetition finds what it has done
	isFollower   bool   // it wasn't the batch's first job
}

// submitSerially submits unique, debounced and throttled jobs with few requests. The node treats a
// serial batch like calls of POST /job one after another, and stops where one may be repeated. Each
// job then goes on as its own call would.
func (c *Client) submitSerially(ctx context.Context, items []*bulkItem, stops signalStops) {
	for most := batchCallsMax; len(items) > 0; {
		began, token := time.Now(), newJobID()
		answers := c.sendSerial(ctx, token, fitting(items[:min(most, len(items))], stops))
		ended := time.Now()
		for i, answer := range answers {
			var first *firstAttempt
			if !answer.alone {
				first = &firstAttempt{answer, began, ended, fmt.Sprintf("%s.%d", token, i), i > 0}
			}
			job, outcome := items[i].job, items[i].outcome
			if stops.holdsBack(job.Options) && (first == nil || first.err != nil) {
				outcome.Err = behindStop(job.Options, first != nil && !wasNotSent(first.err) && isOutcomeUnknown(statusOf(first.err)))
				continue
			}
			outcome.Accepted, outcome.Err = c.submitAfter(ctx, job, first)
			stops.noteFailure(job.Options, outcome.Err)
		}
		items = items[len(answers):]
		most = min(batchCallsMax, max(serialJobsMin, 2*len(answers)))
	}
}

// fitting returns the submissions of the first items that fit into one request, at least one.
// A signal that is held back or repeated gets into no batch.
func fitting(items []*bulkItem, stops signalStops) (texts [][]byte) {
	size := 0
	for i, item := range items {
		key, age := readKeyOfSignal(item.job.Options.IdempotencyKey)
		texts = append(texts, batchItem(request{body: item.text, idempotencyKey: key}))
		isAlone := !age.since.IsZero() || stops.holdsBack(item.job.Options)
		if size += len(texts[i]) + 1; size > callsBytesMax || len(item.text) > callBytesMax || isAlone {
			return texts[:max(1, i)]
		}
	}
	return texts
}

// sendSerial returns the answers for the first jobs, at least one. If the batch is refused as
// such, they go one by one.
func (c *Client) sendSerial(ctx context.Context, token string, texts [][]byte) []batchAnswer {
	alone := slices.Repeat([]batchAnswer{{alone: true}}, len(texts))
	if len(texts) == 1 || ctx.Err() != nil || time.Now().UnixMilli() < c.noSerialUntilMs.Load() {
		return alone
	}
	body := fmt.Appendf(nil, `{"serial":true,"token":%q,"submissions":[%s]}`, token, bytes.Join(texts, []byte(",")))
	res, err := c.sendOnce(ctx, request{method: http.MethodPost, path: "/jobs/batch", body: body, batchToken: token}, responseTimeout)
	status := statusOf(err)
	if err != nil && isAboutEveryCall(status) {
		failure := []batchAnswer{{res: res, err: err}}
		if status == http.StatusTooManyRequests || status == http.StatusServiceUnavailable || wasNotSent(err) {
			return failure
		}
		return slices.Repeat(failure, len(texts))
	}
	if answers := answersOf(res.body); len(answers) > 0 && len(answers) <= len(texts) {
		return answers
	}
	if status != http.StatusBadRequest {
		c.noSerialUntilMs.Store(time.Now().Add(unsupportedFor).UnixMilli())
	}
	return alone
}
