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

func TestCopyOfAnErrorHasTheNamesThatRetryRulesMatch(t *testing.T) {
	stored := endOf(fmt.Errorf("fetching: %w", &net.OpError{Op: "dial", Err: io.EOF})).Error
	again := endOf(new(attempt).copyOfError(use{}, &storedStep{Error: stored, Retryable: true})).Error
	contains(t, fmt.Sprint(again.Name, again.Bases), "net.OpError")
	equal(t, fmt.Sprint(again.Name, again.Bases), fmt.Sprint(stored.Name, stored.Bases))
}
