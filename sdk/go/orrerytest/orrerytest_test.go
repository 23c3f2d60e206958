package orrerytest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"reflect"
	"runtime"
	"strings"
	"testing"
	"time"

	"orrery"
)

var (
	mail = orrery.JobType[string, orrery.NoResult]{Name: "mail", Queue: "post"}
	bill = orrery.JobType[int, int]{Name: "bill"}
)

func equal[T any](t *testing.T, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func errorOf[T any](_ T, err error) error { return err }

func one(context.Context) (int, error) { return 1, nil }

func handlerOf(run func(context.Context) error) orrery.Handler {
	return bill.HandleNoResult(func(ctx context.Context, _ int) error { return run(ctx) })
}

func TestRunRecordsWhatAHandlerDoes(t *testing.T) {
	var inner, outer string
	got := Run(t, bill.Handle(func(ctx context.Context, cents int) (int, error) {
		orrery.Logf(ctx, "billing %d", cents)
		isNew, patchErr := orrery.Patched(ctx, "fee")
		equal(t, isNew, true)
		_, caught := orrery.Step(ctx, "try", func(ctx context.Context) (int, error) { return 0, io.EOF })
		equal(t, errors.Is(caught, io.EOF), true)
		sum, stepErr := orrery.StepWith(ctx, "charge", func(ctx context.Context) (_ int, err error) {
			step, _ := orrery.CurrentStep(ctx)
			equal(t, step.SaveCursor(1), nil)
			inner, err = mail.SubmitOnCompletion(ctx, "ann", nil)
			return cents + 1, err
		}, &orrery.StepOptions[int]{Key: 7, Undo: bill.Undo(nil)})
		orrery.Progress(ctx, 40)
		orrery.Status(ctx, "charged")
		var err error
		outer, err = mail.SubmitOnCompletion(ctx, "bob", &orrery.SubmitOptions{Delay: time.Second})
		return sum, errors.Join(patchErr, stepErr, err)
	}), 41, nil)
	equal(t, got, Outcome{
		Result: []byte("42"), Steps: []string{"charge [key 7]"}, Logs: []string{"billing 41"}, Progress: 40, Status: []byte(`"charged"`),
		Submitted: []Submission{
			{inner, "mail", []byte(`"ann"`), object{"queue": "post"}},
			{outer, "mail", []byte(`"bob"`), object{"queue": "post", "delay": 1000.0}},
		},
	})
}

func TestRunHasTheChunksThatAReaderKeeps(t *testing.T) {
	got := Run(t, handlerOf(func(ctx context.Context) error {
		answer := func(ctx context.Context, name string, end func(context.Context) error) error {
			return errorOf(orrery.Step(ctx, name, func(ctx context.Context) (int, error) {
				return 0, errors.Join(orrery.Emit(ctx, name), end(ctx))
			}))
		}
		_ = answer(ctx, "caught", func(context.Context) error { return io.EOF })
		_ = answer(ctx, "kept", func(ctx context.Context) error { return orrery.Emit(ctx, 2) })
		return answer(ctx, "outer", func(ctx context.Context) error {
			return errors.Join(answer(ctx, "inner", func(context.Context) error { return nil }), io.ErrClosedPipe)
		})
	}), 0, nil)
	equal(t, errors.Is(got.Err, io.ErrClosedPipe), true)
	equal(t, fmt.Sprintf("%s", got.Emitted), `["kept" 2 "inner"]`)
}

func TestRunPassesItsOptionsOn(t *testing.T) {
	type key struct{}
	job := mail
	job.Retry, job.Defaults = &orrery.Retry{Attempts: 5}, &orrery.SubmitOptions{Metadata: map[string]string{"a": "1"}}
	got := Run(t, job.HandleNoResult(func(ctx context.Context, _ string) error {
		a := orrery.AttemptOf(ctx)
		orrery.Logf(ctx, "%v", []any{a.Queue, a.Number, a.MaxAttempts, a.ConcurrencyKey, orrery.Tags(ctx), orrery.Metadata(ctx), ctx.Value(key{})})
		submitted := errorOf(mail.SubmitOnCompletion(ctx, "ann", nil))
		page, _, err := orrery.LastCheckpoint[int](ctx)
		return errors.Join(submitted, err, orrery.Checkpoint(ctx, page+1))
	}), "", &Options{
		Attempt: 4, Checkpoint: 8, Tags: []string{"t"}, Metadata: map[string]string{"b": "2"}, ConcurrencyKey: "acme",
		Middleware: func(ctx context.Context, next func(context.Context) error) error {
			return next(context.WithValue(ctx, key{}, "wrapped"))
		},
	})
	equal(t, Payloads(t, got.Submitted, mail), []string{"ann"})
	got.Submitted = nil
	equal(t, got, Outcome{Result: []byte("null"), Checkpoint: []byte("9"), Logs: []string{"[post 4 5 acme [t] map[a:1 b:2] wrapped]"}})
}

func TestRunHasACheckpointOnlyIfItIsGivenOne(t *testing.T) {
	for checkpoint, want := range map[any]bool{nil: false, 0: true} {
		equal(t, Run(t, handlerOf(func(ctx context.Context) error {
			_, ok, err := orrery.LastCheckpoint[int](ctx)
			equal(t, ok, want)
			return err
		}), 1, &Options{Checkpoint: checkpoint}).Err, nil)
	}
}

func TestRunReturnsTheHandlersErrorAndNoSubmissions(t *testing.T) {
	for _, want := range []Outcome{
		{Err: io.EOF},
		{Err: orrery.Permanent(io.EOF), Permanent: true},
		{Err: orrery.RetryAfter(io.EOF, time.Hour), Delay: time.Hour},
		{Err: orrery.Postpone(time.Hour), Postponed: true, Delay: time.Hour},
	} {
		equal(t, Run(t, handlerOf(func(ctx context.Context) error {
			equal(t, errorOf(mail.SubmitOnCompletion(ctx, "ann", nil)), nil)
			return want.Err
		}), 1, nil), want)
	}
}

func TestRunFailsAnAttemptAsAWorkerDoes(t *testing.T) {
	hasty := orrery.JobType[int, int]{Name: "hasty", Timeout: time.Millisecond, Grace: time.Millisecond}
	twice := mail.HandleNoResult(func(ctx context.Context, _ string) error {
		return errors.Join(errorOf(orrery.Step(ctx, "twice", one)), errorOf(orrery.Step(ctx, "twice", one)))
	})
	for want, got := range map[string]Outcome{
		"invalid payload": Run(t, handlerOf(nil), "text", nil),
		"panic: boom":     Run(t, handlerOf(func(context.Context) error { panic("boom") }), 1, nil),
		"timed out":       Run(t, hasty.HandleNoResult(func(context.Context, int) error { <-t.Context().Done(); return nil }), 1, nil),
		`"twice"`:         Run(t, twice, "", nil),
	} {
		if !strings.Contains(fmt.Sprint(got.Err), want) {
			t.Errorf("got %v, want %s", got.Err, want)
		}
	}
}

// failingTest keeps a failure from the real test.
type failingTest struct {
	testing.TB
	message string
}

func (f *failingTest) Errorf(format string, args ...any) { f.message = fmt.Sprintf(format, args...) }
func (f *failingTest) Fatalf(format string, args ...any) { f.Errorf(format, args...); runtime.Goexit() }

func failsWith(t *testing.T, want string, test func(testing.TB)) {
	t.Helper()
	f, done := &failingTest{TB: t}, make(chan struct{})
	go func() { defer close(done); test(f) }()
	if <-done; !strings.Contains(f.message, want) {
		t.Errorf("got the failure %q, want %q", f.message, want)
	}
}

func TestWhatNeedsANodeFailsTheTest(t *testing.T) {
	for want, run := range map[string]func(context.Context) error{
		`the sleep "nap"`:   func(ctx context.Context) error { _ = orrery.Sleep(ctx, "nap", time.Hour); return nil },
		`the signal "paid"`: func(ctx context.Context) error { return errorOf(orrery.WaitFor[int](ctx, "paid", nil)) },
		`the call "mail"`:   func(ctx context.Context) error { return errorOf(mail.Call(ctx, "", nil)) },
		"CallEach":          func(ctx context.Context) error { return errorOf(bill.CallEach(ctx, orrery.Items([]int{1}), nil)) },
		"ContinueAsNew":     func(context.Context) error { return orrery.ContinueAsNew(2) },
		`the sleep "pay (retry)"`: func(ctx context.Context) error {
			fail := func(context.Context) (int, error) { return 0, io.EOF }
			return errorOf(orrery.StepWith(ctx, "pay", fail, &orrery.StepOptions[int]{Retry: &orrery.Retry{}}))
		},
	} {
		failsWith(t, want+" needs a real node", func(t testing.TB) { Run(t, handlerOf(run), 1, nil) })
	}
	failsWith(t, "GET /job/j needs a real node", func(t testing.TB) { _, _ = bill.Job(NewRecorder(t).Client, "j").Result(t.Context()) })
	failsWith(t, "can't be sent as JSON", func(t testing.TB) { Run(t, handlerOf(nil), io.EOF, nil) })
}

func TestRecorderHasAllJobsInOrder(t *testing.T) {
	recorder, unique := NewRecorder(t), &orrery.SubmitOptions{Unique: &orrery.Unique{Key: "k"}}
	job, err := mail.Submit(t.Context(), recorder.Client, "a", nil)
	check(t, err)
	check(t, errorOf(recorder.Client.SubmitMany(t.Context(), []orrery.JobRequest{
		bill.Request(1<<60+1, nil), mail.Request("b", nil), mail.Request("c", unique), mail.Request("d", unique),
	})))
	jobs := recorder.Submitted()
	equal(t, jobs[0], Submission{job.ID, "mail", []byte(`"a"`), object{"queue": "post"}})
	equal(t, Payloads(t, jobs, mail), []string{"a", "b", "c", "d"})
	equal(t, Payloads(t, jobs, bill), []int{1<<60 + 1})
}

func TestAHandlerThatCollectsNeverGetsABareItem(t *testing.T) {
	digest := orrery.JobType[string, []string]{Name: "digest", Collect: &orrery.Collect{Wait: time.Minute}}
	handler := digest.HandleList(func(_ context.Context, items []string) ([]string, error) { return items, nil })
	for want, payload := range map[string]any{`["a","b"]`: []string{"a", "b"}, `["a"]`: "a"} {
		if outcome := Run(t, handler, payload, nil); string(outcome.Result) != want {
			t.Errorf("got %s and %v, want %s", outcome.Result, outcome.Err, want)
		}
	}
}

func TestAStepThatHasEmittedCannotSaveItsPlace(t *testing.T) {
	for _, place := range []string{"cursor", "checkpoint"} {
		got := Run(t, handlerOf(func(ctx context.Context) error {
			return errorOf(orrery.Step(ctx, "export", func(ctx context.Context) (int, error) {
				equal(t, orrery.Emit(ctx, 0), nil)
				if place == "checkpoint" {
					return 0, orrery.Checkpoint(ctx, 1)
				}
				step, _ := orrery.CurrentStep(ctx)
				return 0, step.SaveCursor(1)
			}))
		}), 1, nil)
		equal(t, strings.Contains(fmt.Sprint(got.Err), "has emitted and then saves a "+place), true)
	}
}
