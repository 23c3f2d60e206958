package orrery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
)

const chunkCharsMax = 256 << 10

// Emit adds a chunk to the job's stream, which [JobHandle.Stream] reads: a value of up to 262,144 characters as
// JSON. It needs the context that a step's function gets, and the chunk belongs to that step. If the step's try
// fails, readers are told to discard its chunks. A value that can't be stored fails the step for good, even if
// its function ignores the error.
//
// Emit waits only if chunks come faster than the node stores them. A step's chunks are durable before its result.
// The goroutines of a step may call Emit side by side, until the step's function returns.
//
// Once ctx has ended, Emit returns its cause. It adds the chunk all the same, because the step may have
// [StepOptions].KeepLateResult.
func Emit(ctx context.Context, value any) error {
	a, err := attemptIn(ctx, "Emit")
	if err != nil {
		return err
	}
	try, _ := ctx.Value(tryOutputKey{}).(*tryOutput)
	if try == nil || try.step != stepIn(ctx) {
		a.mu.Lock()
		defer a.mu.Unlock()
		return a.doom(stepRefusal(errors.New("orrery: Emit must be called inside a step, with the context that the step's function gets, " +
			"so that the text of a failed try can be taken back: " +
			`orrery.Step(ctx, "answer", func(ctx context.Context) (any, error) { return nil, orrery.Emit(ctx, value) })`)))
	}
	text, invalid := storable("it", value)
	if size := chars(text); size > chunkCharsMax {
		invalid = fmt.Errorf("it has %d characters as JSON, but can have %d: emit it in parts", size, chunkCharsMax)
	}
	ctx = unwatched(ctx)
	return cmp.Or(a.emit(ctx, try, text, invalid), context.Cause(ctx))
}

// tryOutput is what one try of a step has emitted. Its context has it, so that a goroutine which outlives the
// try can't add to the next one. The attempt's mutex guards it.
type tryOutput struct {
	step        *runningStep
	last        int   // the number of its last chunk; 0 if it has none, or they are discarded
	failure     error // why it has failed, or is bound to
	hasReturned bool  // its function has
	hasChunks   bool  // it has emitted, or a step inside it has, perhaps in an earlier attempt
	isDropped   bool  // its late result is

	ctx        *watchedContext // the one that its function gets
	wasRefused bool            // the log says that something it saved or submitted was
}

type tryOutputKey struct{}

func (a *attempt) emit(ctx context.Context, try *tryOutput, text string, invalid error) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	step := try.step
	switch {
	case step.isAbandoned:
		return ErrSuspended
	case try.failure != nil:
		return try.failure
	case try.hasReturned:
		return chunkRefused(step, errors.New("the step has ended; wait for its goroutines before its function returns"))
	case invalid != nil:
		try.failure = chunkRefused(step, invalid)
		return try.failure
	}
	stream := a.openStream()
	if stream.broken != nil {
		try.failure = stream.broken
		return try.failure
	}
	try.last = stream.add(streamEntry{Name: step.name, Turn: step.turn, Value: text})
	noteChunks(step)
	return stream.awaitRoom()
}

// callEmitting calls the step's function with a context for [Emit]. A try that has lost a chunk fails, whatever
// the function returns.
func (a *attempt) callEmitting(ctx context.Context, step *runningStep) (string, error) {
	try := &tryOutput{step: step, ctx: watch(ctx)}
	a.mu.Lock()
	step.output = try
	a.mu.Unlock()
	result, err := a.callInTime(context.WithValue(ctx, tryOutputKey{}, try), step)
	a.mu.Lock()
	defer a.mu.Unlock()
	try.hasReturned = true
	return result, cmp.Or(try.failure, err)
}

// storeChunks waits until those of the step's try are durable. It returns the number of the last one, or 0.
func (a *attempt) storeChunks(step *runningStep) (int, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	last := step.output.last
	if last == 0 {
		return 0, nil
	}
	return last, a.stream.awaitStored(last)
}

// discardChunks takes back what the step's latest try has emitted. why is nil after a panic.
func (a *attempt) discardChunks(step *runningStep, why error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	try := step.output
	if try == nil {
		return
	}
	if try.last > 0 && a.stream.broken == nil {
		a.stream.add(streamEntry{Name: step.name, Turn: step.turn, Discard: true})
	}
	if why == errHalting {
		why = ErrSuspended
	}
	try.last, try.failure, try.hasReturned = 0, cmp.Or(try.failure, why), true
}

func chunkRefused(step *runningStep, why error) error {
	return stepRefusal(fmt.Errorf("a chunk of step %q was refused: %w", step.name, why))
}
