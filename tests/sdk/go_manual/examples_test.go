// Package manual runs the workflows of the Go manual with each of their steps failing once in turn.
// tests/sdk/go_manual_test.ts puts the examples in place of the comments "manual:", and starts a node.
package manual

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"orrery"
)

type (
	Receipt struct{}
	Booking string
	Trip    struct{}
)

const pages = 3

var (
	due           = map[string]int{"ann": 1, "bob": 2, "cy": 3}
	users         = []string{"a", "b", "c", "d", "e", "f", "g"}
	trip          Trip
	getQuote      = orrery.JobType[string, int]{Name: "quote", Retry: quickly}
	production    = client
	workerOptions = orrery.WorkerOptions{Handlers: []orrery.Handler{fulfilment.Handle(fulfil)}}
)

func pay(context.Context, string, int) (Receipt, error) { return Receipt{}, nil }
func (Trip) Book(context.Context) (Booking, error)      { return "", nil }
func (Booking) Pay(context.Context) (Receipt, error)    { return Receipt{}, nil }
func upload(_ context.Context, page int) error          { return effects.try(fmt.Sprint("upload ", page)) }

// mail is slow, so that a failure comes while others are running.
func mail(context.Context, string) (string, error) {
	time.Sleep(30 * time.Millisecond)
	return "", nil
}

// manual: func fulfil

// manual: func export

// manual: func TestWaitingJobsFit

func payAll(ctx context.Context) error {
	// manual: range due
	return nil
}

func mailAll(ctx context.Context) error {
	// manual: errgroup.Group
}

func bookTrip(ctx context.Context) (Receipt, error) {
	// manual: var unbook
}

func compare(ctx context.Context) (string, error) {
	var receipt Receipt
	// manual: orrery.First
	other, _ := dhl.Get(ctx)
	return fmt.Sprint(price, other, receipt), err
}

// askModel breaks off after its first word, if that effect is the failing one.
func askModel(_ context.Context, question string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		_ = yield("re: ", nil) && yield(question, effects.try("model"))
	}
}

func answer(ctx context.Context, question string) (string, error) {
	// manual: range askModel
}

func watch(ctx context.Context, job handle, show func([]*orrery.StreamEvent)) error {
	// manual: range job.Stream
	return nil
}

func TestStream(t *testing.T) {
	effects.restart("model")
	job := serve(t, func(ctx context.Context, question string) error { return errorOf(answer(ctx, question)) })("why")
	var shown []string
	check(watch(t.Context(), job, func(chunks []*orrery.StreamEvent) {
		shown = nil
		for _, chunk := range chunks {
			shown = append(shown, string(chunk.Value))
		}
	}))
	if text, tries := strings.Join(shown, ""), effects.restart("")["model"]; text != `"re: ""why"` || tries != 2 {
		t.Errorf("%s is shown after %d tries", text, tries)
	}
}

func TestExamples(t *testing.T) {
	for name, example := range map[string]struct {
		run     func(context.Context) error
		signal  string
		effects int
	}{
		"fulfil":  {func(ctx context.Context) error { return errorOf(fulfil(ctx, 7)) }, "approval", 1},
		"loop":    {payAll, "", len(due)},
		"group":   {mailAll, "", len(users)},
		"undo":    {func(ctx context.Context) error { return errorOf(bookTrip(ctx)) }, "", 2},
		"race":    {func(ctx context.Context) error { return errorOf(compare(ctx)) }, "paid", 2},
		"cursors": {func(ctx context.Context) error { return errorOf(orrery.Step(ctx, "export", export)) }, "", pages},
	} {
		t.Run(name, func(t *testing.T) {
			failEachInTurn(t, example.effects, func(job handle) {
				if example.signal != "" {
					check(job.Signal(t.Context(), example.signal, nil, nil))
				}
			}, example.run)
		})
	}
}
