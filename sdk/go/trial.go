package orrery

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"sync"
)

// TrialReport says how the unfinished jobs fit a worker's handlers.
type TrialReport struct {
	Replayed int        // how many jobs were checked, including those that would stray
	Strayed  []TrialJob // would be held, fail, or pass over a stored step or wait
	Skipped  []TrialJob // could not be judged, such as those that wait for a retry
	Warned   []TrialJob // one for each ReplayWarning of the other jobs
}

// TrialJob is what a trial replay says about one job.
type TrialJob struct {
	ID      string
	Handler string
	Message string
}

func (j TrialJob) String() string { return fmt.Sprintf("job %s of %s: %s", j.ID, j.Handler, j.Message) }

// replayPage is the answer of GET /replays.
type replayPage struct {
	Attempts []*assignment `json:"attempts"`
	Skipped  []struct {
		JobID  string `json:"jobId"`
		Queue  string `json:"queue"`
		Reason string `json:"reason"`
	} `json:"skipped"`
	Cursor string `json:"cursor"`
}

// TrialReplay replays the waiting jobs against the handlers of a worker with these options, to try a deploy
// beforehand. It runs no step, writes nothing and calls no listener. The middleware and the code outside of
// steps do run, as in any replay. The client's key needs the scope "read".
//
// An error means that the trial couldn't be finished. Jobs that would stray are in the report.
func TrialReplay(ctx context.Context, client *Client, options WorkerOptions) (*TrialReport, error) {
	w, err := NewWorker(client, options)
	if err != nil {
		return nil, err
	}
	t := &trial{client: client, model: w, queues: options.Queues, seen: map[string]bool{}}
	for _, name := range slices.Sorted(maps.Keys(w.handlers)) {
		if err := t.tryHandler(ctx, name); err != nil {
			return nil, fmt.Errorf("orrery: the trial replay of %q failed: %w", name, err)
		}
	}
	if err := t.skipOthers(ctx); err != nil {
		return nil, fmt.Errorf("orrery: the trial replay can't list the waiting jobs: %w", err)
	}
	return &t.report, nil
}

type trial struct {
	client *Client
	model  *Worker // has the settings, and is never started
	queues []string
	seen   map[string]bool // a job that changes its state meanwhile is listed again
	report TrialReport
}

// takes is true once for each job in the worker's queues.
func (t *trial) takes(id, queue string) bool {
	wasSeen := t.seen[id]
	t.seen[id] = true
	return !wasSeen && (len(t.queues) == 0 || slices.Contains(t.queues, queue))
}

// skipOthers names the waiting jobs that weren't tried.
func (t *trial) skipOthers(ctx context.Context) error {
	for job, err := range t.client.Jobs(ctx, url.Values{"waitingFor": {"any"}, "limit": {"200"}}) {
		if err != nil {
			return err
		}
		reason := "this code has no handler of that name"
		if _, isKnown := t.model.handlers[job.Name]; isKnown {
			reason = "it began to wait during the trial"
		}
		if t.takes(job.ID, job.Queue) {
			t.report.Skipped = append(t.report.Skipped, TrialJob{job.ID, job.Name, reason})
		}
	}
	return nil
}

func (t *trial) tryHandler(ctx context.Context, name string) error {
	for query := (url.Values{"name": {name}}); ; {
		var page replayPage
		if err := t.client.Do(ctx, http.MethodGet, "/replays?"+query.Encode(), nil, &page); err != nil {
			return err
		}
		for _, job := range page.Skipped {
			if t.takes(job.JobID, job.Queue) {
				t.report.Skipped = append(t.report.Skipped, TrialJob{job.JobID, name, job.Reason})
			}
		}
		jobs := slices.DeleteFunc(page.Attempts, func(job *assignment) bool { return !t.takes(job.JobID, job.Queue) })
		if err := t.tryJobs(ctx, jobs); err != nil || page.Cursor == "" {
			return err
		}
		query.Set("cursor", page.Cursor)
	}
}

func (t *trial) tryJobs(ctx context.Context, jobs []*assignment) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	findings, slots := make([]finding, len(jobs)), make(chan struct{}, t.model.free)
	var running sync.WaitGroup
	for i, job := range jobs {
		if slots <- struct{}{}; ctx.Err() != nil {
			break
		}
		running.Go(func() {
			var err error
			if findings[i], err = t.tryJob(ctx, job); err != nil {
				fail(err)
			}
			<-slots
		})
	}
	running.Wait()
	for i, job := range jobs {
		t.report.add(job, findings[i])
	}
	return context.Cause(ctx)
}

func (r *TrialReport) add(job *assignment, f finding) {
	if f.whySkipped != "" {
		r.Skipped = append(r.Skipped, TrialJob{job.JobID, job.Name, f.whySkipped})
		return
	}
	r.Replayed++
	if f.whyStrays != "" {
		r.Strayed = append(r.Strayed, TrialJob{job.JobID, job.Name, f.whyStrays})
		return
	}
	for _, line := range f.warnings {
		r.Warned = append(r.Warned, TrialJob{job.JobID, job.Name, line})
	}
}
