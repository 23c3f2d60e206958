package manual

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"orrery"
)

// post refuses a request at once, and is slow to confirm one that it has accepted.
func post(ctx context.Context, user string) (*http.Response, error) {
	if effects.try(user) != nil {
		return &http.Response{StatusCode: 429, Header: http.Header{"Retry-After": {"0.5"}}, Body: http.NoBody}, nil
	}
	time.Sleep(30 * time.Millisecond)
	return &http.Response{StatusCode: 200, Body: http.NoBody}, ctx.Err()
}

func TestRateLimitRepeatsOnlyTheRefusedMail(t *testing.T) {
	submit := serve(t, func(ctx context.Context, _ string) error {
		group, ctx := errgroup.WithContext(ctx)
		for _, user := range users[:3] {
			run := func(ctx context.Context) (any, error) { return nil, send(ctx, user) }
			group.Go(func() error { return errorOf(orrery.StepWith(ctx, "send", run, &orrery.StepOptions[any]{Key: user})) })
		}
		return group.Wait()
	})
	effects.restart("b")
	complete(t, submit(""))
	if got, want := effects.restart(""), map[string]int{"a": 1, "b": 2, "c": 1}; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// Each attempt gets one mail through, and then a 429. The job is postponed more often than its limit allows.
func TestRateLimitSparesAJobThatMakesProgress(t *testing.T) {
	job := orrery.JobType[[]string, any]{Name: "progress", Queue: "progress", Defaults: &orrery.SubmitOptions{MaxPostponements: 1}}
	handler := job.Handle(func(ctx context.Context, users []string) (any, error) {
		hasSent := false
		for _, user := range users {
			run := func(ctx context.Context) (any, error) {
				if hasSent || user == "blocked" {
					effects.restart(user)
				}
				hasSent = true
				return nil, send(ctx, user)
			}
			if _, err := orrery.StepWith(ctx, "send", run, &orrery.StepOptions[any]{Key: user}); err != nil {
				return nil, err
			}
		}
		return nil, nil
	})
	worker := must(orrery.NewWorker(client, orrery.WorkerOptions{Logger: slog.New(slog.DiscardHandler), Handlers: []orrery.Handler{handler}}))
	check(worker.Start(t.Context()))
	defer worker.Stop(t.Context())
	effects.restart("")
	complete(t, must(job.Submit(t.Context(), client, []string{"a", "b", "c"}, nil)))
	_, err := must(job.Submit(t.Context(), client, []string{"blocked"}, nil)).Result(t.Context())
	if err == nil || !strings.Contains(err.Error(), "maxPostponements (1)") {
		t.Errorf("the job that is always refused has ended with %v", err)
	}
}

// tests/sdk/go_manual_test.ts appends the example of docs/retries.md.
