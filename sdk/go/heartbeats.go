package orrery

import (
	"context"
	"maps"
	"slices"
	"time"
)

// heartbeatSlack is how much longer than their interval heartbeats may take.
const heartbeatSlack = 2 * time.Second

// heartbeatLoop renews the leases of held attempts, reports lost polls, and follows stop orders.
func (w *Worker) heartbeatLoop(ctx context.Context) {
	failures, link := 0, slowLink{connection: w.connection}
	defer link.probes.Wait()
	for timer := time.NewTimer(w.heartbeatInterval()); ; {
		select {
		case <-timer.C:
		case <-w.heartbeatDue:
		case <-ctx.Done():
			return
		}
		timer.Reset(w.heartbeatInterval())
		var answer *workAnswer
		var err error
		beat, needed := w.nextHeartbeat()
		if needed {
			var begun []*report
			if failures == 0 { // nothing may keep a heartbeat from getting through
				begun = w.takeBegunReports()
			}
			answer, err = w.sendHeartbeat(ctx, beat, begun)
		} else if w.connection.hasSeveral() { // An idle worker checks that its node still answers.
			answer, err = w.exchange(ctx, workRequest{}, w.heartbeatInterval()+heartbeatSlack)
		}
		if answer != nil && w.connection.hasSeveral() && beat.State == "" {
			link.note(ctx, answer)
		}
		if err != nil {
			w.noteFailure(ctx, err)
			failures++
			timer.Reset(min(workBackoff(failures), w.heartbeatInterval()))
		} else {
			failures = 0
		}
	}
}

func (w *Worker) heartbeatInterval() time.Duration {
	return time.Duration(w.heartbeatMs.Load()) * time.Millisecond
}

// nextHeartbeat reads the held attempts and the finished polls at the same moment.
func (w *Worker) nextHeartbeat() (beat *heartbeat, needed bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	beat = &heartbeat{Held: slices.AppendSeq([]string{}, maps.Keys(w.held)), FinishedPoll: w.polls.finished()}
	if w.state == workerStopping {
		beat.State = "stopping"
	}
	// A paused worker has no poll to show that it is there.
	return beat, w.paused || len(beat.Held) > 0 || w.transfers.Load() > 0 || w.polls.lost > 0 || beat.State != ""
}

func (w *Worker) sendHeartbeat(ctx context.Context, beat *heartbeat, begun []*report) (*workAnswer, error) {
	answer, err := w.exchange(ctx, workRequest{Heartbeat: beat, Reports: textsOf(begun)}, w.heartbeatInterval()+heartbeatSlack)
	if err != nil {
		return nil, err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for i, r := range begun {
		if v := answer.Verdicts[i]; v.Verdict == verdictOK || v.Verdict == verdictRefused {
			w.decide(r, v)
		}
	}
	if w.polls.lost <= beat.FinishedPoll {
		w.polls.lost = 0
	}
	for _, order := range answer.Stop {
		a := w.held[order.Token]
		switch {
		case a == nil:
		case order.Deadline:
			a.stop(errPastDeadline)
		case order.Reason == "cancelled":
			a.stop(ErrCancelled)
		case order.Reason == "timeout":
			a.stop(ErrTimeout)
		// An attempt is also stale once its end is stored, and the verdict of that may be on its way.
		case order.Reason == "stale" && a.endReport == nil:
			w.forget(a)
		}
	}
	return answer, nil
}

// sendLastHeartbeat takes the worker off the list of connected workers. If that fails, it disappears
// after its lease.
func (w *Worker) sendLastHeartbeat() {
	ctx, cancel := context.WithTimeout(w.base, heartbeatSlack)
	defer cancel()
	beat, _ := w.nextHeartbeat()
	beat.State = "stopped"
	for failures := 1; ; failures++ {
		if _, err := w.sendHeartbeat(ctx, beat, nil); err == nil || failures == 3 || sleep(ctx, workBackoff(failures)) != nil {
			return
		}
	}
}
