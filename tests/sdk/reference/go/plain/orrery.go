// Package orrery stands in for the real one in the reference. It stores nothing, and never suspends,
// replays or retries.
package orrery

import (
	"context"
	"encoding/json"
	"errors"
	"iter"
	"reflect"
	"slices"
	"sync"
	"time"
)

var ErrSignalTimeout = errors.New("the signal did not come in time")

type (
	Retry struct {
		Attempts int
		Base     time.Duration
	}
	WaitOptions struct {
		Timeout        time.Duration
		Key            any
		KeylessSignals bool
	}
	SleepOptions struct {
		Name string
		For  time.Duration
		Key  any
	}
	CallOptions struct {
		Name      string
		Key, Undo any
	}
	CallEachOptions struct {
		Concurrency int
		MaxFailures int
		Key         any
	}
	ChildError struct{ Message string }
)

func (e *ChildError) Error() string { return e.Message }

func Permanent(err error) error { return err }

func ErrorName(err error) string { return reflect.TypeOf(err).Name() }

type world struct {
	program  string
	ask      func(map[string]any) (any, error)
	undoable *undoable
}

// undoable has the results of a job's steps and calls that have an undo.
type undoable struct {
	sync.Mutex
	results []any
}

func (u *undoable) add(result any) {
	u.Lock()
	defer u.Unlock()
	u.results = append(u.results, result)
}

type worldKey struct{}

// Plain is the context in which a program runs.
func Plain(program string, ask func(map[string]any) (any, error)) context.Context {
	return context.WithValue(context.Background(), worldKey{}, world{program, ask, &undoable{}})
}

func Step[T any](ctx context.Context, _ string, run func(context.Context) (T, error)) (T, error) {
	return asJSON(run(ctx))
}

type Undo[T any] struct{}

type StepOptions[T any] struct {
	Retry *Retry
	Undo  *Undo[T]
	Key   any
}

func StepWith[T any](ctx context.Context, name string, run func(context.Context) (T, error), options *StepOptions[T]) (T, error) {
	result, err := Step(ctx, name, run)
	if err == nil && options.Undo != nil {
		ctx.Value(worldKey{}).(world).undoable.add(result)
	}
	return result, err
}

type continued struct{ payload any }

func (continued) Error() string { return "the job continues as new" }

func ContinueAsNew(payload any) error { return continued{payload} }

func Checkpoint(context.Context, any) error { return nil }

func LastCheckpoint[T any](context.Context) (value T, ok bool, err error) { return }

func Postpone(time.Duration) error { return nil }

func PostponeQueue(time.Duration) error { return nil }

func FinishSteps(err error) error { return err }

func Patched(context.Context, string) (bool, error) { return true, nil }

type StepHandle struct{}

func CurrentStep(context.Context) (StepHandle, error) { return StepHandle{}, nil }

func (StepHandle) Cursor(any) error { return nil }

func (StepHandle) SaveCursor(any) error { return nil }

func SleepWith(ctx context.Context, o SleepOptions) error { return Sleep(ctx, o.Name, o.For) }

func StartSleepWith(ctx context.Context, o SleepOptions) *Future[struct{}] {
	return StartSleep(ctx, o.Name, o.For)
}

func Sleep(ctx context.Context, _ string, d time.Duration) error {
	time.Sleep(d)
	w := ctx.Value(worldKey{}).(world)
	_, err := w.ask(map[string]any{"op": "slept", "place": w.program, "value": d.Seconds() * 1000})
	return err
}

func StartSleep(ctx context.Context, name string, d time.Duration) *Future[struct{}] {
	return start(func() (struct{}, error) { return struct{}{}, Sleep(ctx, name, d) })
}

func WaitFor[T any](ctx context.Context, signal string, options *WaitOptions) (T, error) {
	return StartWaitFor[T](ctx, signal, options).Get(ctx)
}

// StartWaitFor looks only once: a program causes each signal before the wait that is to get it.
func StartWaitFor[T any](ctx context.Context, signal string, options *WaitOptions) *Future[T] {
	w := ctx.Value(worldKey{}).(world)
	body, err := w.ask(map[string]any{"op": "take", "place": w.program + "." + signal})
	return start(func() (none T, _ error) {
		if body != nil {
			return body.(T), err
		}
		if options == nil || options.Timeout == 0 {
			select {}
		}
		time.Sleep(options.Timeout)
		return none, ErrSignalTimeout
	})
}

type JobType[P, R any] struct {
	Name  string
	Retry *Retry
}

var handlers = map[string]any{}

func (t JobType[P, R]) Handle(run func(context.Context, P) (R, error)) { handlers[t.Name] = run }

func (t JobType[P, R]) Undo(any) *Undo[P] { return &Undo[P]{} }

func (t JobType[P, R]) SubmitOnCompletion(ctx context.Context, payload P, _ any) (string, error) {
	w := ctx.Value(worldKey{}).(world)
	_, err := w.ask(map[string]any{"op": "submitted", "place": w.program, "value": payload})
	return "", err
}

// Call runs a job to its end.
func (t JobType[P, R]) Call(ctx context.Context, payload P, options *CallOptions) (R, error) {
	w := ctx.Value(worldKey{}).(world)
	ctx = Plain(w.program, w.ask)
	payload, _ = asJSON(payload, nil)
	result, err := asJSON(handlers[t.Name].(func(context.Context, P) (R, error))(ctx, payload))
	if err == nil {
		if options != nil && options.Undo != nil {
			w.undoable.add(any(result).([]any)[0])
		}
		return result, nil
	}
	if next, ok := err.(continued); ok {
		w.ask(map[string]any{"op": "continued", "place": w.program})
		return t.Call(ctx, next.payload.(P), nil)
	}
	u := ctx.Value(worldKey{}).(world).undoable
	u.Lock()
	defer u.Unlock()
	for _, done := range slices.Backward(u.results) {
		w.ask(map[string]any{"op": "undo", "place": done})
	}
	return result, &ChildError{err.Error()}
}

func (t JobType[P, R]) StartCall(ctx context.Context, payload P, options *CallOptions) *Future[R] {
	return start(func() (R, error) { return t.Call(ctx, payload, options) })
}

func (t JobType[P, R]) CallEach(ctx context.Context, items iter.Seq2[P, error], options *CallEachOptions) (*FanOut[R], error) {
	batch := &FanOut[R]{}
	for item := range items {
		var result R
		var err error = &ChildError{"skipped"}
		if options.MaxFailures == 0 || batch.Failed < options.MaxFailures {
			result, err = t.Call(ctx, item, nil)
		}
		batch.children = append(batch.children, Child[R]{result, err})
		batch.Total++
		if err != nil {
			batch.Failed++
		}
	}
	return batch, nil
}

type Child[R any] struct {
	Result R
	Err    error
}

type FanOut[R any] struct {
	Total, Failed int
	children      []Child[R]
}

func (f *FanOut[R]) Children(context.Context) iter.Seq2[Child[R], error] { return Items(f.children) }

func Items[P any](items []P) iter.Seq2[P, error] {
	return func(yield func(P, error) bool) {
		for _, item := range items {
			if !yield(item, nil) {
				return
			}
		}
	}
}

type Future[T any] struct {
	done  chan struct{}
	value T
	err   error
}

func start[T any](work func() (T, error)) *Future[T] {
	f := &Future[T]{done: make(chan struct{})}
	go func() {
		defer close(f.done)
		f.value, f.err = work()
	}()
	return f
}

func (f *Future[T]) Get(context.Context) (T, error) {
	<-f.done
	return f.value, f.err
}

func (f *Future[T]) ended() reflect.SelectCase {
	return reflect.SelectCase{Dir: reflect.SelectRecv, Chan: reflect.ValueOf(f.done)}
}

func First(_ context.Context, futures ...interface{ ended() reflect.SelectCase }) (int, error) {
	var cases []reflect.SelectCase
	for _, future := range futures {
		cases = append(cases, future.ended())
	}
	winner, _, _ := reflect.Select(cases)
	return winner, nil
}

func asJSON[T any](value T, err error) (parsed T, _ error) {
	if err != nil {
		return parsed, err
	}
	text, err := json.Marshal(value)
	if err == nil {
		err = json.Unmarshal(text, &parsed)
	}
	return parsed, err
}
