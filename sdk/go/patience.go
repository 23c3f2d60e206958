package orrery

import (
	"maps"
	"sync"
	"sync/atomic"
	"time"
)

// This file decides how long new work waits for a replay to reach a stored step or wait. Orrery can't see the
// goroutine that is on its way there. It may be slow, or wait for a semaphore that the steps of other jobs hold.

const (
	guardPatience  = 2 * time.Second  // without any progress
	busyPatience   = 30 * time.Second // while other attempts of the process run steps
	strayMemoryFor = 5 * time.Minute  // after that was in vain: the code has changed, and further jobs needn't wait as long
)

// stepTraffic knows when steps were running.
type stepTraffic struct {
	running atomic.Int64
	lastEnd atomic.Int64 // since processStart

	mu     sync.Mutex
	strays map[stray]time.Time // when busyPatience has run out
}

// stray is a change of one handler.
type stray struct{ handler, change string }

// processSteps has the steps of all workers, since they can share what a variable of a package holds.
var (
	processSteps stepTraffic
	processStart = time.Now()
)

func (t *stepTraffic) begin() { t.running.Add(1) }

func (t *stepTraffic) end() {
	t.lastEnd.Store(int64(time.Since(processStart)))
	t.running.Add(-1)
}

// patience returns until when to wait for an entry, if the replay has last come further at since. Ask again then.
func (t *stepTraffic) patience(missing stray, since, now time.Time) time.Time {
	limit, busyAt := since.Add(guardPatience), now
	if t.running.Load() == 0 {
		busyAt = processStart.Add(time.Duration(t.lastEnd.Load()))
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.strays, func(_ stray, at time.Time) bool { return now.Sub(at) > strayMemoryFor })
	if _, isKnown := t.strays[missing]; isKnown || !busyAt.After(since) {
		return limit
	}
	limit = earlier(busyAt.Add(guardPatience), since.Add(busyPatience))
	if now.Sub(since) >= busyPatience {
		if t.strays == nil {
			t.strays = map[stray]time.Time{}
		}
		t.strays[missing] = now
	}
	return limit
}

// patienceFor leaves half of the time until the job's timeout. A trial can't wait for other attempts.
func (a *attempt) patienceFor(m *mismatch, since time.Time) time.Time {
	limit := since.Add(guardPatience)
	if !a.isTrial {
		limit = processSteps.patience(stray{a.Name, m.change}, since, time.Now())
	}
	if deadline, ok := a.deadline(); ok {
		limit = earlier(limit, since.Add(deadline.Sub(since)/2))
	}
	return limit
}

func earlier(one, other time.Time) time.Time {
	if other.Before(one) {
		return other
	}
	return one
}
