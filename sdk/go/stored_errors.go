package orrery

import "maps"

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

// childErrorIn does without errors.As, of which the copy of a stored error would warn.
func childErrorIn(err error) (child *ChildError) {
	hasInTree(err, func(part error) (ok bool) {
		child, ok = part.(*ChildError)
		return ok
	}, errorChainMax)
	return child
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
