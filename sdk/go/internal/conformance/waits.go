package main

import (
	"context"
	"errors"
	"time"

	"orrery"
)

// begun is a started wait, and a function that waits for the value that it gives in a script.
type begun struct {
	future orrery.AnyFuture
	get    func() (any, error)
}

func start(ctx context.Context, a action) begun {
	job := orrery.SubmitOptions{Queue: a.Queue}
	if a.CancelAfterMs != 0 {
		job.SLA = &orrery.SLA{CancelAfter: a.CancelAfterMs.duration()}
	}
	switch a.Kind {
	case "signal":
		future := orrery.StartWaitFor[any](ctx, a.Signal, &orrery.WaitOptions{Name: a.As, Key: a.key(), Timeout: a.TimeoutMs.duration(), KeylessSignals: a.KeylessSignals})
		return begun{future, func() (any, error) {
			body, err := future.Get(ctx)
			if errors.Is(err, orrery.ErrSignalTimeout) {
				return "timed out", nil
			}
			return map[string]any{"body": body}, err
		}}
	case "call":
		options := &orrery.CallOptions{Name: a.As, Key: a.key(), Detached: a.Detached, Job: job}
		if undo := a.Undo; undo != nil {
			options.Undo = anyJob{Name: undo.Name}.Undo(&orrery.SubmitOptions{Queue: undo.Queue})
		}
		future := anyJob{Name: a.Name}.StartCall(ctx, a.Payload, options)
		return begun{future, func() (any, error) { return future.Get(ctx) }}
	case "each":
		options := &orrery.CallEachOptions{Name: a.As, Key: a.key(), Concurrency: a.Concurrency, MaxFailures: a.MaxFailures, Job: job}
		future := anyJob{Name: a.Name}.StartCallEach(ctx, orrery.Items(a.Items), options)
		return begun{future, func() (any, error) {
			batch, err := future.Get(ctx)
			if err != nil {
				return nil, err
			}
			results, indexes := []any{}, []int{}
			for child, err := range batch.Children(ctx) {
				if child.Skipped() {
					indexes = append(indexes, child.Index)
				}
				if err != nil {
					return nil, err
				} else if child.Err != nil {
					results = append(results, orrery.ErrorName(child.Err))
				} else {
					results = append(results, child.Result)
				}
			}
			given := map[string]any{"total": batch.Total, "failed": batch.Failed, "results": results}
			if a.MaxFailures != 0 {
				given["completed"], given["skipped"], given["indexes"] = batch.Completed, batch.Skipped, indexes
			}
			return given, nil
		}}
	}
	var future *orrery.Future[struct{}]
	if a.UntilMs != 0 && a.Key != "" {
		future = orrery.StartSleepWith(ctx, orrery.SleepOptions{Name: a.As, Key: a.Key, Until: time.UnixMilli(a.UntilMs)})
	} else if a.UntilMs != 0 {
		future = orrery.StartSleepUntil(ctx, a.As, time.UnixMilli(a.UntilMs))
	} else {
		future = orrery.StartSleepWith(ctx, orrery.SleepOptions{Name: a.As, Key: a.key(), For: a.Ms.duration()})
	}
	return begun{future, func() (any, error) {
		_, err := future.Get(ctx)
		return "slept", err
	}}
}

func combine(ctx context.Context, a action) (any, error) {
	var waits []begun
	var futures []orrery.AnyFuture
	for _, one := range a.Of {
		wait := start(ctx, one)
		waits, futures = append(waits, wait), append(futures, wait.future)
	}
	if a.Op == "race" {
		winner, err := orrery.First(ctx, futures...)
		if err != nil {
			return nil, err
		}
		return waits[winner].get()
	}
	values := []any{}
	for _, wait := range waits {
		value, err := wait.get()
		if err != nil {
			return nil, err
		}
		values = append(values, value)
	}
	return values, nil
}

func (in interpreter) startedBeside(ctx context.Context, a action) (any, error) {
	wait := start(ctx, a.Of[0])
	values, err := in.run(ctx, a.Do)
	if err != nil {
		return nil, err
	}
	value, err := wait.get()
	return append(values, value), err
}
