package orrery

import (
	"slices"
	"time"
)

// This file tells the node which tries of steps have begun and aren't stored: those that are running, and those
// that have only failed. The list never causes a request. It goes with one that is sent anyway.

const (
	begunStepsMax      = 100
	begunErrorCharsMax = 200
	beatBegunBytesMax  = 100 << 10 // further lists wait for the next heartbeat, which has to be quick
)

// tryRun is one call of a step's function. The worker's mutex guards it.
type tryRun struct {
	stepTry
	order              callOrder
	startedAt, endedAt time.Time
	failure            *begunError
	change             int // the outbox's count of changes when it began or failed; 0 once it has a result
}

// isRunning is also true while the result is being stored.
func (r *tryRun) isRunning() bool { return r.endedAt.IsZero() || r.change == 0 }

// times returns how long the function has run and, if it has ended, how long ago.
func (r *tryRun) times(now time.Time) (runMs int64, agoMs *int64) {
	if r.endedAt.IsZero() {
		return now.Sub(r.startedAt).Milliseconds(), nil
	}
	return r.endedAt.Sub(r.startedAt).Milliseconds(), new(now.Sub(r.endedAt).Milliseconds())
}

// timeTry calls a step's function, and notes when it begins and how it ends.
func (a *attempt) timeTry(step *runningStep, call func() (string, error)) (result string, err error) {
	run := &tryRun{stepTry: stepTry{step.key(), step.try}, order: step.order, startedAt: time.Now()}
	w := a.worker
	w.mu.Lock()
	a.changes++
	run.change, step.lastRun, a.unstored = a.changes, run, append(a.unstored, run)
	w.mu.Unlock()
	hasReturned := false
	defer func() {
		endedAt, failure := time.Now(), begunErrorOf(err)
		if !hasReturned {
			failure = &begunError{Name: "Panic", Message: "the step's function panicked"}
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		run.endedAt, run.failure, run.change = endedAt, failure, 0
		if err != nil || !hasReturned {
			a.changes++
			run.change = a.changes
		}
	}()
	result, err = call()
	hasReturned = true
	return result, err
}

// begunErrorOf returns nil unless the step has failed.
func begunErrorOf(err error) *begunError {
	if err == nil || asError[*postponement](err) != nil {
		return nil
	}
	report := reportOf(err, new(0))
	return &begunError{Name: cutChars(report.Name, begunErrorCharsMax), Message: cutChars(report.Message, begunErrorCharsMax)}
}

// addTimes completes the report of a step's latest try.
func (a *attempt) addTimes(step *runningStep, body *reportBody) {
	a.worker.mu.Lock()
	defer a.worker.mu.Unlock()
	body.RunMs = new(int64) // if its context had ended before it could begin
	if run := step.lastRun; run != nil {
		runMs, agoMs := run.times(time.Now())
		body.RunMs, body.run = &runMs, run
		if body.Error != nil {
			body.AgoMs = agoMs
		}
	}
}

// forgetRun is called between two tries.
func (a *attempt) forgetRun(step *runningStep) {
	a.worker.mu.Lock()
	defer a.worker.mu.Unlock()
	step.lastRun = nil
}

// noteTryReported takes a try off the list: the node hides it once it is stored. The caller holds the worker's mutex.
func (o *outbox) noteTryReported(run *tryRun) {
	o.unstored = slices.DeleteFunc(o.unstored, func(other *tryRun) bool { return other == run })
}

// begunReport returns the attempt's list as a sealed report, or nil if the node has it. The caller holds w.mu.
func (w *Worker) begunReport(a *attempt) *report {
	if !slices.ContainsFunc(a.unstored, func(run *tryRun) bool { return run.change > a.changesKnown }) {
		return nil
	}
	excess := len(a.unstored) - begunStepsMax
	runs := slices.DeleteFunc(slices.Clone(a.unstored), func(run *tryRun) bool { // the oldest failures make room for what runs now
		if run.isRunning() || excess <= 0 {
			return false
		}
		excess--
		return true
	})
	r, now := &report{attempt: a, changes: a.changes, body: reportBody{Token: a.Token, Kind: "begun"}}, time.Now()
	for _, run := range runs[:min(len(runs), begunStepsMax)] {
		step := begunStep{callOrder: run.order, Name: run.name, Turn: run.turn, Try: run.try, RunMs: now.Sub(run.startedAt).Milliseconds()}
		if !run.isRunning() {
			step.RunMs, step.AgoMs = run.times(now)
			step.Error = run.failure
		}
		r.body.Steps = append(r.body.Steps, step)
	}
	_ = w.seal(r) // it has only texts and numbers, and is small
	return r
}

// takeBegunReports returns the lists that go with a heartbeat.
func (w *Worker) takeBegunReports() (reports []*report) {
	w.mu.Lock()
	defer w.mu.Unlock()
	size := 0
	for _, a := range w.held {
		if size > beatBegunBytesMax || len(reports) == batchReportsMax {
			break
		}
		if a.ended { // its end takes the list along
			continue
		}
		if r := w.begunReport(a); r != nil {
			reports, size = append(reports, r), size+len(r.text)
		}
	}
	return reports
}
