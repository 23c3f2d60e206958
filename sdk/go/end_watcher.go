package orrery

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"sync"
	"time"
)

const (
	waitRequestsMax = 3
	waitIDsMax      = 2000 // fit into a request, even if they are as long as ids can be
	// When waitRequestsMax are open, new jobs gather for this long before they replace one.
	waitGathering = 10 * time.Millisecond
)

// Any other id would get the whole request refused.
var awaitableID = regexp.MustCompile(`^[\w.:@/~+=-]{1,240}$`)

// endWatcher waits for the ends of all jobs that a client's callers await, with few requests of
// POST /jobs/wait. A request can't be added to, because a load balancer may send the next one to
// another node. So later jobs get a request of their own, or replace the smallest ones.
type endWatcher struct {
	client *Client

	mu         sync.Mutex
	open       []*waitGroup
	gathering  *waitGroup
	aloneUntil time.Time
}

// waitGroup holds the waiters of one request, by the ids of their jobs.
type waitGroup struct {
	waiters map[string][]*waiter
	cancel  context.CancelFunc
}

type waiter struct {
	id    string
	group *waitGroup
	ended chan endEvent // gets an empty one if the wait has failed
}

// endEvent is what the node reports of one job: a "job" or a "problem", as JSON.
type endEvent struct {
	name string
	data []byte
}

// jobEnd is what a wait has found out. Both fields are nil if it didn't work.
type jobEnd struct {
	job     *Job
	outcome *Job // only the State and Result of a job that has been deleted
}

func (e endEvent) read() (end jobEnd) {
	var problem struct{ Outcome *Job }
	if e.name == "job" && json.Unmarshal(e.data, &end.job) == nil {
		return end
	}
	if e.name == "problem" && json.Unmarshal(e.data, &problem) == nil {
		return jobEnd{outcome: problem.Outcome}
	}
	return jobEnd{}
}

// wait returns when the job has ended, or the wait has failed. If shared is false, the job
// can't be awaited in this way.
func (w *endWatcher) wait(ctx context.Context, id string) (end jobEnd, shared bool) {
	w.mu.Lock()
	if time.Now().Before(w.aloneUntil) || !awaitableID.MatchString(id) {
		w.mu.Unlock()
		return end, false
	}
	me := &waiter{id: id, ended: make(chan endEvent, 1)}
	w.add(me)
	w.mu.Unlock()
	select {
	case event := <-me.ended:
		end = event.read()
	case <-ctx.Done():
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if me.group.remove(me) && len(me.group.waiters) == 0 && me.group.cancel != nil {
		me.group.cancel()
	}
	return end, !time.Now().Before(w.aloneUntil)
}

func (w *endWatcher) add(me *waiter) {
	if w.gathering != nil && len(w.gathering.waiters) < waitIDsMax {
		w.gathering.add(me)
		return
	}
	group := &waitGroup{waiters: map[string][]*waiter{}}
	group.add(me)
	if len(w.replaceable()) < waitRequestsMax {
		w.begin(group, false)
		return
	}
	w.gathering = group
	time.AfterFunc(waitGathering, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.gathering == group {
			w.gathering = nil
		}
		w.begin(group, false)
	})
}

// replaceable returns the open requests that are neither about to end nor large, smallest first.
func (w *endWatcher) replaceable() []*waitGroup {
	groups := slices.DeleteFunc(slices.Clone(w.open), func(group *waitGroup) bool {
		return len(group.waiters) == 0 || len(group.waiters) >= waitIDsMax/2
	})
	slices.SortFunc(groups, func(a, b *waitGroup) int { return cmp.Compare(len(a.waiters), len(b.waiters)) })
	return groups
}

// begin opens the request for group. It replaces others if there are too many, or with takesAll.
func (w *endWatcher) begin(group *waitGroup, takesAll bool) {
	if len(group.waiters) == 0 {
		return
	}
	others := w.replaceable()
	for i, other := range others {
		// Taking over a larger request for every new job would read its jobs again and again.
		needed := len(others) >= waitRequestsMax && (i == 0 || len(other.waiters) <= len(group.waiters))
		if !takesAll && !needed || len(group.waiters)+len(other.waiters) > waitIDsMax {
			break
		}
		for _, waiters := range other.waiters {
			for _, one := range waiters {
				group.add(one)
			}
		}
		clear(other.waiters)
		other.cancel()
	}
	body, _ := json.Marshal(map[string]any{"ids": slices.Collect(maps.Keys(group.waiters))})
	ctx, cancel := context.WithTimeout(context.Background(), responseTimeout)
	group.cancel = cancel
	w.open = append(w.open, group)
	go func() {
		again, status := w.follow(ctx, group, body)
		cancel()
		w.mu.Lock()
		defer w.mu.Unlock()
		w.open = slices.DeleteFunc(w.open, func(other *waitGroup) bool { return other == group })
		if again {
			w.begin(group, true)
			return
		}
		if status != http.StatusOK && !isAboutEveryCall(status) {
			w.aloneUntil = time.Now().Add(unsupportedFor)
		}
		for id := range group.waiters {
			group.settle(id, endEvent{})
		}
	}()
}

// follow settles the jobs that the node reports. With again, the node asks for a new request.
func (w *endWatcher) follow(ctx context.Context, group *waitGroup, body []byte) (again bool, status int) {
	return w.client.readEnds(ctx, body, func(id string, event endEvent) {
		w.mu.Lock()
		defer w.mu.Unlock()
		group.settle(id, event)
	})
}

// rememberedOutcome asks for the outcome of a deleted job, in a request of its own. It is nil if the node has none.
func (c *Client) rememberedOutcome(ctx context.Context, jobID string) (outcome *Job) {
	ctx, cancel := context.WithTimeout(ctx, responseTimeout)
	defer cancel()
	body, _ := json.Marshal(map[string]any{"ids": []string{jobID}})
	c.readEnds(ctx, body, func(id string, event endEvent) {
		if id == jobID {
			outcome = event.read().outcome
		}
	})
	return outcome
}

// readEnds sends one request of POST /jobs/wait, and passes on what the node reports of each job.
func (c *Client) readEnds(ctx context.Context, body []byte, each func(id string, event endEvent)) (again bool, status int) {
	res, err := c.open(ctx, request{method: http.MethodPost, path: "/jobs/wait", body: body, isStream: true})
	if err != nil {
		return false, 0
	}
	defer res.Body.Close()
	for lines := bufio.NewReader(res.Body); ; {
		event, err := readServerEvent(lines)
		if err != nil {
			return again, res.StatusCode
		}
		again = again || event.name == "again"
		if event.name == "job" || event.name == "problem" {
			each(event.id, endEvent{event.name, event.data})
		}
	}
}

func (g *waitGroup) add(one *waiter) {
	one.group = g
	g.waiters[one.id] = append(g.waiters[one.id], one)
}

// remove returns false if the waiter was settled before.
func (g *waitGroup) remove(one *waiter) bool {
	at := slices.Index(g.waiters[one.id], one)
	if at < 0 {
		return false
	}
	if g.waiters[one.id] = slices.Delete(g.waiters[one.id], at, at+1); len(g.waiters[one.id]) == 0 {
		delete(g.waiters, one.id)
	}
	return true
}

func (g *waitGroup) settle(id string, event endEvent) {
	for _, one := range g.waiters[id] {
		one.ended <- event
	}
	delete(g.waiters, id)
}
