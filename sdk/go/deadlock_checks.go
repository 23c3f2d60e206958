package orrery

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"sync"
	"time"
)

const (
	firstDeadlockCheck = 100 * time.Millisecond // most waits are over by then
	deadlockCheckPause = time.Second
	checkedJobsMax     = 100
)

// awaitedJobs are those whose ends an attempt's handler waits for. While there are any, a node is asked
// whether they can end at all. A check that fails changes nothing, so older nodes do no harm.
type awaitedJobs struct {
	mu         sync.Mutex
	waits      []*awaitedJob
	stopChecks context.CancelFunc
}

type awaitedJob struct {
	id     string
	refuse context.CancelCauseFunc
}

// unlessDeadlocked calls wait. In a handler, it returns the node's refusal if the job id can never end.
func (c *Client) unlessDeadlocked(ctx context.Context, id string, wait func(context.Context) (*Job, error)) (*Job, error) {
	a, ok := ctx.Value(attemptKey{}).(*attempt)
	if !ok {
		return wait(ctx)
	}
	waiting, refuse := context.WithCancelCause(ctx)
	defer refuse(nil)
	defer a.noteAwaited(c, &awaitedJob{id: id, refuse: refuse})()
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
		if answer.Running != nil && !*answer.Running {
			return
		}
		if answer.Type == "urn:orrery:problem:deadlock" {
			for _, one := range waits {
				one.refuse(err)
			}
		}
	}
}
