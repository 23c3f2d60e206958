package workflows

import (
	"context"
	"math"
	"strconv"
	"strings"
	"testing"
	"time"

	"orrery"
)

func TestFailureUndoesStepsLastFirstAndARetryRunsThemAgain(t *testing.T) {
	s := newScene(t)
	undo := s.child("undo")
	s.start(func(ctx context.Context) (string, error) {
		must(orrery.StepWith(ctx, "hotel", func(ctx context.Context) (string, error) {
			return orrery.Step(ctx, "room", s.effect("room"))
		}, &options{Undo: undo.Undo(nil)}))
		must(orrery.StepWith(ctx, "flight", func(context.Context) (int, error) {
			return s.note("flight"), nil
		}, &orrery.StepOptions[int]{Undo: orrery.UndoWith(undo, strconv.Itoa, nil)}))
		return orrery.StepWith(ctx, "pay", s.failing("pay", 2), &options{Retry: quickly(2), Undo: undo.Undo(nil)})
	})
	const first = "room, flight, pay, pay, undo 1, undo room"
	s.fails(first)
	s.eventually("the retry", func() bool {
		_, err := s.job.Retry(t.Context())
		return err == nil
	})
	s.completes(first + ", room, flight, pay")
}

func TestCancellingAWaitingJobUndoesItsSteps(t *testing.T) {
	s := newScene(t)
	undo := s.child("undo")
	s.start(func(ctx context.Context) (string, error) {
		must(orrery.StepWith(ctx, "book", s.effect("book"), &options{Undo: undo.Undo(nil)}))
		return orrery.WaitFor[string](ctx, "paid", nil)
	})
	s.awaitSuspension("paid", 1)
	must(s.job.Cancel(t.Context()))
	s.ends(orrery.StateCancelled, "book, undo book")
}

func TestStepThatFinishesAfterTheCancellationIsUndone(t *testing.T) {
	s := newScene(t)
	undo := s.child("undo")
	s.start(func(ctx context.Context) (string, error) {
		return orrery.StepWith(ctx, "book", func(ctx context.Context) (string, error) {
			s.note("book")
			<-ctx.Done()
			return "late", nil
		}, &options{Undo: undo.Undo(nil)})
	})
	s.eventually("the step", func() bool { return s.count("book") == 1 })
	must(s.job.Cancel(t.Context()))
	s.ends(orrery.StateCancelled, "book, undo late")
}

func TestStepThatOutlivesItsFailedHandlerIsUndone(t *testing.T) {
	s := newScene(t)
	undo := s.child("undo")
	s.start(func(ctx context.Context) (string, error) {
		begun := make(chan struct{})
		go orrery.StepWith(ctx, "book", func(context.Context) (string, error) {
			close(begun)
			s.eventually("the handler's end", func() bool { return s.count("returned") == 1 })
			time.Sleep(100 * time.Millisecond) // an attempt that didn't wait would end meanwhile
			return s.effect("book")(ctx)
		}, &options{Undo: undo.Undo(nil)})
		<-begun
		defer s.note("returned")
		return "", orrery.Permanent(errDeclined)
	})
	s.fails("returned, book, undo book")
}

func TestStepWhoseResultCannotBeStoredRunsOnceAndIsUndone(t *testing.T) {
	for name, result := range map[string]any{"no JSON": math.NaN(), "too large": strings.Repeat("x", 2_100_000)} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t)
			undo := orrery.UndoWith(s.child("undo"), func(any) string { return "seat" }, nil)
			s.start(func(ctx context.Context) (string, error) {
				_, err := orrery.StepWith(ctx, "book", func(context.Context) (any, error) {
					s.note("book")
					return result, nil
				}, &orrery.StepOptions[any]{Undo: undo})
				return "", err
			})
			s.fails("book, undo seat")
		})
	}
}

func TestStepWhoseUndoPanicsRunsOnceAndIsNamed(t *testing.T) {
	s := newScene(t)
	undo := orrery.UndoWith(s.child("undo"), func(string) string { panic("no id") }, nil)
	s.start(func(ctx context.Context) (string, error) {
		return orrery.StepWith(ctx, "book", s.effect("book"), &options{Undo: undo})
	})
	contains(t, s.fails("book").Error.Message, `the step "book" has run, but its undo job is invalid`)
}

func TestCallIsUndoneInLineWithStepsAndARetryRunsItAgain(t *testing.T) {
	s := newScene(t)
	undo, flight := s.child("undo").Undo(nil), s.child("flight")
	s.start(func(ctx context.Context) (string, error) {
		must(orrery.StepWith(ctx, "hotel", s.effect("hotel"), &options{Undo: undo}))
		must(flight.Call(ctx, "", &orrery.CallOptions{Key: 7, Undo: undo}))
		return orrery.StepWith(ctx, "pay", s.failing("pay", 1), &options{Retry: quickly(1)})
	})
	const first = "hotel, flight, pay, undo flight, undo hotel"
	s.fails(first)
	s.eventually("the retry", func() bool {
		_, err := s.job.Retry(t.Context())
		return err == nil
	})
	s.completes(first + ", hotel, flight, pay")
}

func TestWrongUndoOfACallIsRefusedBeforeTheChildRuns(t *testing.T) {
	undo := orrery.JobType[string, string]{Name: "undo"}
	for message, wrong := range map[string]*orrery.CallOptions{
		"either Detached or Undo":   {Undo: undo.Undo(nil), Detached: true},
		"make it with JobType.Undo": {Undo: orrery.UndoWith(undo, strings.ToUpper, nil)},
		"whose payload is a string": {Undo: orrery.JobType[int, int]{Name: "undo"}.Undo(nil)},
	} {
		t.Run(message, func(t *testing.T) {
			s := newScene(t)
			book := s.child("book")
			s.start(func(ctx context.Context) (string, error) { return book.Call(ctx, "", wrong) })
			contains(t, s.fails("").Error.Message, message)
		})
	}
}
