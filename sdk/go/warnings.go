package orrery

import "slices"

// This file logs where a replay may differ from the attempt that it repeats.

const (
	warningPrefix         = "ReplayWarning: "
	warningsPerHandlerMax = 20 // in the worker's log; steps that are named after their items make ever new texts
)

// warn logs a text once in an attempt, also during a replay. The caller may hold a.mu.
func (a *attempt) warn(text string) {
	if line := warningPrefix + text; a.worker.queueWarning(a, line) {
		a.worker.log.WarnContext(a.contextAfterEnd(), "orrery: "+line, "job", a.JobID, "handler", a.Name)
	}
}

// queueWarning adds the line to the job's log, and tells whether the worker's own log should get it too.
func (w *Worker) queueWarning(a *attempt, line string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if a.ended || slices.Contains(a.warnings, line) {
		return false
	}
	a.warnings = append(a.warnings, line)
	w.appendLogLine(a, line)
	logged := w.warnings[a.Name]
	if len(logged) == warningsPerHandlerMax || slices.Contains(logged, line) {
		return false
	}
	w.warnings[a.Name] = append(logged, line)
	return true
}

// the names a use without its key, so that all items have one warning.
func the(u use) string {
	u.name, _ = splitKey(u.name)
	return u.String()
}
