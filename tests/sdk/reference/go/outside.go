// Command programs runs the programs in Go: as a worker, or with the tag "plain" as the reference.
// This file has what they call. They reach the world through the standard streams.
package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"orrery"
)

type payload struct {
	Run  string          `json:"run"`
	At   any             `json:"at"`
	Tags map[string]bool `json:"tags,omitempty"`
}

// functions is filled by the generated file.
var functions = map[string]func(ctx context.Context, at any, seen *list) error{}

var (
	runJob     = orrery.JobType[payload, any]{Name: "run", Retry: &orrery.Retry{Attempts: 2, Base: ms(2)}}
	limitedJob = orrery.JobType[payload, any]{Name: "limited", Retry: runJob.Retry}
)

func run(ctx context.Context, p payload) (any, error) {
	seen := list{}
	tags := append([]string{}, slices.Sorted(maps.Keys(p.Tags))...)
	err := functions[p.Run](ctx, []any{p.At, tags}, &seen)
	return seen, err
}

var undoJob = orrery.JobType[any, any]{Name: "undo"}

func undo(_ context.Context, done any) (any, error) {
	if ofChild, ok := done.([]any); ok {
		done = ofChild[0]
	}
	return ask(question{"op": "undo", "place": done})
}

type question = map[string]any

type answer struct {
	ID          int
	Value       any
	Error       string
	IsPermanent bool
	Status      int
}

type BankError struct {
	Message string
	Status  int
	Data    map[string]int
}

func (e BankError) Error() string { return e.Message }

type Declined struct{ BankError }

func (e Declined) Unwrap() error { return e.BankError }

func newBankError(message string, status int) error {
	err := BankError{message, status, map[string]int{"status": status}}
	switch status {
	case 402:
		return Declined{err}
	case 403:
		type Declined struct{ BankError }
		return Declined{err}
	}
	return err
}

func bankErrorIn(err error) (found BankError) {
	errors.As(err, &found)
	return found
}

var (
	asking sync.Mutex
	asked  int
	open   = map[int]chan answer{}
)

func send(q question) <-chan answer {
	reply := make(chan answer, 1)
	asking.Lock()
	asked++
	q["id"], open[asked] = asked, reply
	err := json.NewEncoder(os.Stdout).Encode(q)
	asking.Unlock()
	if err != nil {
		panic(err)
	}
	return reply
}

func ask(q question) (any, error) {
	switch a := <-send(q); {
	case a.Error == "":
		return a.Value, nil
	case a.Status != 0:
		return nil, newBankError(a.Error, a.Status)
	case a.IsPermanent:
		return nil, orrery.Permanent(errors.New(a.Error))
	default:
		return nil, errors.New(a.Error)
	}
}

func readAnswers() {
	for input := json.NewDecoder(os.Stdin); ; {
		var a answer
		if input.Decode(&a) != nil {
			os.Exit(0)
		}
		asking.Lock()
		open[a.ID] <- a
		delete(open, a.ID)
		asking.Unlock()
	}
}

type list []any

func (l *list) note(values ...any) { *l = append(*l, values...) }

func (l *list) last() any { return (*l)[len(*l)-1] }

func (l *list) add(value any, err error) error {
	if err == nil {
		l.note(value)
	}
	return err
}

func ms(count float64) time.Duration { return time.Duration(count * float64(time.Millisecond)) }

func setOf(texts ...string) map[string]bool {
	set := map[string]bool{}
	for _, text := range texts {
		set[text] = true
	}
	return set
}

func turned(facts []any, place string, items ...string) []string {
	if !isBusy(facts, place) {
		slices.Reverse(items)
	}
	return items
}

func giving[T any](value T) func(context.Context) (T, error) {
	return func(context.Context) (T, error) { return value, nil }
}

func acting(place string, key ...any) func(context.Context) (any, error) {
	return func(ctx context.Context) (any, error) {
		value, err := ask(question{"op": "act", "place": place, "key": key})
		if isInGroup(ctx) && ctx.Err() != nil { // like a request that is cut off after its effect
			return nil, ctx.Err()
		}
		return value, err
	}
}

const refused = 429.0

// The generated file replaces these, because the interpreter is also built with libraries that lack them.
var (
	postponeQueue = orrery.Postpone
	finishSteps   = func(err error) error { return err }
)

func orPostpone(what string, action func(context.Context) (any, error)) func(context.Context) (any, error) {
	return func(ctx context.Context) (any, error) {
		value, err := action(ctx)
		if value != refused {
			return value, err
		}
		if err = orrery.Postpone(ms(20)); what == "queue" {
			err = postponeQueue(ms(20))
		}
		if isInGroup(ctx) {
			err = finishSteps(err)
		}
		return nil, err
	}
}

func doing(work func(context.Context) error) func(context.Context) (any, error) {
	return func(ctx context.Context) (any, error) { return nil, work(ctx) }
}

func saving(checkpoint int) func(context.Context) (any, error) {
	return doing(func(ctx context.Context) error { return orrery.Checkpoint(ctx, checkpoint) })
}

func factsOf(place string) []any {
	value, _ := ask(question{"op": "facts", "place": place})
	facts, _ := value.([]any)
	return facts
}

// isBusy is true for the first attempt that asks.
func isBusy(facts []any, place string, key ...any) bool {
	value := joined(place, key...)
	if slices.Contains(facts, any(value)) {
		return false
	}
	ask(question{"op": "note", "place": place, "value": value})
	return true
}

func takesNewWay(facts []any, place string, patched func() (bool, error)) (isNew bool, err error) {
	isEdited := slices.Contains(facts, "edited")
	if isEdited {
		isNew, err = patched()
	}
	if err == nil {
		ask(question{"op": "way", "place": place, "isEdited": isEdited, "isNew": isNew})
	}
	return isNew, err
}

func joined(text string, parts ...any) string {
	for _, part := range parts {
		text += fmt.Sprint("/", part)
	}
	return text
}

func hasContinued(at any) bool { return strings.Contains(fmt.Sprint(at), "next") }

func saw(value int, place string, key ...any) {
	ask(question{"op": "saw", "place": place, "key": key, "value": value})
}

func jobs(run string, count int, key ...any) (all []payload) {
	for row := range count {
		all = append(all, payload{Run: run, At: []any{key, row}})
	}
	return all
}

func cursor(run, place string, key ...any) iter.Seq2[payload, error] {
	return func(yield func(payload, error) bool) {
		rows, _ := ask(question{"op": "rows", "place": place, "key": key})
		orrery.Items(jobs(run, int(rows.(float64)), key))(yield)
	}
}

// closing reads the outcomes of a fan-out, and acts.
func closing(batch *orrery.FanOut[any], place string, key ...any) func(context.Context) (any, error) {
	return func(ctx context.Context) (any, error) {
		outcomes := list{}
		for child, err := range batch.Children(ctx) {
			if err != nil {
				return nil, err
			}
			outcomes.note(child.Result, child.Err != nil)
		}
		_, err := acting(place, key)(ctx)
		return outcomes, err
	}
}

// reasonOf is the text of an error, without what a child's error has around it.
func reasonOf(err error) string {
	if child := (*orrery.ChildError)(nil); errors.As(err, &child) {
		return child.Message
	}
	return err.Error()
}

type background struct {
	done  chan struct{}
	value any
	err   error
}

func inBackground(work func() (any, error)) *background {
	b := &background{done: make(chan struct{})}
	go func() {
		defer close(b.done)
		b.value, b.err = work()
	}()
	return b
}

func (b *background) Get(context.Context) (any, error) {
	<-b.done
	return b.value, b.err
}

func linger() { time.Sleep(ms(40)) }

var (
	limiters sync.Map
	permits  atomic.Int64
)

// limited runs branch with one of a limiter's two permits. The world takes a permit back that is lost.
func limited(place string, number int, branch func(seen *list) error) func(seen *list) error {
	found, _ := limiters.LoadOrStore(number, make(chan struct{}, 2))
	limiter := found.(chan struct{})
	return func(seen *list) error {
		limiter <- struct{}{}
		permit, release := permits.Add(1), sync.OnceFunc(func() { <-limiter })
		held := send(question{"op": "hold", "place": place, "permit": permit})
		go func() {
			<-held
			release()
		}()
		defer release()
		defer send(question{"op": "free", "place": place, "permit": permit})
		return branch(seen)
	}
}

type groupKey struct{}

func isInGroup(ctx context.Context) bool { return ctx.Value(groupKey{}) != nil }

// inGroup is like together, but as in errgroup.WithContext, the first error cancels the context and is returned.
func inGroup(ctx context.Context, branches ...func(ctx context.Context, seen *list) error) (any, error) {
	ctx, cancel := context.WithCancelCause(context.WithValue(ctx, groupKey{}, true))
	defer cancel(nil)
	var cancelling []func(seen *list) error
	for _, branch := range branches {
		cancelling = append(cancelling, func(seen *list) error {
			if err := branch(ctx, seen); err != nil {
				cancel(err)
				return context.Cause(ctx)
			}
			return nil
		})
	}
	return together(cancelling...)
}

// together runs each branch in a goroutine, and returns when all have ended.
func together(branches ...func(seen *list) error) (any, error) {
	seen, errs := make([]list, len(branches)), make([]error, len(branches))
	var group sync.WaitGroup
	for at, branch := range branches {
		group.Add(1)
		go func() {
			defer group.Done()
			errs[at] = branch(&seen[at])
		}()
	}
	group.Wait()
	return seen, cmp.Or(errs...)
}
