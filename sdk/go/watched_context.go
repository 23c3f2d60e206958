package orrery

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// watchedContext is the context of a handler, or of a step's try. It notes whether their code can hear of its end.
type watchedContext struct {
	context.Context                 // never a watched one, so that a look at this one counts for no other
	outer           *watchedContext // that of the step or handler around it, which its code may have in a closure

	looks   atomic.Int64
	looksMu sync.Mutex  // held while the library takes back a look of its own
	hasLost atomic.Bool // a step or wait has failed in its code after it had ended
}

type watchedContextKey struct{}

// watch takes a context from [unwatched].
func watch(ctx context.Context) *watchedContext {
	return &watchedContext{Context: ctx, outer: watchOf(ctx)}
}

// watchOf returns the innermost one that ctx comes from, or nil.
func watchOf(ctx context.Context) *watchedContext {
	w, _ := ctx.Value(watchedContextKey{}).(*watchedContext)
	return w
}

func (w *watchedContext) Value(key any) any {
	if key == (watchedContextKey{}) {
		return w
	}
	return w.Context.Value(key)
}

// Done is also called by each function that derives a context which ends with this one.
func (w *watchedContext) Done() <-chan struct{} {
	w.looks.Add(1)
	return w.Context.Done()
}

func (w *watchedContext) Deadline() (time.Time, bool) {
	deadline, ok := w.Context.Deadline()
	if ok {
		w.looks.Add(1)
	}
	return deadline, ok
}

// Err tells nothing while it is nil.
func (w *watchedContext) Err() error {
	err := w.Context.Err()
	if err != nil {
		w.looks.Add(1)
	}
	return err
}

// isHeard tells whether it has ended, and the code that has it can know that.
func (w *watchedContext) isHeard() bool {
	w.looksMu.Lock()
	defer w.looksMu.Unlock()
	return w.looks.Load() > 0 && whyStopped(w.Context) != nil
}

// unwatched returns a context like the one that a handler has passed, at which the library can look unnoticed.
func unwatched(ctx context.Context) context.Context {
	w := watchOf(ctx)
	if w == nil || w.Context.Done() == nil {
		return ctx
	}
	w.looksMu.Lock()
	defer w.looksMu.Unlock()
	if ctx.Done() != w.Context.Done() { // it has an end of its own, or none, and so doesn't ask w
		return ctx
	}
	w.looks.Add(-1)
	return withValuesOf{w.Context, ctx}
}

type withValuesOf struct {
	context.Context
	values context.Context
}

func (c withValuesOf) Value(key any) any { return c.values.Value(key) }
