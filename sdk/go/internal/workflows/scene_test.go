// Package workflows tests handlers as users write them, against the node at ORRERY_TEST_URL.
// tests/sdk/go_workflows_test.ts starts one.
package workflows

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"orrery"
)

const hangsAfter = 90 * time.Second

var errDeclined = errors.New("declined")

// scene has one test's handlers, its worker, and the effects of their steps.
type scene struct {
	t        *testing.T
	id       string
	client   *orrery.Client
	handlers []orrery.Handler
	worker   *orrery.Worker
	job      *orrery.JobHandle[string]
	slots    int
	options  orrery.WorkerOptions

	mu      sync.Mutex
	effects []string
	calls   map[string]int
	logged  string // by the worker
}

func newScene(t *testing.T) *scene {
	url := os.Getenv("ORRERY_TEST_URL")
	if url == "" {
		t.Skip("ORRERY_TEST_URL names no node")
	}
	t.Parallel()
	return &scene{t: t, id: rand.Text(), client: must(orrery.NewClient(orrery.ClientOptions{URL: url})), calls: map[string]int{}}
}

func quickly(attempts int) *orrery.Retry {
	return &orrery.Retry{Attempts: attempts, Base: time.Millisecond}
}

// handle declares a job. It must come before start.
func (s *scene) handle(name string, run func(context.Context, string) (string, error)) orrery.JobType[string, string] {
	job := orrery.JobType[string, string]{Name: name + "-" + s.id, Retry: quickly(3), Grace: hangsAfter}
	s.handlers = append(s.handlers, job.Handle(run))
	return job
}

// child declares a job whose effect is its name and its payload.
func (s *scene) child(name string) orrery.JobType[string, string] {
	return s.handle(name, func(ctx context.Context, payload string) (string, error) {
		return s.effect(strings.TrimSpace(name + " " + payload))(ctx)
	})
}

// start submits the scene's job, and starts a worker.
func (s *scene) start(run func(context.Context) (string, error)) {
	s.startWith("", func(ctx context.Context, _ string) (string, error) { return run(ctx) })
}

func (s *scene) startWith(payload string, run func(context.Context, string) (string, error)) {
	job := s.handle("main", run)
	s.job = must(job.Submit(s.t.Context(), s.client, payload, &orrery.SubmitOptions{Retry: job.Retry}))
	s.replaceWorker()
	s.t.Cleanup(s.stopWorker)
}

// replaceWorker interrupts what the last worker is running.
func (s *scene) replaceWorker() {
	s.stopWorker()
	options := s.options
	options.Handlers, options.Concurrency = s.handlers, s.slots
	options.Logger = cmp.Or(options.Logger, slog.New(slog.DiscardHandler))
	s.worker = must(orrery.NewWorker(s.client, options))
	check(s.worker.Start(s.t.Context()))
}

func (s *scene) stopWorker() {
	if s.worker != nil {
		ended, cancel := context.WithCancel(context.Background())
		cancel()
		_ = s.worker.Stop(ended)
	}
}

// note records an effect, and returns how often it has happened.
func (s *scene) note(effect string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.effects = append(s.effects, effect)
	s.calls[effect]++
	return s.calls[effect]
}

func (s *scene) effect(name string) func(context.Context) (string, error) { return s.failing(name, 0) }

// failing is a step's function that fails the first so many times.
func (s *scene) failing(name string, times int) func(context.Context) (string, error) {
	return func(context.Context) (string, error) {
		if s.note(name) <= times {
			return "", errDeclined
		}
		return name, nil
	}
}

// step runs a step that can't fail.
func (s *scene) step(ctx context.Context, name string) {
	_, _ = orrery.Step(ctx, name, s.effect(name))
}

func (s *scene) count(effect string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.calls[effect]
}

func (s *scene) allEffects() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return strings.Join(s.effects, ", ")
}

func (s *scene) eventually(what string, holds func() bool) {
	s.t.Helper()
	for limit := time.Now().Add(hangsAfter); !holds(); time.Sleep(25 * time.Millisecond) {
		if time.Now().After(limit) {
			s.t.Fatalf("gave up waiting for %s\n%s", what, s.describe())
		}
	}
}

func (s *scene) describe() string {
	job := must(s.job.Get(s.t.Context()))
	return fmt.Sprintf("effects: %s\njob: %s, %+v\nlog: %s", s.allEffects(), job.State, job.Error, s.log())
}

func (s *scene) log() string { return strings.Join(must(s.job.Logs(s.t.Context())), "\n") }

// awaitSuspension waits until the job is suspended in this use of a wait.
func (s *scene) awaitSuspension(name string, turn int) {
	s.t.Helper()
	s.eventually("the wait "+name, func() bool {
		return slices.ContainsFunc(must(s.job.Timeline(s.t.Context())).Entries, func(entry orrery.TimelineEntry) bool {
			return entry.Name == name && entry.Turn == turn && entry.State == "waiting"
		}) && must(s.job.Get(s.t.Context())).State == orrery.StateScheduled
	})
}

func (s *scene) signal(name, body string) { check(s.job.Signal(s.t.Context(), name, body, nil)) }

func (s *scene) awaitEnd(state orrery.State) (job *orrery.Job) {
	s.t.Helper()
	s.eventually("the job's end", func() bool {
		job = must(s.job.Get(s.t.Context()))
		return job.State.Finished()
	})
	if job.State != state {
		s.t.Fatalf("the job is not %s\n%s", state, s.describe())
	}
	return job
}

// ends checks how the job ends, and all effects in their order.
func (s *scene) ends(state orrery.State, effects string) *orrery.Job {
	s.t.Helper()
	job := s.awaitEnd(state)
	s.eventually("the effects "+effects, func() bool { return len(s.allEffects()) >= len(effects) })
	if s.allEffects() != effects {
		s.t.Fatalf("want the effects %s\n%s", effects, s.describe())
	}
	return job
}

func (s *scene) completes(effects string) *orrery.Job {
	s.t.Helper()
	return s.ends(orrery.StateCompleted, effects)
}

func (s *scene) fails(effects string) *orrery.Job {
	s.t.Helper()
	return s.ends(orrery.StateFailed, effects)
}

// retryOnly retries the job past the work that has followed the error of this step.
func (s *scene) retryOnly(step string) {
	must(s.job.RetryWith(s.t.Context(), orrery.RetryOptions{FromStep: step, OnlyFailed: true}))
}

// strays checks that the job meets a mismatch after these effects, and returns its error.
func (s *scene) strays(effects string) (report *orrery.ErrorReport) {
	s.t.Helper()
	s.eventually("a mismatch", func() bool {
		job := must(s.job.Get(s.t.Context()))
		report = job.Error
		return job.State.Finished() || report != nil && report.Name == "ReplayMismatchError"
	})
	if report == nil || report.Name != "ReplayMismatchError" || s.allEffects() != effects {
		s.t.Fatalf("want a mismatch after the effects %s\n%s", effects, s.describe())
	}
	return report
}

// group is like errgroup.WithContext.
type group struct {
	sync.WaitGroup
	once   sync.Once
	cancel context.CancelCauseFunc
	err    error
}

func newGroup(ctx context.Context) (*group, context.Context) {
	ctx, cancel := context.WithCancelCause(ctx)
	return &group{cancel: cancel}, ctx
}

func (g *group) start(run func() (string, error)) {
	g.Go(func() {
		if _, err := run(); err != nil {
			g.once.Do(func() { g.err = err; g.cancel(err) })
		}
	})
}

func (g *group) join() error {
	g.Wait()
	return g.err
}

func nap(ctx context.Context) error { return orrery.Sleep(ctx, "", time.Millisecond) }

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func equal[T comparable](t *testing.T, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

func contains(t *testing.T, text, part string) {
	t.Helper()
	if !strings.Contains(text, part) {
		t.Errorf("%q doesn't contain %q", text, part)
	}
}
