package orrery

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	firstDeadlockCheck = 100 * time.Millisecond // most waits are over by then
	deadlockCheckPause = time.Second
	checkedJobsMax     = 100
	backgroundPatience = time.Minute // for a wait that may not hold up its handler
)

// awaitedJobs are those whose ends an attempt's handler waits for. While there are any, a node is asked
// whether they can end at all (deadlock.DL3). A check that fails changes nothing, so older nodes do no harm.
type awaitedJobs struct {
	mu          sync.Mutex
	waits       []*awaitedJob
	stopChecks  context.CancelFunc
	isUnchecked atomic.Bool // no node will answer its checks
}

type awaitedJob struct {
	id        string
	refuse    context.CancelCauseFunc
	isLimited bool      // it has a deadline of its own
	dueAt     time.Time // from when it counts as holding up its handler
}

// unlessDeadlocked calls wait. In a handler, it returns the node's refusal if the job id can never end.
func (c *Client) unlessDeadlocked(ctx context.Context, id string, wait func(context.Context) (*Job, error)) (*Job, error) {
	a, ok := ctx.Value(attemptKey{}).(*attempt)
	if !ok || a.awaitedJobs.isUnchecked.Load() {
		return wait(ctx)
	}
	waiting, refuse := context.WithCancelCause(ctx)
	defer refuse(nil)
	awaited := &awaitedJob{id: id, refuse: refuse}
	if deadline, ok := ctx.Deadline(); ok {
		ofAttempt, hasOne := a.ctx.Deadline()
		awaited.isLimited = !hasOne || !deadline.Equal(ofAttempt)
	}
	if !callerIn(ctx).onHandler {
		awaited.dueAt = time.Now().Add(backgroundPatience)
	}
	defer a.noteAwaited(c, awaited)()
	job, err := wait(waiting)
	if err != nil && ctx.Err() == nil && waiting.Err() != nil {
		return nil, context.Cause(waiting)
	}
	return job, err
}

func (a *attempt) noteAwaited(c *Client, job *awaitedJob) (done func()) {
	jobs := &a.awaitedJobs
	jobs.mu.Lock()
	defer jobs.mu.Unlock()
	if jobs.waits = append(jobs.waits, job); len(jobs.waits) == 1 {
		var ctx context.Context
		ctx, jobs.stopChecks = context.WithCancel(context.Background())
		go a.checkDeadlocks(ctx, c)
	}
	return func() {
		jobs.mu.Lock()
		defer jobs.mu.Unlock()
		jobs.waits = slices.DeleteFunc(jobs.waits, func(one *awaitedJob) bool { return one == job })
		if len(jobs.waits) == 0 {
			jobs.stopChecks()
		}
	}
}

func (a *attempt) checkDeadlocks(ctx context.Context, c *Client) {
	path, _ := pathOf("job", a.JobID)
	for pause := firstDeadlockCheck; c.sleep(ctx, pause) == nil; pause = deadlockCheckPause {
		a.awaitedJobs.mu.Lock()
		waits := slices.Clone(a.awaitedJobs.waits)
		a.awaitedJobs.mu.Unlock()
		due := slices.DeleteFunc(slices.Clone(waits), func(one *awaitedJob) bool { return time.Now().Before(one.dueAt) })
		if len(due) == 0 || slices.ContainsFunc(waits, func(one *awaitedJob) bool { return one.isLimited }) {
			continue
		}
		var ids []string
		for _, one := range waits[:min(len(waits), checkedJobsMax)] {
			ids = append(ids, one.id)
		}
		body, _ := json.Marshal(map[string]any{"attempt": a.Attempt, "awaited": ids})
		res, err := c.attempt(ctx, request{method: http.MethodPost, path: path + "/deadlock-check", body: body})
		var answer struct {
			Type    string `json:"type"`
			Running *bool  `json:"running"`
		}
		_ = json.Unmarshal(res.body, &answer)
		status := statusOf(err)
		if answer.Running != nil && !*answer.Running || status == http.StatusForbidden || status == http.StatusNotFound {
			a.awaitedJobs.isUnchecked.Store(true)
			return
		}
		if answer.Type == "urn:orrery:problem:deadlock" {
			for _, one := range due {
				one.refuse(err)
			}
		}
	}
}
