package orrery

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

const (
	batchCallsMax = 500
	callsBytesMax = 900 << 10 // below the default limit of nginx
	callBytesMax  = 256 << 10 // a larger job may be too large for POST /job, which alone can tell
	// Calls wait no longer for an earlier request: its node may be dead while others work.
	stallTimeout = 2 * time.Second
	// While fewer calls are under way, the next request follows sooner, and doesn't wait for a distant node.
	fewCalls    = 16
	followAfter = 10 * time.Millisecond
	// How long a route is left alone after it was refused as such, as a proxy may do.
	unsupportedFor = time.Minute
)

// batcher sends concurrent submissions together. Calls that are made while a request is under way
// go in the next one. So a call on its own waits for nothing. This is below the
// retries: to each call it looks like one attempt of its own POST /job.
type batcher struct {
	client   *Client
	underWay atomic.Int64 // calls

	mu         sync.Mutex
	busy       bool
	waiting    []*batchCall
	aloneUntil time.Time
}

type batchCall struct {
	ctx      context.Context
	item     []byte
	retryAge retryAge // a copy, because its caller may give up and go on
	answer   chan batchAnswer
}

type batchAnswer struct {
	res   response
	err   error
	alone bool // the batch was refused as such
}

// sendOnce makes one attempt of a POST /job.
func (b *batcher) sendOnce(ctx context.Context, req request) (response, error) {
	b.mu.Lock()
	if len(req.body) > callBytesMax || time.Now().Before(b.aloneUntil) {
		b.mu.Unlock()
		return b.client.sendOnce(ctx, req, responseTimeout)
	}
	if !b.busy {
		b.busy = true
		b.mu.Unlock()
		defer b.takeTurn(1)()
		return b.client.sendOnce(ctx, req, responseTimeout)
	}
	call := &batchCall{ctx: ctx, item: batchItem(req), retryAge: *req.retryAges[0], answer: make(chan batchAnswer, 1)}
	b.waiting = append(b.waiting, call)
	b.mu.Unlock()
	select {
	case answer := <-call.answer:
		if answer.alone {
			return b.client.sendOnce(ctx, req, responseTimeout)
		}
		return answer.res, answer.err
	case <-ctx.Done():
		return response{}, &UnreachableError{URL: b.client.url.Redacted(), Err: ctx.Err()}
	}
}

// takeTurn returns the function that lets the next request go. After a while it goes anyway.
func (b *batcher) takeTurn(calls int) (done func()) {
	patience := stallTimeout
	if b.underWay.Add(int64(calls)) < fewCalls {
		patience = followAfter
	}
	stall := time.AfterFunc(patience, b.sendNext)
	return func() {
		b.underWay.Add(-int64(calls))
		if stall.Stop() {
			b.sendNext()
		}
	}
}

func (b *batcher) sendNext() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.waiting = slices.DeleteFunc(b.waiting, func(call *batchCall) bool { return call.ctx.Err() != nil })
	count := 0
	for size := 0; count < min(len(b.waiting), batchCallsMax); count++ {
		if size += len(b.waiting[count].item) + 1; size > callsBytesMax && count > 0 {
			break
		}
	}
	if b.busy = count > 0; !b.busy {
		return
	}
	calls := slices.Clone(b.waiting[:count])
	b.waiting = slices.Delete(b.waiting, 0, count)
	go func() {
		defer b.takeTurn(count)()
		for i, answer := range b.send(calls) {
			calls[i].answer <- answer
		}
	}()
}

// send returns an answer for each call.
func (b *batcher) send(calls []*batchCall) []batchAnswer {
	items := make([][]byte, len(calls))
	retryAges := make([]*retryAge, len(calls))
	for i, call := range calls {
		items[i], retryAges[i] = call.item, &call.retryAge
	}
	body := fmt.Appendf(nil, `{"submissions":[%s]}`, bytes.Join(items, []byte(",")))
	req := request{method: http.MethodPost, path: "/jobs/batch", body: body, retryAges: retryAges}
	res, err := b.client.sendOnce(context.Background(), req, responseTimeout)
	if err != nil && isAboutEveryCall(statusOf(err)) {
		return slices.Repeat([]batchAnswer{{res: res, err: err}}, len(calls))
	}
	answers := answersOf(res.body)
	if len(answers) != len(calls) {
		if statusOf(err) != http.StatusBadRequest {
			b.mu.Lock()
			b.aloneUntil = time.Now().Add(unsupportedFor)
			b.mu.Unlock()
		}
		return slices.Repeat([]batchAnswer{{alone: true}}, len(calls))
	}
	return answers
}

// answersOf reads the response to a batch. It returns none for any other text.
func answersOf(body []byte) []batchAnswer {
	var batch struct {
		Outcomes []json.RawMessage `json:"outcomes"`
	}
	if json.Unmarshal(body, &batch) != nil {
		return nil
	}
	answers := make([]batchAnswer, len(batch.Outcomes))
	for i, outcome := range batch.Outcomes {
		answers[i] = answerOf(outcome)
	}
	return answers
}

func batchItem(req request) []byte {
	item := fmt.Appendf(nil, `{"job":%s`, req.body)
	if req.idempotencyKey != "" {
		key, _ := json.Marshal(req.idempotencyKey) // a string always can be written
		item = fmt.Appendf(item, `,"idempotencyKey":%s`, key)
	}
	if req.batchToken != "" {
		item = fmt.Appendf(item, `,"token":%q`, req.batchToken)
	}
	return append(item, '}')
}

// answerOf turns an outcome into what POST /job would have answered.
func answerOf(text json.RawMessage) batchAnswer {
	var outcome struct {
		Status       int             `json:"status"`
		Deduplicated string          `json:"deduplicated"`
		Problem      json.RawMessage `json:"problem"`
		RetryAfterS  int             `json:"retryAfterS"`
	}
	if err := json.Unmarshal(text, &outcome); err != nil {
		return batchAnswer{err: fmt.Errorf("orrery: can't read the outcome of a submission: %w", err)}
	}
	if outcome.Problem != nil {
		header := http.Header{"Retry-After": {strconv.Itoa(outcome.RetryAfterS)}}
		return batchAnswer{res: response{header: header}, err: refusalOf(outcome.Status, outcome.Problem)}
	}
	return batchAnswer{res: response{header: http.Header{"Deduplicated": {outcome.Deduplicated}}, body: text}}
}

// isAboutEveryCall is true for failures that have nothing to do with a request being shared. The
// status is 0 if there was no response.
func isAboutEveryCall(status int) bool {
	return status == 0 || status == http.StatusUnauthorized || status == http.StatusTooManyRequests ||
		status >= http.StatusInternalServerError && status != http.StatusNotImplemented
}
