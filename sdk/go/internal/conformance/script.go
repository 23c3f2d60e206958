package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"orrery"
)

type script struct {
	Do []action
}

type action struct {
	Op, Text, Name, Message, Queue, Key string
	Pause                               string
	Attempt, Attempts, Times, Count     int
	On                                  []string
	Fresh, Invalid                      bool
	Value, Payload, Collect             json.RawMessage
	Percent                             float64
	Ms, DelayMs                         milliseconds
	RetryAfterMs                        *milliseconds
	Retryable                           *bool
	Do, Else, Catch                     []action
	Branches                            [][]action
	Undo                                *action

	UniqueKey string
	Sends     *sentSignal

	Kind, As, Signal string
	UntilMs          int64
	TimeoutMs        milliseconds
	KeepLate         bool
	Detached         bool
	Items            []json.RawMessage
	Concurrency      int
	MaxFailures      int
	KeylessSignals   bool
	CancelAfterMs    milliseconds
	Of               []action
}

// key returns the option Key of a step or a wait.
func (a action) key() any {
	if a.Key == "" {
		return nil
	}
	return a.Key
}

// interpreter performs the actions of one attempt.
type interpreter struct {
	attempt orrery.Attempt
}

func runScript(ctx context.Context, s script) ([]any, error) {
	return interpreter{attempt: orrery.AttemptOf(ctx)}.run(ctx, s.Do)
}

func (in interpreter) run(ctx context.Context, actions []action) ([]any, error) {
	values, isResumed := []any{}, false
	if slices.ContainsFunc(actions, func(a action) bool { return a.Fresh }) {
		var err error
		if _, isResumed, err = orrery.LastCheckpoint[any](ctx); err != nil {
			return nil, err
		}
	}
	for _, a := range actions {
		if a.Attempt != 0 && a.Attempt != in.attempt.Number || a.Fresh && isResumed {
			continue
		}
		value, err := in.perform(ctx, a)
		if err != nil {
			return nil, err
		}
		if value != nil {
			values = append(values, value)
		}
	}
	return values, nil
}

// perform returns nil for actions that give no value.
func (in interpreter) perform(ctx context.Context, a action) (any, error) {
	switch a.Op {
	case "value":
		return a.Value, nil
	case "repeat":
		return strings.Repeat(a.Text, a.Times), nil
	case "context":
		return in.describe(ctx)
	case "say":
		in.say(a.Text)
	case "log":
		orrery.Logf(ctx, "%s", a.Text)
	case "progress":
		orrery.Progress(ctx, a.Percent)
	case "status":
		orrery.Status(ctx, a.Value)
	case "concurrencyKey":
		return in.attempt.ConcurrencyKey, nil
	case "job":
		return map[string]any{
			"queue": in.attempt.Queue, "tags": orrery.Tags(ctx), "metadata": orrery.Metadata(ctx), "createdAtMs": in.attempt.CreatedAt.UnixMilli(),
		}, nil
	case "pause":
		worker.Pause()
	case "resume":
		worker.Resume()
	case "setConcurrency":
		return nil, worker.SetConcurrency(a.Concurrency)
	case "checkpoint":
		if a.KeepLate {
			ctx = context.WithoutCancel(ctx)
		}
		return nil, orrery.Checkpoint(ctx, a.Value)
	case "sleep":
		select {
		case <-time.After(a.Ms.duration()):
		case <-ctx.Done():
			in.say("stopped")
			return nil, ctx.Err()
		}
	case "hear":
		for !in.hasSaid(a.Text) {
			time.Sleep(5 * time.Millisecond)
		}
	case "ignore":
		time.Sleep(a.Ms.duration())
	case "compute":
		for start := time.Now(); time.Since(start) < a.Ms.duration(); {
			continue
		}
	case "crash":
		os.Exit(137)
	case "fail":
		return nil, failure(a)
	case "postpone":
		switch a.Pause {
		case "queue":
			return nil, orrery.PostponeQueue(a.Ms.duration())
		case "key":
			return nil, orrery.PostponeKey(a.Ms.duration())
		}
		return nil, orrery.Postpone(a.Ms.duration())
	case "submit":
		options := &orrery.SubmitOptions{Queue: a.Queue, Key: a.Key, Delay: a.DelayMs.duration(), Collect: collectOf(a.Collect)}
		a.Sends.addTo(options, a.UniqueKey)
		return anyJob{Name: a.Name}.SubmitOnCompletion(ctx, a.Payload, options)
	case "step":
		options := orrery.StepOptions[[]any]{Key: a.key(), Timeout: a.TimeoutMs.duration(), KeepLateResult: a.KeepLate}
		if a.Attempts > 0 {
			options.Retry = &orrery.Retry{Attempts: a.Attempts, On: a.On, Backoff: "fixed", Base: 50 * time.Millisecond}
		}
		if undo := a.Undo; undo != nil {
			payload := func([]any) json.RawMessage { return undo.Payload }
			options.Undo = orrery.UndoWith(anyJob{Name: undo.Name}, payload, &orrery.SubmitOptions{Queue: undo.Queue})
		}
		return orrery.StepWith(ctx, a.Name, func(ctx context.Context) ([]any, error) { return in.run(ctx, a.Do) }, &options)
	case "current", "cursor":
		return useCurrentStep(ctx, a)
	case "emit":
		return nil, emit(ctx, a)
	case "patched":
		return in.patched(ctx, a)
	case "rethrow":
		values, err := in.run(ctx, a.Do)
		if err != nil {
			_, own := in.run(ctx, a.Catch)
			return nil, cmp.Or(own, err)
		}
		return values, nil
	case "parallel", "settled", "inTurn":
		return in.branches(ctx, a)
	case "try":
		if values, err := in.run(ctx, a.Do); err == nil {
			return values, nil
		}
		return "caught", nil
	case "wait":
		return start(ctx, a).get()
	case "start":
		start(ctx, a)
	case "all", "race":
		return combine(ctx, a)
	case "rescue":
		values, err := in.run(ctx, a.Do)
		if err != nil {
			return map[string]any{"name": orrery.ErrorName(err), "message": err.Error()}, nil
		}
		return values, nil
	case "finally":
		defer orrery.Logf(ctx, "%s", a.Text)
		return in.run(ctx, a.Do)
	case "beside":
		return in.startedBeside(ctx, a)
	default:
		return nil, fmt.Errorf("unknown op %q", a.Op)
	}
	return nil, nil
}

func (in interpreter) patched(ctx context.Context, a action) (any, error) {
	answer, err := orrery.Patched(ctx, a.Name)
	if err != nil {
		return nil, err
	}
	way := a.Else
	if answer {
		way = a.Do
	}
	_, err = in.run(ctx, way)
	return answer, err
}

func (in interpreter) branches(ctx context.Context, a action) (any, error) {
	values, errs := make([]any, len(a.Branches)), make([]error, len(a.Branches))
	var group sync.WaitGroup
	for at, branch := range a.Branches {
		if a.Op == "inTurn" {
			values[at], errs[at] = in.run(ctx, branch)
			continue
		}
		group.Go(func() { values[at], errs[at] = in.run(ctx, branch) })
	}
	group.Wait()
	return values, cmp.Or(errs...)
}

var said sync.Map

func (in interpreter) hasSaid(text string) bool {
	_, isSaid := said.Load(in.attempt.JobID + " " + text)
	return isSaid
}

func (in interpreter) say(text string) {
	said.Store(in.attempt.JobID+" "+text, true)
	printLine(map[string]any{
		"event": "say", "text": text, "jobId": in.attempt.JobID, "attempt": in.attempt.Number, "fence": in.attempt.Fence,
	})
}

func (in interpreter) describe(ctx context.Context) (any, error) {
	checkpoint, _, checkpointErr := orrery.LastCheckpoint[any](ctx)
	parents, parentsErr := orrery.Parents[any](ctx)
	if parents == nil {
		parents = map[string]orrery.Parent[any]{}
	}
	return map[string]any{
		"jobId":          in.attempt.JobID,
		"attempt":        in.attempt.Number,
		"idempotencyKey": in.attempt.IdempotencyKey,
		"fence":          in.attempt.Fence,
		"scheduledForMs": in.attempt.ScheduledFor.UnixMilli(),
		"lastCheckpoint": checkpoint,
		"parents":        parents,
	}, errors.Join(checkpointErr, parentsErr)
}

func useCurrentStep(ctx context.Context, a action) (any, error) {
	step, err := orrery.CurrentStep(ctx)
	if err != nil {
		return nil, err
	}
	if a.Op == "cursor" {
		return nil, step.SaveCursor(a.Value)
	}
	var cursor any
	err = step.Cursor(&cursor)
	return map[string]any{"idempotencyKey": step.IdempotencyKey, "cursor": cursor}, err
}

func emit(ctx context.Context, a action) error {
	var value any = a.Value
	if a.Invalid {
		value = make(chan int)
	} else if a.Times > 0 {
		var text string
		if err := json.Unmarshal(a.Value, &text); err != nil {
			return err
		}
		value = strings.Repeat(text, a.Times)
	}
	for range cmp.Or(a.Count, 1) {
		if err := orrery.Emit(ctx, value); err != nil {
			return err
		}
	}
	return nil
}

func failure(a action) error {
	err := orrery.Named(a.Name, errors.New(a.Message))
	if a.Retryable != nil && !*a.Retryable {
		err = orrery.Permanent(err)
	}
	if a.RetryAfterMs != nil {
		err = orrery.RetryAfter(err, a.RetryAfterMs.duration())
	}
	return err
}
