package orrery

import (
	"errors"
	"fmt"
	"go/token"
	"reflect"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"time"
	"unicode/utf16"
)

// Why a handler's context has ended, as [context.Cause] returns it.
var (
	ErrCancelled    = errors.New("orrery: the job was cancelled")
	ErrTimeout      = errors.New("orrery: the attempt timed out")
	ErrShutdown     = errors.New("orrery: the worker is shutting down")
	ErrAttemptEnded = errors.New("orrery: the attempt has ended, and the job may be running elsewhere")
	ErrSuspended    = errors.New("orrery: the job is suspended until its wait ends")
)

// errPastDeadline is the cause after [SLA.CancelAfter] has cancelled the job.
var errPastDeadline = fmt.Errorf("%w, because its SLA.CancelAfter has run out", ErrCancelled)

// ErrorReport is an error as it is stored with a job.
type ErrorReport struct {
	Name    string         `json:"name"`
	Message string         `json:"message"`
	Stack   string         `json:"stack,omitempty"`
	Code    any            `json:"code,omitempty"`
	Details map[string]any `json:"details,omitempty"`
	Cause   *ErrorReport   `json:"cause,omitempty"`
	Errors  []*ErrorReport `json:"errors,omitempty"`
	Bases   []string       `json:"bases,omitempty"` // further names that retry rules match; a job doesn't keep them
}

func (r *ErrorReport) matches(name string) bool {
	return r.Name == name || slices.Contains(r.Bases, name)
}

// markedError adds one instruction for Orrery to an error, without changing its text.
type markedError struct {
	error
	name       string
	bases      []string // with name, of a stored error
	permanent  bool
	retryAfter *time.Duration
}

func (e *markedError) Unwrap() error { return e.error }

func mark(e markedError) error {
	if e.error == nil {
		return nil
	}
	return &e
}

// Permanent marks an error so that the job fails without further attempts. It returns nil for nil.
func Permanent(err error) error {
	return mark(markedError{error: err, permanent: true})
}

// RetryAfter marks an error so that the next attempt, if one is left, starts after d instead of the
// backoff. It returns nil for nil.
func RetryAfter(err error, d time.Duration) error {
	return mark(markedError{error: err, retryAfter: &d})
}

// Named gives an error the name that [Retry].On and NotOn match. Without it, the name is that of the
// first exported error type in the chain, such as "PathError", or else "Error", and these rules also
// match the types of all errors that it wraps or joins, as "PathError" or "fs.PathError". It returns
// nil for nil.
func Named(name string, err error) error {
	return mark(markedError{error: err, name: name})
}

// panicked is a panic that was recovered.
type panicked struct {
	error
	stack   string
	callers []uintptr
}

func (p *panicked) Unwrap() error { return errors.Unwrap(p.error) }

// StackTrace is the method in which error trackers such as Sentry look for a stack.
func (p *panicked) StackTrace() []uintptr { return p.callers }

// panicError must be called by the deferred function that has recovered value.
func panicError(value any) error {
	err, ok := value.(error)
	if !ok {
		err = fmt.Errorf("%v", value)
	}
	callers := make([]uintptr, 100)
	callers = callers[:runtime.Callers(3, callers)]
	return Named("Panic", &panicked{fmt.Errorf("panic: %w", err), string(debug.Stack()), callers})
}

// stackOf returns the stack of the panic in err, if there is one.
func stackOf(err error) string {
	if p := asError[*panicked](err); p != nil {
		return p.stack
	}
	return ""
}

// Limits that keep the report of any error small. The node cuts it further.
const (
	errorTextMax    = 16 << 10
	errorReportsMax = 16
	errorChainMax   = 100
	errorBasesMax   = 32
)

// asError returns the first E in err's tree, or its zero value.
func asError[E error](err error) E {
	found, _ := errors.AsType[E](err)
	return found
}

// hasInTree tells whether err, or an error that it wraps or joins down to this depth, matches.
func hasInTree(err error, matches func(error) bool, depth int) bool {
	if err == nil || depth == 0 {
		return false
	}
	if matches(err) {
		return true
	}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		return slices.ContainsFunc(joined.Unwrap(), func(part error) bool { return hasInTree(part, matches, depth-1) })
	}
	return hasInTree(errors.Unwrap(err), matches, depth-1)
}

func isMarkedPermanent(err error) bool {
	marked := asError[*markedError](err)
	return marked != nil && marked.permanent
}

// endOf returns the report that ends an attempt with err.
func endOf(err error) reportBody {
	if postponed := asError[*postponement](err); postponed != nil {
		return reportBody{Kind: "postponed", DelayMs: postponed.delayMs, UntilMs: postponed.untilMs, Pause: postponed.pause}
	}
	end := reportBody{Kind: "failed", Error: reportOf(err, new(errorReportsMax)), failure: err}
	end.Error.addBases(err, new(errorChainMax))
	if hasInTree(err, isMarkedPermanent, errorChainMax) {
		end.Retryable = new(false)
	}
	var marked *markedError
	for rest := err; errors.As(rest, &marked); rest = marked.error {
		if marked.retryAfter != nil && end.RetryAfterMs == nil {
			end.RetryAfterMs = new(max(0, millis(*marked.retryAfter)))
		}
	}
	return end
}

// reportOf describes err and what it wraps, with at most *budget further reports.
func reportOf(err error, budget *int) *ErrorReport {
	// fmt recovers if the method Error panics, as it does on a nil pointer.
	report := &ErrorReport{Name: nameOf(err), Message: cut(fmt.Sprint(err), errorTextMax)}
	for marked, ok := err.(*markedError); ok; marked, ok = err.(*markedError) {
		err = marked.error
	}
	if p, ok := err.(*panicked); ok {
		report.Stack = cut(p.stack, errorTextMax)
	}
	if child := childErrorIn(err); child != nil {
		report.Code, report.Details = child.Code, child.details()
	}
	if cause := errors.Unwrap(err); cause != nil && *budget > 0 {
		*budget--
		report.Cause = reportOf(cause, budget)
	}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		for _, part := range joined.Unwrap() {
			if part != nil && *budget > 0 {
				*budget--
				report.Errors = append(report.Errors, reportOf(part, budget))
			}
		}
	}
	return report
}

func nameOf(err error) string {
	var marked *markedError
	for rest := err; errors.As(rest, &marked); rest = marked.error {
		if marked.name != "" {
			return marked.name
		}
	}
	for range errorChainMax {
		if err == nil {
			break
		}
		if kind := typeOf(err); token.IsExported(kind.Name()) {
			return kind.Name()
		}
		err = errors.Unwrap(err)
	}
	return "Error"
}

// addBases adds the names in err's tree, except those below a [Named], which replaces them.
func (r *ErrorReport) addBases(err error, budget *int) {
	if *budget--; err == nil || *budget < 0 {
		return
	}
	add := func(names ...string) {
		for _, name := range names {
			// "Error" stands for errors without a name, not for a type such as url.Error.
			if name != "Error" && !r.matches(name) && len(r.Bases) < errorBasesMax {
				r.Bases = append(r.Bases, name)
			}
		}
	}
	if marked, ok := err.(*markedError); ok && marked.name != "" {
		add(marked.name)
		add(marked.bases...)
		return
	}
	if kind := typeOf(err); token.IsExported(kind.Name()) {
		add(kind.Name(), kind.String())
	}
	r.addBases(errors.Unwrap(err), budget)
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		for _, part := range joined.Unwrap() {
			r.addBases(part, budget)
		}
	}
}

func typeOf(err error) reflect.Type { return withoutPointer(reflect.TypeOf(err)) }

func withoutPointer(kind reflect.Type) reflect.Type {
	if kind.Kind() == reflect.Pointer {
		return kind.Elem()
	}
	return kind
}

func cut(text string, bytesMax int) string {
	if len(text) <= bytesMax {
		return text
	}
	return strings.ToValidUTF8(text[:bytesMax], "")
}

// cutChars is like cut, for the UTF-16 units that the node counts.
func cutChars(text string, charsMax int) string {
	for i, r := range text {
		if charsMax -= utf16.RuneLen(r); charsMax < 0 {
			return text[:i]
		}
	}
	return text
}
