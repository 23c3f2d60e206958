package orrery

import (
	"context"
	"errors"
	"slices"
	"time"
)

const pollSizeMax = 256 // a node hands out no more at once

func (p *poll) mayWait() bool { return p != nil && p.WaitMs > 0 }

// pollLedger knows which polls are under way, so that a heartbeat can say up to which one the worker
// holds everything that it will ever get. The worker's mutex guards it.
type pollLedger struct {
	last     int64
	open     []int64            // ascending
	lost     int64              // the latest poll whose answer was lost, until a node knows; or 0
	waiting  bool               // one of them may wait for jobs
	stopWait context.CancelFunc // gives that one up; nil while its request awaits verdicts
	resumeAt time.Time          // none is sent before then, because one was refused for the rate
}

func (l *pollLedger) finished() int64 {
	if len(l.open) > 0 {
		return l.open[0] - 1
	}
	return l.last
}

func (l *pollLedger) giveUpWaiting() {
	if l.stopWait != nil {
		l.stopWait()
	}
}

// openPoll reserves the free slots for a poll. It returns nil if there is nothing to ask for, if it
// would be the second that waits, or during a Retry-After. The caller holds w.mu.
func (w *Worker) openPoll(wait time.Duration) *poll {
	if w.free <= 0 || !w.takesJobs() || wait > 0 && w.polls.waiting || time.Now().Before(w.polls.resumeAt) {
		return nil
	}
	w.polls.last++
	w.polls.open = append(w.polls.open, w.polls.last)
	p := &poll{Number: w.polls.last, Free: min(w.free, pollSizeMax), WaitMs: w.connection.limits.wait(wait).Milliseconds()}
	w.polls.waiting = w.polls.waiting || p.mayWait()
	w.free -= p.Free
	return p
}

// endPoll closes a poll with the outcome of its request. Only polls wait for a Retry-After, because
// running jobs depend on the other requests. The caller holds w.mu.
func (w *Worker) endPoll(p *poll, answer *workAnswer, err error, sentAt time.Time) {
	if limited, ok := errors.AsType[rateLimitedError](err); ok {
		answer = &workAnswer{}
		if resumeAt := time.Now().Add(limited.pause); resumeAt.After(w.polls.resumeAt) {
			w.polls.resumeAt = resumeAt
			time.AfterFunc(limited.pause, w.slotsFreed.notify)
		}
	}
	w.closePoll(p, answer, sentAt)
}

// closePoll starts the attempts of an answer, which is nil if the poll failed. The caller holds w.mu.
func (w *Worker) closePoll(p *poll, answer *workAnswer, sentAt time.Time) {
	w.polls.open = slices.DeleteFunc(w.polls.open, func(number int64) bool { return number == p.Number })
	w.free += p.Free
	if p.mayWait() {
		w.polls.waiting, w.polls.stopWait = false, nil
	}
	if answer == nil || len(answer.Attempts) > 0 && w.isTooLate(answer, sentAt) {
		w.polls.lost = max(w.polls.lost, p.Number)
		if w.polls.finished() < p.Number {
			// The node releases the lost attempts only when all earlier polls are finished, too.
			w.polls.giveUpWaiting()
		}
	} else {
		for _, assigned := range answer.Attempts {
			w.begin(assigned)
		}
	}
	if w.polls.lost > 0 && w.polls.finished() >= w.polls.lost {
		w.heartbeatDue.notify()
	}
	if w.free > 0 {
		w.slotsFreed.notify()
	}
	w.mayBeIdle.notify()
}

// isTooLate tells whether the process was paused for so long that the attempts may run elsewhere.
func (w *Worker) isTooLate(answer *workAnswer, sentAt time.Time) bool {
	if !answer.renewedAt.IsZero() {
		return time.Since(answer.renewedAt) > w.lease/2
	}
	return time.Since(sentAt)-time.Duration(answer.WaitedMs)*time.Millisecond > w.lease/2
}

// pollLoop keeps one poll waiting while there are free slots.
func (w *Worker) pollLoop(ctx context.Context) {
	for failures := 0; ctx.Err() == nil; {
		polled, err := w.pollOnce(ctx)
		switch {
		case err != nil:
			failures++
			_ = sleep(ctx, workBackoff(failures))
		case polled:
			failures = 0
		default:
			select {
			case <-w.slotsFreed:
			case <-ctx.Done():
			}
		}
	}
}

func (w *Worker) pollOnce(ctx context.Context) (polled bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	w.mu.Lock()
	p := w.openPoll(pollWait)
	if p != nil {
		w.polls.stopWait = cancel
	}
	w.mu.Unlock()
	if p == nil {
		return false, nil
	}
	sentAt := time.Now()
	answer, err := w.exchangePatiently(ctx, workRequest{Poll: p})
	if err != nil {
		w.noteFailure(ctx, err)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.endPoll(p, answer, err, sentAt)
	return true, err
}
