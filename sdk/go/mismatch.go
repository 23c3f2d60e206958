package orrery

import "fmt"

const (
	upgradesPage        = "docs/upgrades.md"
	storedWorkflowsPage = upgradesPage + "#workflows-that-were-not-strict"

	doesNotFit = "the replay doesn't fit this job's history: "
)

// mismatch says that a handler doesn't fit its job's history, or has broken a rule that replays depend
// on. The node holds the job.
type mismatch struct {
	message string
	change  string // what an operator may accept, if anything
	cause   error  // what the handler has returned
}

func (m *mismatch) Error() string { return m.message }

func brokenRule(format string, args ...any) error {
	return &mismatch{message: fmt.Sprintf(format, args...)}
}

// strayedFrom returns the mismatch of a replay that doesn't fit a stored step or wait.
func strayedFrom(stored use, format string, args ...any) *mismatch {
	return &mismatch{
		message: doesNotFit + fmt.Sprintf(format, args...) +
			". To let the job go on with the code as it is, retry it and accept the change",
		change: stored.change(),
	}
}

func changedWait(u use) error {
	other := "another handler or payload"
	if u.kind == "signal" {
		other = "another signal"
	}
	return strayedFrom(u, "use %d of %v was stored for %s. Either the code has changed, or a payload differs from run to run. "+
		"Restore the job's code, give each wait its own Name or Key, or compute the payload in a step", u.turn, u, other)
}

// mismatchEnd returns the end of an attempt that has met a mismatch, and whether it has.
func (a *attempt) mismatchEnd() (reportBody, bool) {
	a.mu.Lock()
	m, ok := a.doomed.(*mismatch)
	a.mu.Unlock()
	if !ok {
		return reportBody{}, false
	}
	end := endOf(Permanent(Named("ReplayMismatchError", m)))
	if m.change != "" {
		end.Error.Details = map[string]any{"change": m.change}
	}
	if m.cause != nil {
		end.Error.Cause = reportOf(m.cause, new(errorReportsMax))
	}
	return end, true
}
