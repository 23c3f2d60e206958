package orrery

import (
	"fmt"
	"slices"
)

// The files guess_*.go have the guessing of replays. It keeps programs working that aren't strict, some of
// which make the same calls and mean different things. No guess can serve them all, and each change breaks
// some of them. So the guesses are frozen: add none, and tune none. Keys say what a program means.
// This file has what a job's log says when its result rests on a guess.

const (
	warningPrefix         = "ReplayWarning: "
	warningsPerHandlerMax = 20 // in the worker's log; steps that are named after their items make ever new texts

	useKeys      = "Give each step and wait a Key, such as its item's id"
	decideByName = "Decide by orrery.ErrorName, which orrery.Named sets, or handle the error inside the step"

	submissionNotKept = "with ORRERY_COMPAT, a submitted job is lost if a later attempt skips its SubmitOnCompletion " +
		"because of a checkpoint. Submit it in a step of its own"
	submissionAfterCheckpoint = "the attempt ends with a SubmitOnCompletion after its last checkpoint, and a submitted job is lost if " +
		"that checkpoint skips the call. If it does, submit first, and then store the checkpoint"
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

func resultBeforeCheckpoint(u use) string {
	return the(u) + " got a result that was stored before the checkpoint at which the job resumed. " +
		"If it is in a loop, that is the result of another round. " + useKeys
}

func checkpointGivenUp(u use) string {
	return the(u) + " seems to be in a loop with checkpoints, so the job replays that loop from its start, " +
		"and repeats the work outside of steps. " + useKeys
}

func outOfOrder(u use) string {
	return the(u) + " comes later than when it was stored, so steps or sleeps have changed places. " +
		"Put changes of the code under orrery.Patched, give each sleep a name, and the steps of a loop a Key"
}

func (a *attempt) neverReached(stored use) string {
	fix := "Put changes of the code behind orrery.Patched, and make decisions in steps"
	if a.hasResumed() {
		fix = "A checkpoint may have skipped it. " + useKeys + a.compatHint("0.4")
	}
	return the(stored) + " is stored, but the replay never came to it. " + fix
}

func notInHistory(u use) string {
	return the(u) + " is new, although the job had passed this place. " +
		"Put changes of the code behind orrery.Patched, and give the steps of a loop a Key"
}

func takenForEmpty(u use) string {
	return the(u) + " counts as having no items, because the job passed this place under a version that stored " +
		"no empty fan-outs. If it is new in the code, put it behind orrery.Patched"
}

func resultOfLaterUse(u use) string {
	return the(u) + " failed in an earlier attempt, and got the result of the next use of its name. " + useKeys
}

func retryAfterReaction(failed use, reaction string) string {
	name, _ := splitKey(failed.name)
	reaction, _ = splitKey(reaction)
	return fmt.Sprintf("the step %[1]q failed, and the handler then ran %[2]q. A retry runs %[1]q again, but not the steps before it. "+
		"If %[2]q undoes one of them, that gives a wrong result: use StepWith and its options Undo and Retry instead", name, reaction)
}

func returnedByText(failed use) string {
	return "the handler's error was taken for that of " + the(failed) + ", because it contains its text. Wrap a step's error with %w"
}

func matchedByText(failed use) string {
	return "errors.Is took the stored error of " + the(failed) + " for its target, because they have the same text. " + decideByName
}

func targetNotStored(failed use) string {
	return "errors.Is didn't find its target in the stored error of " + the(failed) + ", but might have in the original. " + decideByName
}

func typeNotStored(failed use, kind string) string {
	return fmt.Sprintf("errors.As looked for a %s in the error of %s, but a replay gets a copy without the original's types. %s",
		kind, the(failed), decideByName)
}

func submissionAfterResuming(job string) string {
	return fmt.Sprintf("SubmitOnCompletion of %q was also called before the checkpoint at which the job resumed, "+
		"and only its arguments tell whether that is the same job. Give it a Key", job)
}

func patchBehindCheckpoint(id string) string {
	return fmt.Sprintf("Patched(%q) is false only because the job resumed at a checkpoint, which has skipped stored "+
		"steps. It may never have passed this place. Call Patched before you read the checkpoint", id)
}
