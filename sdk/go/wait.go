package orrery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"time"
	"unicode/utf16"
)

const (
	waitNameMax  = 200
	waitDelayMax = 3653 * 24 * time.Hour
	waitYearEnd  = 2200
)

var signalName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._:@~+=-]{0,199}$`)

// ErrSignalTimeout is wrapped by the error of [WaitFor] when the signal hasn't come in time.
var ErrSignalTimeout = errors.New("the signal did not come in time")

// Sleep suspends the job for d. Meanwhile it holds no slot and uses up no attempt. An empty name
// means "sleep".
//
// To suspend the job, Sleep and the other waits end the handler's goroutine with [runtime.Goexit]:
// deferred functions run, with [ErrSuspended] as the context's cause, and recover returns nil. Later
// the handler is called again from its start, and its steps and waits return their stored results.
//
// Only the handler's own goroutine can wait, and not inside a step. To wait for several things at
// once, start them as futures.
func Sleep(ctx context.Context, name string, d time.Duration) error {
	_, err := StartSleep(ctx, name, d).Get(ctx)
	return err
}

// SleepUntil is like [Sleep], for a point in time.
func SleepUntil(ctx context.Context, name string, t time.Time) error {
	_, err := StartSleepUntil(ctx, name, t).Get(ctx)
	return err
}

// StartSleep starts a [Sleep] without waiting for it.
func StartSleep(ctx context.Context, name string, d time.Duration) *Future[struct{}] {
	return startSleep(ctx, name, nil, func(w *newWait) error { return w.endAfter(d) })
}

// StartSleepUntil starts a [SleepUntil] without waiting for it.
func StartSleepUntil(ctx context.Context, name string, t time.Time) *Future[struct{}] {
	return startSleep(ctx, name, nil, func(w *newWait) error { return w.endAt(t) })
}

// SleepOptions describe the sleep of [SleepWith].
type SleepOptions struct {
	Name  string        // identifies the wait in replays; default: "sleep"
	Key   any           // tells it from other uses of the name; see [StepOptions].Key
	For   time.Duration // how long to sleep
	Until time.Time     // when to wake; excludes For
}

// SleepWith is a [Sleep] or a [SleepUntil] that can have a key.
func SleepWith(ctx context.Context, options SleepOptions) error {
	_, err := StartSleepWith(ctx, options).Get(ctx)
	return err
}

// StartSleepWith starts a [SleepWith] without waiting for it.
func StartSleepWith(ctx context.Context, options SleepOptions) *Future[struct{}] {
	return startSleep(ctx, options.Name, options.Key, func(w *newWait) error {
		switch {
		case options.Until.IsZero():
			return w.endAfter(options.For)
		case options.For != 0:
			return errors.New("set either For or Until, not both")
		}
		return w.endAt(options.Until)
	})
}

func startSleep(ctx context.Context, name string, key any, setEnd func(*newWait) error) *Future[struct{}] {
	terms := newWait{Kind: "sleep", Name: cmp.Or(name, "sleep")}
	invalid := setEnd(&terms)
	return &Future[struct{}]{
		started: startWait(ctx, "Sleep", terms, key, invalid),
		valueOf: func(*waitOutcome) (struct{}, error) { return struct{}{}, nil },
	}
}

// WaitOptions are the options of [WaitFor]. Without Timeout and Deadline it waits for ever.
type WaitOptions struct {
	Name     string        // identifies the wait in replays; default: the signal's name
	Key      any           // tells it from other uses of the name; see [StepOptions].Key
	Timeout  time.Duration // the longest to wait; a negative one has already passed
	Deadline time.Time     // the latest to wait until; excludes Timeout

	// KeylessSignals lets a wait with a Key also take signals without one, as a loop with checkpoints may need.
	KeylessSignals bool
}

// WaitFor returns the body of the job's next signal of this name, and suspends the job like [Sleep]
// until there is one. At the time-out its error wraps [ErrSignalTimeout]. options may be nil.
func WaitFor[T any](ctx context.Context, signal string, options *WaitOptions) (T, error) {
	return StartWaitFor[T](ctx, signal, options).Get(ctx)
}

// StartWaitFor starts a [WaitFor] without waiting for it.
func StartWaitFor[T any](ctx context.Context, signal string, options *WaitOptions) *Future[T] {
	o := cmp.Or(options, &WaitOptions{})
	terms := newWait{Kind: "signal", Name: cmp.Or(o.Name, signal), Check: signal, Signal: signal, takesKeyless: o.KeylessSignals}
	var invalid error
	switch {
	case !signalName.MatchString(signal):
		invalid = errors.New("the name of a signal must be 1 to 200 characters from " +
			"A-Z a-z 0-9 . _ : @ ~ + = -, and begin with a letter or digit")
	case o.KeylessSignals && o.Key == nil:
		invalid = errors.New("KeylessSignals needs a Key, because a wait without one takes such signals anyway")
	case o.Timeout != 0 && !o.Deadline.IsZero():
		invalid = errors.New("set either Timeout or Deadline, not both")
	case o.Timeout != 0:
		invalid = terms.endAfter(o.Timeout)
	case !o.Deadline.IsZero():
		invalid = terms.endAt(o.Deadline)
	}
	s := startWait(ctx, "WaitFor", terms, o.Key, invalid)
	return &Future[T]{
		started: s,
		valueOf: func(outcome *waitOutcome) (body T, err error) {
			if outcome.Result == "" {
				return body, Permanent(Named("SignalTimeoutError", fmt.Errorf("waiting for %q: %w", signal, ErrSignalTimeout)))
			}
			return readOutcome[T](ctx, s.wait.use, fmt.Sprintf("the body of the signal %q", signal), outcome.Result)
		},
	}
}

// CallOptions are the options of [JobType.Call].
type CallOptions struct {
	Name     string        // identifies the wait in replays; default: the JobType's name
	Key      any           // tells it from other uses of the name; see [StepOptions].Key
	Detached bool          // the child goes on when its parent ends
	Job      SubmitOptions // those of the child, without ID, Key and Unique

	// Undo is the job that undoes the completed child if this job fails for good or is cancelled. Make it
	// with [JobType.Undo]: its payload is the child's result. It excludes Detached.
	Undo AnyUndo
}

// Call, in a handler, runs a child job once, and suspends the job like [Sleep] until that has ended.
// If the child fails for good or is cancelled, the error is a [ChildError]. options may be nil.
func (t JobType[P, R]) Call(ctx context.Context, payload P, options *CallOptions) (R, error) {
	return t.StartCall(ctx, payload, options).Get(ctx)
}

// StartCall starts a [JobType.Call] without waiting for it.
func (t JobType[P, R]) StartCall(ctx context.Context, payload P, options *CallOptions) *Future[R] {
	o := cmp.Or(options, &CallOptions{})
	a, _ := attemptIn(ctx, "Call") // startWait says if there is none
	request, requestErr := requestText(t.Request(payload, &o.Job))
	text, payloadErr := childPayload("the payload", payload)
	undo, undoErr := undoOfCall[R](a, o)
	terms := newWait{
		Kind: "call", Name: cmp.Or(o.Name, t.Name), Check: checkOf(t.Name), Request: request, Payload: text, Detached: o.Detached, Undo: undo,
	}
	if o.Name == "" && o.Key == nil {
		// Only its payload tells it from another call that new code has put before it.
		terms.Check = checkOf(text)
	}
	s := startWait(ctx, "Call", terms, o.Key, errors.Join(requestErr, payloadErr, undoErr))
	return &Future[R]{
		started: s,
		valueOf: func(outcome *waitOutcome) (result R, err error) {
			if outcome.Error != nil {
				return result, childError(outcome.Error, "")
			}
			return readOutcome[R](ctx, s.wait.use, "the child's result", outcome.Result)
		},
	}
}

// valueBytesMax is the highest limits.valueKiB. A lower one is for the node to apply.
const valueBytesMax = 2 << 20

func childPayload(what string, payload any) (string, error) {
	text, err := storable(what, payload)
	if len(text) > valueBytesMax {
		return "", fmt.Errorf("%s must be at most %d bytes of JSON (limits.valueKiB), but has %d", what, valueBytesMax, len(text))
	}
	return text, err
}

// Future is a wait that has been started, and whose value is a T.
type Future[T any] struct {
	started
	valueOf func(*waitOutcome) (T, error)
}

// Get waits for the end, and returns what the plain call would.
func (f *Future[T]) Get(ctx context.Context) (value T, err error) {
	if _, err := first(ctx, "Get", f); err != nil {
		return value, err
	}
	return f.valueOf(f.wait.outcome)
}

// AnyFuture is a [Future] of any type.
type AnyFuture interface{ start() started }

// started is a wait, or the reason why it couldn't be started.
type started struct {
	wait *wait
	err  error
}

func (s started) start() started { return s }

// First returns the index of the future that ends first, which is the same one in every replay. The
// others take no signal and don't wake the job, until you wait for them again.
func First(ctx context.Context, futures ...AnyFuture) (int, error) {
	return first(ctx, "First", futures...)
}

func first(ctx context.Context, function string, futures ...AnyFuture) (int, error) {
	waits := make([]*wait, len(futures))
	for i, future := range futures {
		s := future.start()
		if s.err != nil {
			return -1, s.err
		}
		waits[i] = s.wait
	}
	var invalid error
	if len(waits) == 0 {
		invalid = errors.New("it takes one or more futures")
	}
	a, err := attemptThatMayWait(ctx, function, invalid)
	if err != nil {
		return -1, err
	}
	winner, err := a.awaitFirst(unwatched(ctx), waits, theHandler)
	noteLoss(ctx, err)
	return winner, a.obeyHalt(ctx, theHandler, err)
}

func startWait(ctx context.Context, function string, terms newWait, key any, invalid error) started {
	var keyErr error
	terms.Name, terms.key, keyErr = withKey(terms.Name, key)
	invalid = cmp.Or(keyErr, invalid)
	if a, ok := ctx.Value(attemptKey{}).(*attempt); ok && invalid != nil {
		invalid = unlessRepeated(invalid, a.hasBegun(terms))
	}
	if n := chars(terms.Name); invalid == nil && (n == 0 || n > waitNameMax) {
		invalid = fmt.Errorf("its name must have 1 to %d characters", waitNameMax)
	}
	a, err := attemptThatMayWait(ctx, function, invalid)
	if err != nil {
		return started{err: err}
	}
	w, err := a.useWait(&terms)
	noteLoss(ctx, err)
	return started{w, err}
}

// attemptThatMayWait dooms the attempt if the caller must not wait, or its arguments are invalid.
func attemptThatMayWait(ctx context.Context, function string, invalid error) (*attempt, error) {
	a, err := attemptIn(ctx, function)
	if err != nil {
		return nil, err
	}
	if a.suspension.Load() != nil {
		return nil, ErrSuspended
	}
	switch from := callerIn(ctx); {
	case stepIn(ctx) != nil:
		invalid = fmt.Errorf("it was called inside the step %q, but a step can't wait: call it before or after the step", stepIn(ctx).name)
	case from.inStep: // with the context from outside of the step
		invalid = errors.New("it was called inside a step, but a step can't wait: call it before or after the step")
	case !from.onHandler:
		invalid = errors.New("only the handler's own goroutine can wait: to wait for several things at once, " +
			"use StartCall and the other Start functions")
	}
	if invalid != nil {
		return nil, a.refuseWait(fmt.Errorf("%s: %w", function, invalid), false)
	}
	return a, nil
}

func (w *newWait) endAfter(d time.Duration) error {
	if d > waitDelayMax {
		return fmt.Errorf("a wait can take %d days at most", waitDelayMax/(24*time.Hour))
	}
	w.DelayMs = new(max(0, millis(d)))
	return nil
}

func (w *newWait) endAt(t time.Time) error {
	if t.UTC().Year() >= waitYearEnd {
		return fmt.Errorf("a wait must end before the year %d", waitYearEnd)
	}
	w.UntilMs = new(max(0, t.Add(time.Millisecond-1).UnixMilli()))
	return nil
}

// readStored reads a value that another attempt would get again, so its error is permanent.
func readStored[T any](what, text string) (T, error) {
	value, err := decode[T]([]byte(cmp.Or(text, "null")))
	if err != nil {
		return value, Permanent(fmt.Errorf("orrery: can't read %s: %w", what, err))
	}
	return value, nil
}

// chars counts as the node does, in UTF-16 units.
func chars(text string) (n int) {
	for _, r := range text {
		n += utf16.RuneLen(r)
	}
	return n
}

// checkOf returns the length and the FNV-1a hash of text, as the other languages' libraries do.
func checkOf(text string) string {
	units, hash := utf16.Encode([]rune(text)), uint32(0x811c9dc5)
	for _, unit := range units {
		hash = (hash ^ uint32(unit)) * 0x01000193
	}
	return strconv.FormatInt(int64(len(units)), 36) + "." + strconv.FormatUint(uint64(hash), 36)
}
