package orrery

import (
	"fmt"
	"go/token"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// This file has the copies of stored errors, which warn where they may answer otherwise than the original.

const decideByName = "Decide by orrery.ErrorName, which orrery.Named sets, or handle the error inside the step"

// A node keeps all parts of an error within these bounds.
const (
	wholeErrorPartsMax = 6
	wholeErrorBytesMax = 1000
)

// errorLosses is what the copy of an error lacks. It is stored in the error's details.
type errorLosses struct {
	types      []string // those that errors.As could look for
	hasOwnAs   bool     // a method As may find others
	hasTargets bool     // errors.Is may find more than the stored texts
}

// withLosses adds to the report of a step's error what its copy will lack.
func withLosses(report *ErrorReport, err error) *ErrorReport {
	var lost errorLosses
	parts := 0
	hasInTree(err, func(part error) bool {
		if _, isMark := part.(*markedError); !isMark {
			lost.add(part)
			parts++
		}
		return parts > errorChainMax
	}, errorChainMax)
	details := object{}
	maps.Copy(details, report.Details)
	slices.Sort(lost.types)
	set(details, "types", strings.Join(slices.Compact(lost.types), " "))
	set(details, "omittedAs", lost.hasOwnAs)
	set(details, "omittedIs", lost.hasTargets || parts > wholeErrorPartsMax || len(report.Message) > wholeErrorBytesMax)
	report.Details = details
	return report
}

func (l *errorLosses) add(part error) {
	var more errorLosses
	if stored, isCopy := part.(*errorCopy); isCopy {
		more = lossesOf(stored.report)
		more.hasTargets = true // its parts aren't stored again
	} else if kind := typeOf(part); !isPrivate(kind) {
		more.types = []string{kind.String()}
		_, more.hasOwnAs = part.(interface{ As(any) bool })
		_, more.hasTargets = part.(interface{ Is(error) bool })
	}
	l.types, l.hasOwnAs, l.hasTargets = append(l.types, more.types...), l.hasOwnAs || more.hasOwnAs, l.hasTargets || more.hasTargets
}

// isPrivate is true for the types of errors that no handler can ask for.
func isPrivate(kind reflect.Type) bool {
	packages := []string{"errors", "fmt", reflect.TypeFor[errorCopy]().PkgPath()}
	return slices.Contains(packages, kind.PkgPath()) && !token.IsExported(kind.Name())
}

func lossesOf(report *ErrorReport) errorLosses {
	types, hasTypes := report.Details["types"].(string)
	lost := errorLosses{strings.Fields(types), report.Details["omittedAs"] == true, report.Details["omittedIs"] == true}
	if !hasTypes { // 0.4.0 stored only the exported ones, for retry rules
		lost.types = slices.DeleteFunc(slices.Clone(report.Bases), func(name string) bool { return !strings.Contains(name, ".") })
		lost.hasTargets = lost.hasTargets || len(lost.types) > 0
	}
	return lost
}

// errorCopy is what a replay gets for a step's error.
type errorCopy struct {
	report *ErrorReport
	step   use
	warn   func(text string)
}

func (a *attempt) copyOfError(step use, stored *storedStep) error {
	report := stored.Error
	return &markedError{error: &errorCopy{report, step, a.warn}, name: report.Name, bases: report.Bases, permanent: !stored.Retryable}
}

func (e *errorCopy) Error() string { return e.report.Message }

// Is finds errors such as sql.ErrNoRows by their text, as their identity can't be stored.
func (e *errorCopy) Is(target error) bool {
	text := target.Error()
	isFound := e.report.contains(text)
	switch {
	case strings.HasPrefix(text, "orrery: "): // no other error has the text of ErrStepTimeout and the like
	case isFound:
		e.warn("errors.Is took the stored error of " + the(e.step) + " for its target, because they have the same text. " + decideByName)
	case lossesOf(e.report).hasTargets:
		e.warn("errors.Is didn't find its target in the stored error of " + the(e.step) + ", but might have in the original. " + decideByName)
	}
	return isFound
}

// As finds nothing, as the fields of the original aren't stored.
func (e *errorCopy) As(target any) bool {
	wanted := reflect.TypeOf(target).Elem()
	kind, lost := withoutPointer(wanted), lossesOf(e.report)
	mayHaveHad := lost.hasOwnAs || slices.Contains(lost.types, kind.String()) || kind.Kind() == reflect.Interface && len(lost.types) > 0
	if mayHaveHad && !isPrivate(kind) {
		e.warn(fmt.Sprintf("errors.As looked for a %s in the error of %s, but a replay gets a copy without the original's types. %s",
			wanted, the(e.step), decideByName))
	}
	return false
}

func (r *ErrorReport) contains(message string) bool {
	return r != nil && (r.Message == message || r.Cause.contains(message) ||
		slices.ContainsFunc(r.Errors, func(part *ErrorReport) bool { return part.contains(message) }))
}
