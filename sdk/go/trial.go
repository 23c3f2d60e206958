package orrery

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
)

// TrialReport says how the unfinished jobs fit a worker's handlers.
type TrialReport struct {
	Fit      int        // how many jobs would go on
	Strays   []TrialJob // would be held, fail, or pass over a stored step or wait
	Skipped  []TrialJob // could not be judged, such as those that wait for a retry
	Warnings []TrialJob // one for each ReplayWarning
}

// TrialJob is what a trial replay says about one job.
type TrialJob struct {
	JobID   string
	Name    string // of its handler
	Message string
}

func (j TrialJob) String() string { return fmt.Sprintf("job %s of %s: %s", j.JobID, j.Name, j.Message) }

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
	t := &trial{client: client, model: w, queues: options.Queues}
	for _, name := range slices.Sorted(maps.Keys(w.handlers)) {
		if err := t.tryHandler(ctx, name); err != nil {
			return nil, fmt.Errorf("orrery: the trial replay of %q failed: %w", name, err)
		}
	}
	return &t.report, nil
}

type trial struct {
	client *Client
	model  *Worker // has the settings, and is never started
	queues []string
	report TrialReport
}

func (t *trial) tryHandler(ctx context.Context, name string) error {
	seen := map[string]bool{} // a job that changes its state meanwhile is listed again
	isIgnored := func(id, queue string) bool {
		wasSeen := seen[id]
		seen[id] = true
		return wasSeen || len(t.queues) > 0 && !slices.Contains(t.queues, queue)
	}
	for query := (url.Values{"name": {name}}); ; {
		var page replayPage
		if err := t.client.Do(ctx, http.MethodGet, "/replays?"+query.Encode(), nil, &page); statusOf(err) == http.StatusNotFound {
			return fmt.Errorf("it needs a node of %s or later: %w", latestRelease, err)
		} else if err != nil {
			return err
		}
		for _, job := range page.Skipped {
			if !isIgnored(job.JobID, job.Queue) {
				t.report.Skipped = append(t.report.Skipped, TrialJob{job.JobID, name, job.Reason})
			}
		}
		jobs := slices.DeleteFunc(page.Attempts, func(job *assignment) bool { return isIgnored(job.JobID, job.Queue) })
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
		running.Add(1)
		go func() {
			defer running.Done()
			var err error
			if findings[i], err = t.tryJob(ctx, job); err != nil {
				fail(err)
			}
			<-slots
		}()
	}
	running.Wait()
	for i, job := range jobs {
		t.report.add(job, findings[i])
	}
	return context.Cause(ctx)
}

func (r *TrialReport) add(job *assignment, f finding) {
	switch {
	case f.whyStrays != "":
		r.Strays = append(r.Strays, TrialJob{job.JobID, job.Name, f.whyStrays})
	case f.whySkipped != "":
		r.Skipped = append(r.Skipped, TrialJob{job.JobID, job.Name, f.whySkipped})
	default:
		r.Fit++
	}
	for _, line := range f.warnings {
		r.Warnings = append(r.Warnings, TrialJob{job.JobID, job.Name, strings.TrimPrefix(line, warningPrefix)})
	}
}
