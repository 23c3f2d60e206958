package orrery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"
	"time"
)

// These tests read the reports of Emit. Those in internal/workflows read what a node makes of them.

func answer(ctx context.Context, options *StepOptions[any], run func(context.Context) error) error {
	_, err := StepWith(ctx, "answer", func(ctx context.Context) (any, error) { return nil, run(ctx) }, options)
	return err
}

func (n *fakeNode) runAnswer(options *StepOptions[any], run func(context.Context) error) {
	n.run(assignment{}, func(ctx context.Context) (any, error) { return nil, answer(ctx, options, run) })
}

// streamUntil returns the values and discards before the next report of this kind, and that report. It checks
// their numbers, and that no report goes on after it is full.
func (n *fakeNode) streamUntil(kind string, first int) (entries []string, _ reportBody) {
	n.t.Helper()
	for {
		report := receive(n.t, n.reports)
		if report.Kind == kind {
			return entries, report
		}
		if report.Kind == "emit" {
			equal(n.t, report.First, first+len(entries))
		}
		size := 0
		for i, entry := range report.Entries {
			equal(n.t, i < emitEntriesMax && size < emitCharsFull, true)
			equal(n.t, entry.Discard, entry.Value == "")
			size += chars(entry.Name + entry.Value)
			entries = append(entries, cmp.Or(entry.Value, "discard "+entry.Name))
		}
	}
}

// withWriter calls use with the attempt's mutex.
func withWriter(ctx context.Context, use func(*streamWriter)) {
	a := must(attemptIn(ctx, "test"))
	a.mu.Lock()
	defer a.mu.Unlock()
	use(a.openStream())
}

func TestGoroutinesEmitEachChunkOnceAndInTheirOrder(t *testing.T) {
	const goroutines, each = 8, 700
	node := newFakeNode(t)
	node.runAnswer(nil, func(ctx context.Context) error {
		var group sync.WaitGroup
		for g := range goroutines {
			group.Go(func() {
				for i := range each {
					equal(t, Emit(ctx, []any{g, i, strings.Repeat("é", i/4)}), nil)
				}
			})
		}
		group.Wait()
		return nil
	})
	entries, step := node.streamUntil("step", 1)
	equal(t, len(entries), goroutines*each)
	equal(t, step.Emitted, goroutines*each)
	var next [goroutines]int
	for _, entry := range entries {
		var g, i int
		must(fmt.Sscanf(entry, "[%d,%d", &g, &i))
		equal(t, i, next[g])
		next[g]++
	}
}

func TestChunksGatherUntilAReportIsFullOrAwaited(t *testing.T) {
	node := newFakeNode(t)
	node.runAnswer(nil, func(ctx context.Context) error {
		for _, count := range []int{emitEntriesMax, 3} {
			withWriter(ctx, func(s *streamWriter) { s.sentAt = time.Now().Add(time.Hour) })
			for range count {
				equal(t, Emit(ctx, nil), nil)
			}
		}
		return nil
	})
	for _, count := range []int{emitEntriesMax, 3} {
		_, report := node.streamUntil("emit", 1)
		equal(t, len(report.Entries), count)
	}
}

func TestEmitWaitsOnlyBehindAFullReport(t *testing.T) {
	node := newFakeNode(t)
	arrived, release := make(chan bool, 10), make(chan bool)
	node.judge = func(r reportBody) verdict {
		if r.Kind == "emit" {
			arrived <- true
			<-release
		}
		return verdict{Verdict: verdictOK}
	}
	node.runAnswer(nil, func(ctx context.Context) error {
		_ = Emit(ctx, 1)
		<-arrived
		_ = Emit(ctx, 2)
		go func() {
			for isFull := false; !isFull; time.Sleep(time.Millisecond) {
				withWriter(ctx, func(s *streamWriter) { isFull = s.added == 3 })
			}
			close(release)
		}()
		err := Emit(ctx, strings.Repeat("x", emitCharsFull))
		withWriter(ctx, func(s *streamWriter) { equal(t, s.stored > 0, true) })
		return err
	})
	entries, _ := node.streamUntil("step", 1)
	equal(t, len(entries), 3)
}

func TestAGoroutineThatOutlivesItsTryCannotEmit(t *testing.T) {
	node := newFakeNode(t)
	node.judge = func(r reportBody) verdict {
		v := verdict{Verdict: verdictOK, Begun: true}
		if r.Kind == "wait" {
			v.Ended = []*waitOutcome{{ID: r.Awaited[0], Position: 1}}
		}
		return v
	}
	node.run(assignment{}, func(ctx context.Context) (any, error) {
		var tries []context.Context
		err := answer(ctx, &StepOptions[any]{Retry: &Retry{Base: time.Millisecond}}, func(ctx context.Context) error {
			if tries = append(tries, ctx); len(tries) == 1 {
				return errors.Join(Emit(ctx, 1), io.EOF)
			}
			equal(t, errors.Is(Emit(tries[0], "late"), io.EOF), true)
			return Emit(ctx, 2)
		})
		contains(t, Emit(tries[1], "late").Error(), `step "answer" was refused: the step has ended`)
		return nil, err
	})
	entries, _ := node.streamUntil("completed", 1)
	equal(t, strings.Join(entries, ", "), "1, discard answer, 2")
}

func TestChunksAreDiscardedHoweverAStepFails(t *testing.T) {
	for name, end := range map[string]func(context.Context) (any, error){
		"error":          func(context.Context) (any, error) { return nil, io.EOF },
		"panic":          func(context.Context) (any, error) { panic("boom") },
		"no JSON":        func(context.Context) (any, error) { return func() {}, nil },
		"refused result": func(context.Context) (any, error) { return "refuse", nil },
		"lost chunk":     func(ctx context.Context) (any, error) { _ = Emit(ctx, "\xff"); _ = Emit(ctx, 3); return nil, nil },
	} {
		t.Run(name, func(t *testing.T) {
			node := newFakeNode(t)
			node.judge = func(r reportBody) verdict {
				equal(t, r.Error != nil && r.Emitted > 0, false)
				if r.Result == `"refuse"` {
					return verdict{Verdict: verdictRefused}
				}
				return verdict{Verdict: verdictOK}
			}
			node.run(assignment{}, func(ctx context.Context) (any, error) {
				func() {
					defer func() { _ = recover() }()
					_, _ = Step(ctx, "first", func(ctx context.Context) (any, error) { _ = Emit(ctx, 1); return end(ctx) })
				}()
				return nil, answer(ctx, nil, func(ctx context.Context) error { return Emit(ctx, 2) })
			})
			entries, _ := node.streamUntil("completed", 1)
			equal(t, strings.Join(entries, ", "), "1, discard first, 2")
		})
	}
}

func TestALateResultHasAllItsChunks(t *testing.T) {
	node := newFakeNode(t)
	node.runAnswer(&StepOptions[any]{Timeout: time.Millisecond, KeepLateResult: true}, func(ctx context.Context) error {
		<-ctx.Done()
		equal(t, Emit(ctx, 1), ErrStepTimeout)
		return nil
	})
	entries, step := node.streamUntil("step", 1)
	equal(t, fmt.Sprint(entries, step.Emitted, step.Result), "[1] 1null")
}

func TestALateResultFailsAStepWhoseFirstChunkIsLateToo(t *testing.T) {
	node := newFakeNode(t)
	node.runAnswer(&StepOptions[any]{Timeout: time.Millisecond}, func(ctx context.Context) error {
		<-ctx.Done()
		equal(t, Emit(ctx, 1), ErrStepTimeout)
		return nil
	})
	_, end := node.streamUntil("failed", 1)
	equal(t, end.Error.Name, "StepTimeoutError")
}

func TestAResultAfterTheHandlersOwnCancellationIsDiscarded(t *testing.T) {
	node := newFakeNode(t)
	node.run(assignment{}, func(ctx context.Context) (any, error) {
		group, cancel := context.WithCancelCause(ctx)
		equal(t, answer(group, nil, func(ctx context.Context) error {
			defer cancel(io.EOF) // as an errgroup does when another goroutine fails
			return Emit(ctx, 1)
		}), io.EOF)
		return nil, answer(ctx, &StepOptions[any]{Key: 2}, func(ctx context.Context) error { return Emit(ctx, 2) })
	})
	entries, _ := node.streamUntil("completed", 1)
	equal(t, strings.Join(entries, ", "), "1, discard answer, 2")
}

func TestEachTryWithADroppedResultHasItsUndo(t *testing.T) {
	node, tries := newFakeNode(t), 0
	node.run(assignment{}, func(ctx context.Context) (any, error) {
		return StepWith(ctx, "book", func(ctx context.Context) (int, error) {
			tries++
			_ = Emit(ctx, tries)
			<-ctx.Done()
			return tries, nil
		}, &StepOptions[int]{
			Timeout: time.Millisecond,
			Retry:   &Retry{Attempts: 2, Base: time.Millisecond},
			Undo:    JobType[int, NoResult]{Name: "unbook"}.Undo(nil),
		})
	})
	_, undo := node.streamUntil("undo", 1)
	equal(t, undo.Payload, "1")
}

func TestAnInvalidChunkFailsItsStepForGood(t *testing.T) {
	for want, value := range map[string]any{
		"262145 characters": strings.Repeat("x", chunkCharsMax-1), "not UTF-8": "\xc3", "unsupported type": make(chan int),
	} {
		t.Run(want, func(t *testing.T) {
			node := newFakeNode(t)
			node.runAnswer(&StepOptions[any]{Retry: &Retry{}}, func(ctx context.Context) error {
				equal(t, Emit(ctx, strings.Repeat("x", chunkCharsMax-2)), nil)
				_ = Emit(ctx, value)
				return io.EOF
			})
			_, end := node.streamUntil("failed", 1)
			equal(t, end.Error.Name, "StepRefusedError")
			contains(t, end.Error.Message, want)
			equal(t, end.allowsRetry(), false)
		})
	}
}

func TestEmitNeedsTheContextOfAStep(t *testing.T) {
	contains(t, Emit(t.Context(), 1).Error(), "needs the context of a handler")
	node := newFakeNode(t)
	node.run(assignment{}, func(outer context.Context) (any, error) {
		contains(t, Emit(outer, 1).Error(), `orrery.Step(ctx, "answer"`)
		return nil, answer(outer, nil, func(context.Context) error { return Emit(outer, 1) })
	})
	entries, end := node.streamUntil("failed", 1)
	equal(t, len(entries), 0)
	contains(t, end.Error.Message, "inside a step, with the context that the step's function gets")
	equal(t, end.allowsRetry(), false)
}

func TestARefusedStreamFailsTheAttemptWhateverItCatches(t *testing.T) {
	for _, retryable := range []bool{false, true} {
		t.Run(fmt.Sprint(retryable), func(t *testing.T) {
			node := newFakeNode(t)
			node.judge = func(r reportBody) verdict {
				equal(t, r.Kind == "step", false)
				if r.Kind == "emit" {
					return verdict{Verdict: verdictRefused, Message: "it is full", Retryable: retryable}
				}
				return verdict{Verdict: verdictOK}
			}
			node.run(assignment{}, func(ctx context.Context) (any, error) {
				for range 2 {
					err := answer(ctx, nil, func(ctx context.Context) error { _ = Emit(ctx, 1); return nil })
					equal(t, ErrorName(err), "StepRefusedError")
				}
				return nil, nil
			})
			entries, end := node.streamUntil("failed", 1)
			equal(t, len(entries), 1)
			equal(t, end.Error.Message, "the stream was refused: it is full")
			equal(t, end.allowsRetry(), retryable)
		})
	}
}

func TestAStaleAttemptStopsEmitting(t *testing.T) {
	node, ended := newFakeNode(t), make(chan error)
	node.judge = func(reportBody) verdict { return verdict{Verdict: verdictStale} }
	node.runAnswer(nil, func(ctx context.Context) (err error) {
		for err == nil {
			err = Emit(context.WithoutCancel(ctx), 1)
		}
		ended <- err
		return err
	})
	equal(t, receive(t, ended), ErrAttemptEnded)
}
