package orrery

import (
	"maps"
	"slices"
)

// ChildError says that a child job failed for good or was cancelled. A handler that returns it fails
// without further attempts.
type ChildError struct {
	JobID       string // the child's
	ErrorReport        // the child's error; its Name is "JobCancelled" if it was cancelled
}

func (e *ChildError) Error() string { return e.Message }

func childError(report *ErrorReport, jobID string) error {
	if jobID == "" {
		jobID, _ = report.Details["childId"].(string)
	}
	return Permanent(Named(report.Name, &ChildError{JobID: jobID, ErrorReport: *report}))
}

// details lets the node see which child has failed its parent, so that a retry of the parent retries it.
func (e *ChildError) details() map[string]any {
	if e.JobID == "" {
		return e.Details
	}
	details := map[string]any{"childId": e.JobID}
	maps.Insert(details, maps.All(e.Details))
	return details
}

// ErrorName returns the name that err has for [Retry].On and in the job; see [Named]. A replay gets a
// copy of a step's error with the same name, but not of the same type.
func ErrorName(err error) string { return nameOf(err) }

// storedError is the copy of a step's error that a replay gets.
type storedError struct{ report *ErrorReport }

func stepError(report *ErrorReport, retryable bool) error {
	return &markedError{error: storedError{report}, name: report.Name, bases: report.Bases, permanent: !retryable}
}

func (e storedError) Error() string { return e.report.Message }

// Is finds errors such as sql.ErrNoRows by their text, as their identity can't be stored.
func (e storedError) Is(target error) bool { return e.report.contains(target.Error()) }

func (r *ErrorReport) contains(message string) bool {
	return r != nil && (r.Message == message || r.Cause.contains(message) ||
		slices.ContainsFunc(r.Errors, func(part *ErrorReport) bool { return part.contains(message) }))
}
