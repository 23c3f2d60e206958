package workflows

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/url"
	"strings"
	"testing"
	"time"

	"orrery"
)

type tenantKey struct{}

// Write makes each record of the worker's log an effect of its level, and keeps it.
func (s *scene) Write(line []byte) (int, error) {
	var record struct{ Level, Handler string }
	check(json.Unmarshal(line, &record))
	if record.Handler != "" {
		s.mu.Lock()
		s.logged += string(line)
		s.mu.Unlock()
		s.note(record.Level)
	}
	return len(line), nil
}

// startListening is like start, with a log and listeners that have effects.
func (s *scene) startListening(options orrery.SubmitOptions, run func(context.Context) (string, error)) {
	note := func(ctx context.Context, event, detail string) {
		attempt := orrery.AttemptOf(ctx)
		equal(s.t, ctx.Value(tenantKey{}), "acme")
		equal(s.t, ctx.Err(), nil)
		s.note(fmt.Sprintf("%s %d/%d %s", event, attempt.Number, attempt.MaxAttempts, detail))
	}
	s.options = orrery.WorkerOptions{
		Logger: slog.New(slog.NewJSONHandler(s, nil)),
		Middleware: func(ctx context.Context, next func(context.Context) error) error {
			return next(context.WithValue(ctx, tenantKey{}, "acme"))
		},
		OnCompleted: func(ctx context.Context, result json.RawMessage) { note(ctx, "completed", string(result)) },
		OnRetry:     func(ctx context.Context, err error) { note(ctx, "retry", orrery.ErrorName(err)) },
		OnFailed: func(ctx context.Context, err error) {
			if errors.Is(err, orrery.ErrTimeout) {
				err = orrery.Named("timeout", err)
			}
			note(ctx, "failed", orrery.ErrorName(err))
		},
	}
	job := s.handle("main", func(ctx context.Context, _ string) (string, error) { return run(ctx) })
	s.job = must(job.Submit(s.t.Context(), s.client, "a secret", &options))
	s.replaceWorker()
	s.t.Cleanup(s.stopWorker)
}

// awaitListeners keeps the effects in order: the next attempt may begin before those of the last are called.
func (s *scene) awaitListeners(ctx context.Context) {
	for strings.Count(s.allEffects(), "retry") < orrery.AttemptOf(ctx).Number-1 && ctx.Err() == nil {
		time.Sleep(time.Millisecond)
	}
}

func TestRetriesAreWarningsAndTheLastFailureIsAnError(t *testing.T) {
	s := newScene(t)
	s.startListening(orrery.SubmitOptions{}, func(ctx context.Context) (string, error) {
		s.awaitListeners(ctx)
		if orrery.AttemptOf(ctx).IsLastAttempt {
			panic("boom")
		}
		return "", errDeclined
	})
	s.fails("WARN, retry 1/3 Error, WARN, retry 2/3 Error, ERROR, failed 3/3 Panic")
	for _, part := range []string{s.job.ID, `"error":"declined"`, `"error":"panic: boom"`, "events_test.go"} {
		contains(t, s.logged, part)
	}
	equal(t, strings.Contains(s.logged, "a secret"), false)
}

func TestListenersHearOnlyOfEnds(t *testing.T) {
	s := newScene(t)
	s.startListening(orrery.SubmitOptions{}, func(ctx context.Context) (string, error) {
		return orrery.WaitFor[string](ctx, "go", nil)
	})
	s.awaitSuspension("go", 1)
	s.signal("go", "on")
	s.completes(`completed 1/3 "on"`)
}

func TestTheNodeSaysWhetherAFailureIsFinal(t *testing.T) {
	noop := orrery.JobType[int, any]{Name: "noop"}
	submitting := func(count int, key string) func(context.Context) (string, error) {
		return func(ctx context.Context) (string, error) {
			for i := range count {
				if _, err := noop.SubmitOnCompletion(ctx, i, &orrery.SubmitOptions{Key: key}); err != nil {
					return "", err
				}
			}
			return "", nil
		}
	}
	declined := func(context.Context) (string, error) { return "", errDeclined }
	for title, c := range map[string]struct {
		options      orrery.SubmitOptions
		run          func(context.Context) (string, error)
		event, inLog string
	}{
		"by NotOn":     {orrery.SubmitOptions{Retry: &orrery.Retry{NotOn: []string{"Error"}}}, declined, "1/3 Error", "declined"},
		"at most once": {orrery.SubmitOptions{AtMostOnce: true}, declined, "1/1 Error", "declined"},
		"a time-out": {
			orrery.SubmitOptions{Timeout: 100 * time.Millisecond, Retry: quickly(1)},
			func(ctx context.Context) (string, error) { <-ctx.Done(); return "", ctx.Err() },
			"1/1 timeout", "timed out",
		},
		"after the handler has succeeded": {orrery.SubmitOptions{}, submitting(2, "same"), "1/3 SubmissionRefused", "already submitted"},
		"too many submissions":            {orrery.SubmitOptions{}, submitting(97, ""), "1/3 SubmissionRefused", "CallEach and SubmitMany"},
	} {
		t.Run(title, func(t *testing.T) {
			s := newScene(t)
			s.startListening(c.options, c.run)
			s.fails("ERROR, failed " + c.event)
			contains(t, s.logged, c.inLog)
		})
	}
}

func TestRetryRulesMatchWrappedErrors(t *testing.T) {
	refused := fmt.Errorf("fetching: %w", &url.Error{Op: "Get", Err: &net.OpError{Op: "dial", Err: errDeclined}})
	joined := errors.Join(errDeclined, &fs.PathError{Err: fs.ErrNotExist})
	for title, c := range map[string]struct {
		err       error
		on, notOn []string
		tries     int
	}{
		"wrapped":            {refused, []string{"OpError"}, nil, 2},
		"with its package":   {refused, []string{"url.Error"}, nil, 2},
		"excluded":           {refused, []string{"url.Error"}, []string{"net.OpError"}, 1},
		"joined":             {joined, nil, []string{"PathError"}, 1},
		"another type":       {joined, []string{"OpError"}, nil, 1},
		"hidden by its name": {orrery.Named("Busy", refused), nil, []string{"OpError", "Error"}, 2},
	} {
		retry := &orrery.Retry{Attempts: 2, Base: time.Millisecond, On: c.on, NotOn: c.notOn}
		for _, where := range []string{"job", "step"} {
			t.Run(title+" in a "+where, func(t *testing.T) {
				s := newScene(t)
				try := func(context.Context) (string, error) { s.note("try"); return "", c.err }
				s.startListening(orrery.SubmitOptions{Retry: retry}, func(ctx context.Context) (string, error) {
					if where == "step" {
						return orrery.StepWith(ctx, "try", try, &orrery.StepOptions[string]{Retry: retry})
					}
					return try(ctx)
				})
				s.awaitEnd(orrery.StateFailed)
				equal(t, s.count("try"), c.tries)
			})
		}
	}
}
