package manual

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"sync"
	"testing"
	"time"

	"orrery"
)

const hangsAfter = 90 * time.Second

type handle = *orrery.JobHandle[any]

var (
	client  = must(orrery.NewClient(orrery.ClientOptions{URL: os.Getenv("ORRERY_TEST_URL")}))
	quickly = &orrery.Retry{Attempts: 3, Base: time.Millisecond}
	effects ledger
)

// ledger counts effects, one of which fails the first time.
type ledger struct {
	mu      sync.Mutex
	failing string
	counts  map[string]int
}

func (l *ledger) try(effect string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.counts[effect]++; effect == l.failing && l.counts[effect] == 1 {
		return errors.New("503")
	}
	return nil
}

// restart returns the counts so far.
func (l *ledger) restart(failing string) map[string]int {
	l.mu.Lock()
	defer l.mu.Unlock()
	counts := l.counts
	l.failing, l.counts = failing, map[string]int{}
	return counts
}

// step and stepWith take the place of the library's functions in the examples, and count each try as an effect.
func step[T any](ctx context.Context, name string, run func(context.Context) (T, error)) (T, error) {
	return stepWith(ctx, name, run, &orrery.StepOptions[T]{})
}

func stepWith[T any](ctx context.Context, name string, run func(context.Context) (T, error), options *orrery.StepOptions[T]) (T, error) {
	return orrery.StepWith(ctx, name, func(ctx context.Context) (none T, _ error) {
		if err := effects.try(fmt.Sprint(name, " ", options.Key)); err != nil {
			return none, err
		}
		return run(ctx)
	}, options)
}

// serve starts a worker with this handler, and returns a function that submits a job of it.
func serve(t *testing.T, run func(context.Context, string) error) (submit func(payload string) handle) {
	job := orrery.JobType[string, any]{Name: rand.Text(), Retry: quickly}
	worker := must(orrery.NewWorker(client, orrery.WorkerOptions{Logger: slog.New(slog.DiscardHandler), Handlers: []orrery.Handler{
		job.Handle(func(ctx context.Context, payload string) (any, error) { return nil, run(ctx, payload) }),
		getQuote.Handle(func(_ context.Context, carrier string) (int, error) { return 1, effects.try(carrier) }),
	}}))
	check(worker.Start(t.Context()))
	t.Cleanup(func() { _ = worker.Stop(t.Context()) })
	return func(payload string) handle {
		return must(job.Submit(t.Context(), client, payload, &orrery.SubmitOptions{Retry: quickly}))
	}
}

// complete waits for a job's end, and cuts the backoffs of its steps short.
func complete(t *testing.T, job handle) {
	t.Helper()
	for limit := time.Now().Add(hangsAfter); ; time.Sleep(20 * time.Millisecond) {
		switch now := must(job.Get(t.Context())); {
		case now.State == orrery.StateCompleted:
			return
		case now.State.Finished() || now.Error != nil && now.Error.Name == "ReplayMismatchError" || time.Now().After(limit):
			t.Fatalf("the job is %s: %+v\n%s", now.State, now.Error, must(job.Logs(t.Context())))
		case now.State == orrery.StateScheduled && now.RetryingGroup != "":
			_, _ = job.RunNow(t.Context()) // it may have started meanwhile
		}
	}
}

// failEachInTurn runs a workflow without a failure, and then once for each of its effects, which must be the
// only one that comes twice.
func failEachInTurn(t *testing.T, count int, started func(handle), run func(context.Context) error) {
	submit := serve(t, func(ctx context.Context, _ string) error { return run(ctx) })
	runWith := func(failing string) map[string]int {
		effects.restart(failing)
		job := submit("")
		started(job)
		complete(t, job)
		return effects.restart("")
	}
	once := runWith("")
	if len(once) != count {
		t.Fatalf("want %d effects, got %v", count, once)
	}
	for effect := range once {
		once[effect] = 1
	}
	for failing := range once {
		want := maps.Clone(once)
		want[failing] = 2
		if got := runWith(failing); !maps.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}

func errorOf[T any](_ T, err error) error { return err }

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
