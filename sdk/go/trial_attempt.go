package orrery

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"time"
)

// This file replays one job on trial, by the rules in spec/worker-protocol-workflows.md. Its attempt gets a worker
// of its own that has no connection to a node, so none of its reports can be stored.

const trialTimeMax = 10 * time.Second

var errJobGone = errors.New("the node no longer finds it")

// finding is the result for one job. Without a reason, the job fits.
type finding struct {
	whyStrays, whySkipped string
	warnings              []string
}

func (t *trial) tryJob(ctx context.Context, job *assignment) (finding, error) {
	a := t.begin(ctx, job, t.model.handlers[job.Name])
	defer func() {
		a.stop(ErrAttemptEnded)
		close(a.forgotten)
	}()
	for late := time.After(trialTimeMax); ; {
		select {
		case <-ctx.Done():
			return finding{}, context.Cause(ctx)
		case <-late:
			return finding{whySkipped: fmt.Sprintf("its replay took longer than %v", trialTimeMax)}, nil
		case <-a.worker.reportsQueued:
		}
		a.worker.mu.Lock()
		reports := a.worker.reports
		a.worker.reports = nil
		a.worker.mu.Unlock()
		for _, r := range reports {
			if r.isEnd {
				return a.findingAt(r.body), nil
			}
			if err := t.answer(ctx, r); statusOf(err) == http.StatusNotFound || err == errJobGone {
				return finding{whySkipped: errJobGone.Error()}, nil
			} else if err != nil {
				return finding{}, err
			}
		}
	}
}

func (t *trial) begin(ctx context.Context, job *assignment, handler Handler) *attempt {
	w := &Worker{
		middleware:    t.model.middleware,
		log:           slog.New(slog.DiscardHandler),
		base:          context.WithValue(context.WithoutCancel(ctx), runningStepKey{}, nil), // the trial itself may run in a step
		reportsQueued: make(signal, 1),
		warnings:      map[string][]string{},
	}
	ctx, stop := context.WithCancelCause(w.base)
	job.TimeoutMs = 0
	a := &attempt{assignment: job, worker: w, stop: stop, forgotten: make(chan struct{}), isTrial: true}
	w.held = map[string]*attempt{job.Token: a}
	go a.run(ctx, handler)
	return a
}

// answer gives a report its verdict, if the handler waits for one.
func (t *trial) answer(ctx context.Context, r *report) error {
	if r.decided == nil {
		return nil
	}
	v := verdict{Verdict: verdictOK}
	if r.body.Kind == "submit" || r.body.Kind == "outcomes" {
		r.body.Seq = 1
		body, _ := encode(r.body) // which has only texts and numbers
		if _, err := t.client.send(ctx, request{method: http.MethodPost, path: "/replays", body: body, repeatable: true}, &v); err != nil {
			return err
		}
		if r.body.Kind == "outcomes" && v.Verdict == verdictOK && len(v.Outcomes) == 0 {
			return errJobGone
		}
	} else if len(r.body.Begin) > 0 {
		r.attempt.mu.Lock()
		_ = r.attempt.stopIfTrial()
		r.attempt.mu.Unlock()
	}
	r.verdict = v
	close(r.decided)
	return nil
}

// stopIfTrial is called before new work, with a.mu.
func (a *attempt) stopIfTrial() error {
	if !a.isTrial {
		return nil
	}
	a.beginHalt(reportBody{Kind: "waiting"})
	return errHalting
}

// obstacleAfterWaits says what would block the handler once the awaited waits have ended. The caller holds a.mu.
func (a *attempt) obstacleAfterWaits() *mismatch {
	hasKeys := slices.ContainsFunc(a.waits.pending, func(w *wait) bool { return !w.lost && w.use.key != "" })
	for _, w := range a.waits.pending {
		if !w.lost && (w.use.key != "" || !hasKeys) {
			if m := a.obstacleTo(w.use); m != nil {
				return m
			}
		}
	}
	return nil
}

func (a *attempt) findingAt(end reportBody) finding {
	a.mu.Lock()
	defer a.mu.Unlock()
	f, entries := finding{warnings: a.warnings}, a.openGuard().entries // no warning follows the end
	switch i := slices.IndexFunc(entries, (*entry).isMissing); {
	case end.Error != nil:
		f.whyStrays = end.Error.Name + ": " + end.Error.Message
		if m := asError[*mismatch](end.failure); m != nil && m.cause != nil {
			f.whyStrays += ". The handler's error: " + end.Error.Cause.Message
		}
	case end.Kind == "postponed":
		f.whySkipped = "its handler postponed it"
	case i >= 0 && !a.hasResumed():
		f.whySkipped = fmt.Sprintf("its replay stopped before it had come to %v, which may still follow", entries[i])
	}
	return f
}
