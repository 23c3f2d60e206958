package orrery

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"strings"
	"syscall"
	"testing"
	"time"
)

func TestCopyOfAnErrorWarnsOnlyWhereItMayDifferFromTheOriginal(t *testing.T) {
	is := func(target error) func(error) { return func(err error) { _ = errors.Is(err, target) } }
	as := func(target any) func(error) { return func(err error) { _ = errors.As(err, target) } }
	missing, wrapped := &fs.PathError{Op: "open", Err: syscall.ENOENT}, fmt.Errorf("reading: %w", io.EOF)
	deep := wrapped
	for range errorReportsMax {
		deep = fmt.Errorf("in: %w", deep)
	}
	for name, c := range map[string]struct {
		err  error
		ask  func(error)
		want string
	}{
		"same text":            {wrapped, is(io.EOF), "they have the same text"},
		"other text":           {wrapped, is(io.ErrClosedPipe), ""},
		"own method Is":        {missing, is(fs.ErrNotExist), "might have in the original"},
		"too deep":             {deep, is(io.EOF), "might have in the original"},
		"Orrery's error":       {ErrStepTimeout, is(ErrStepTimeout), ""},
		"its type":             {Named("Missing", missing), as(new(*fs.PathError)), `a *fs.PathError in the error of the step "pay",`},
		"another type":         {missing, as(new(*net.OpError)), ""},
		"its interface":        {context.DeadlineExceeded, as(new(net.Error)), "a net.Error"},
		"interface of a plain": {wrapped, as(new(net.Error)), ""},
		"named and returned":   {&ChildError{}, func(err error) { ErrorName(err); endOf(err) }, ""},
	} {
		got := ""
		report := withLosses(endOf(c.err).Error, c.err)
		c.ask(&errorCopy{report, use{kind: "step", name: "pay [key 1]"}, func(text string) { got += text }})
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestLoopWithoutANoteGoesBackIfItsStepComesAgain(t *testing.T) {
	twice := []storedStep{{Name: "send", Turn: 1, Result: "1"}, {Name: "send", Turn: 2, Result: "1"}}
	before := func(uses string) func(context.Context) {
		return resuming(func(ctx context.Context) { steps(uses)(ctx); _ = Checkpoint(ctx, 3) })
	}
	checkReplays(t, map[string]replayCase{
		"last round": {steps: twice, checkpoint: "2", run: before("send"), want: "warning, checkpoint, postponed"},
		"no loop":    {steps: twice, checkpoint: "2", run: before("send send"), want: "warning, checkpoint, completed"},
	})
}

func TestWaitThatAnOutdatedSuspensionDidNotBeginIsNoSignOfChangedCode(t *testing.T) {
	run := func(ctx context.Context) { _ = Sleep(ctx, "other", time.Hour) }
	without := func(id string) *storedWaits {
		waits := afterOneSleep(0)
		waits.NotBegun = []string{id}
		return waits
	}
	checkReplays(t, map[string]replayCase{
		"this":    {waits: without("sleep:1:other"), run: run, want: "waiting"},
		"another": {waits: without("sleep:2:other"), run: run, want: "warning, waiting"},
	})
}

func TestWaitThatAnOutdatedSuspensionDidNotBeginIsNoNextRound(t *testing.T) {
	resumed := func(want string, notBegun ...string) replayCase {
		waits := afterOneSleep(1)
		waits.Ended = append([]*waitOutcome{{ID: "sleep:1:old"}}, waits.Ended...)
		waits.NotBegun = notBegun
		note := `{"position":1,"besideWait":true,"hasWork":true}`
		return replayCase{waits: waits, checkpoint: "1", note: note, want: want, run: func(ctx context.Context) {
			_, _, _ = LastCheckpoint[int](ctx)
			_ = Sleep(ctx, "old", time.Hour)
			_ = Sleep(ctx, "other", time.Hour)
		}}
	}
	checkReplays(t, map[string]replayCase{
		"not begun": resumed("warning, waiting", "sleep:1:other"),
		"new":       resumed("warning, checkpoint, postponed"),
	})
}
