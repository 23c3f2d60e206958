package orrery

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"
)

// The size of one request of SubmitMany.
const (
	chunkJobsMax  = 1000
	chunkBytesMax = 4 << 20
)

// Outcome is what became of one job of [Client.SubmitMany].
type Outcome struct {
	Accepted

	// Err is nil if the job was accepted. After an [UnknownOutcomeError], call Submit with that error's
	// IdempotencyKey, or with your own ID. After any other error, it wasn't accepted.
	Err error
}

// bulkItem is a job of a list. Unless it shares a key it has an id, so that sending it twice can't create two.
type bulkItem struct {
	job      JobRequest
	text     []byte
	outcome  *Outcome
	inDoubt  bool // an earlier request may have created it
	retryAge retryAge
}

// SubmitMany submits jobs with few requests, and returns an outcome for each, in their order. The
// error is nil if all were accepted. If a job can't be written as JSON, nothing is sent and there are
// no outcomes.
func (c *Client) SubmitMany(ctx context.Context, jobs []JobRequest) ([]Outcome, error) {
	outcomes := make([]Outcome, len(jobs))
	items := make([]*bulkItem, len(jobs))
	for i, job := range jobs {
		if job.Options.IdempotencyKey != "" && !job.Options.sendsSignal() {
			return nil, fmt.Errorf("orrery: jobs[%d] has an IdempotencyKey; in SubmitMany, use an ID instead", i)
		}
		if job.Options.ID == "" && !job.Options.sharesKey() {
			job.Options.ID = newJobID()
		}
		text, err := job.MarshalJSON()
		if err != nil {
			return nil, fmt.Errorf("jobs[%d]: %w", i, err)
		}
		outcomes[i].ID = job.Options.ID
		items[i] = &bulkItem{job: jobs[i], text: text, outcome: &outcomes[i], retryAge: ageOfGivenID(jobs[i].Options.ID)}
		if job.Options.sendsSignal() && job.Options.IdempotencyKey == "" {
			items[i].job.Options.IdempotencyKey = keyForSignal(ctx)
		}
	}
	stops := signalStops{}
	for len(items) > 0 {
		length := chunkLength(items)
		if items[0].job.Options.sharesKey() {
			c.submitSerially(ctx, items[:length], stops)
		} else {
			c.submitChunk(ctx, items[:length])
		}
		items = items[length:]
	}
	for i, outcome := range outcomes {
		if outcome.Err != nil {
			return outcomes, fmt.Errorf("jobs[%d]: %w", i, outcome.Err)
		}
	}
	return outcomes, nil
}

// chunkLength stops where jobs with shared keys begin or end, so that none overtakes another.
func chunkLength(items []*bulkItem) int {
	size, sharesKey := 0, items[0].job.Options.sharesKey()
	for i, item := range items {
		size += len(item.text)
		if i > 0 && (i == chunkJobsMax || size > chunkBytesMax || item.job.Options.sharesKey() != sharesKey) {
			return i
		}
	}
	return len(items)
}

func (c *Client) submitChunk(ctx context.Context, chunk []*bulkItem) {
	open := c.sendChunk(ctx, chunk)
	for attempt := 1; len(open) > 0 && attempt < c.attempts; attempt++ {
		c.addresses.check(ctx)
		if c.sleep(ctx, backoff(attempt)) != nil {
			break
		}
		open = c.sendChunk(ctx, open)
	}
	for _, item := range chunk {
		item.outcome.Err = c.settle(ctx, item)
		unknown := asError[*UnknownOutcomeError](item.outcome.Err)
		if unknown == nil || item.job.Options.ID != "" {
			continue
		}
		noteDoubtful(item.outcome.ID)
		if !isFinal(unknown) {
			// The jobs of a request can share its error.
			key := keyOfError(item.outcome.ID, item.retryAge)
			item.outcome.Err = &UnknownOutcomeError{IdempotencyKey: key, Err: unknown.Err}
		}
	}
}

// sendChunk notes the node's answer for each item, and returns those that are worth another try.
func (c *Client) sendChunk(ctx context.Context, items []*bulkItem) (again []*bulkItem) {
	texts := make([][]byte, len(items))
	retryAges := make([]*retryAge, len(items))
	for i, item := range items {
		texts[i], retryAges[i] = item.text, &item.retryAge
	}
	var answer struct {
		Jobs []struct {
			Index    int      `json:"index"`
			ID       string   `json:"id"`
			Warnings []string `json:"warnings"`
		} `json:"jobs"`
		Errors []refusedItem `json:"errors"`
	}
	body := fmt.Appendf(nil, "[%s]", bytes.Join(texts, []byte(",")))
	req := request{method: http.MethodPost, path: "/jobs", body: body, repeatable: true, retryAges: retryAges}
	began := time.Now()
	res, err := c.send(ctx, req, &answer)
	if err == nil {
		err = errors.New("orrery: the response says nothing about this job")
	}
	for _, item := range items {
		item.inDoubt = item.inDoubt || res.inDoubt
		item.outcome.Err = err
	}
	for _, job := range answer.Jobs {
		if job.Index >= 0 && job.Index < len(items) {
			items[job.Index].outcome.Err = nil
			items[job.Index].outcome.ID = cmp.Or(job.ID, items[job.Index].outcome.ID) // an item gets its list's
			items[job.Index].outcome.Warnings = job.Warnings
		}
	}
	for _, refusal := range answer.Errors {
		if refusal.Index < 0 || refusal.Index >= len(items) {
			continue
		}
		item := items[refusal.Index]
		item.outcome.Err = refusal.RefusedError
		switch status := refusal.Status; {
		case isOutcomeUnknown(status):
			item.inDoubt = true
			item.retryAge.start(began)
			if !isFinal(item.outcome.Err) {
				again = append(again, item)
			}
		case status == http.StatusTooManyRequests || status == http.StatusServiceUnavailable:
			again = append(again, item)
		}
	}
	return again
}

// settle reads an item's last error in the light of earlier requests whose outcome is unknown.
func (c *Client) settle(ctx context.Context, item *bulkItem) error {
	err := item.outcome.Err
	switch {
	case isIDTaken(err) && item.job.Options.ID == "":
		return nil // nobody else knows the id
	case err == nil || !item.inDoubt || asError[*UnknownOutcomeError](err) != nil:
		return err
	case isOwnConflict(err):
		return c.checkSame(ctx, item.outcome.ID, item.job, err)
	}
	switch statusOf(err) {
	case http.StatusBadRequest, http.StatusConflict, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity:
		return err // every earlier request was refused alike
	}
	return &UnknownOutcomeError{Err: withoutRefusal(err)}
}

const idDigits = "0123456789abcdefghjkmnpqrstvwxyz"

var lastJobID struct {
	sync.Mutex
	order uint64 // milliseconds since 1970, and a counter in the low 15 bits
}

// newJobID returns an id like a node's own that sorts after all earlier ones of this process. Nodes
// start jobs that are due in the same millisecond in the order of their ids.
func newJobID() string {
	lastJobID.Lock()
	lastJobID.order = max(lastJobID.order+1, uint64(time.Now().UnixMilli())<<15)
	order := lastJobID.order
	lastJobID.Unlock()
	var id [26]byte
	rand.Read(id[12:])
	for i := 11; i >= 0; i-- {
		id[i] = byte(order % 32)
		order /= 32
	}
	for i, digit := range id {
		id[i] = idDigits[digit%32]
	}
	return string(id[:])
}

// refusedItem is the refusal of one job of a list.
type refusedItem struct {
	Index int
	*RefusedError
}

func (r *refusedItem) UnmarshalJSON(text []byte) error {
	var head struct{ Index, Status int }
	err := json.Unmarshal(text, &head)
	r.Index, r.RefusedError = head.Index, refusalOf(head.Status, text)
	return err
}
