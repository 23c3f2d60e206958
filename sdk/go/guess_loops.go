package orrery

import (
	"cmp"
	"errors"
	"slices"
)

// This file guesses whether a checkpoint has skipped rounds of a loop whose steps and waits have no keys,
// by the rules of handler/guesses/checkpoint_loops.ts. The callers of its functions hold a.mu.
//
// If skipped code has used a name which comes again, the next use gets the result of a skipped one. But
// a step before the loop gets its own result in just the same way. So each checkpoint is stored, with a
// note of what looked like a loop. Only if the resumed attempt bears that out does the job go back to the
// checkpoint before the loop, and keep it for good.

const (
	repeatedMax   = 20 // bounds the note; a round shows by its first names
	positionOfNew = -1
)

var errSkippedSleep = errors.New("a checkpoint has skipped a sleep that the replay needs: " +
	"in a handler that waits, do the work of each round in a step, or give the sleep a Key")

// checkpointNote is stored with a checkpoint.
type checkpointNote struct {
	Position *int `json:"position,omitempty"` // the length of the history; nil: anything may have come before
	loopNote
	Submitted []int `json:"submitted,omitempty"` // see keptSubmissions.batches

	isStored bool
}

type loopNote struct {
	Repeated   []string `json:"repeated,omitempty"`   // "kind:name" of work both before and after a checkpoint
	BesideWait bool     `json:"besideWait,omitempty"` // a wait may be in one loop with the checkpoint
	HasWork    bool     `json:"hasWork,omitempty"`    // since the checkpoint was read, also in earlier attempts
	Base       string   `json:"base,omitempty"`       // the checkpoint to go back to
}

// visit is a step or a wait that is about to run, or to get its stored result.
type visit struct {
	use
	position      int  // or positionOfNew, or positionOfOpen if it has begun and not ended
	hasOtherTerms bool // it was stored for another payload or signal
	comesAgain    bool // the next use of this step's name is stored too
}

func (v visit) isStored() bool { return v.position != positionOfNew }
func (v visit) isWait() bool   { return v.kind != "step" }
func (v visit) isWork() bool   { return v.kind != "sleep" }

// checkpointLoops follows the outer steps and waits of a handler that has read its checkpoint.
type checkpointLoops struct {
	note        loopNote
	changes     int                 // of the checkpoint
	firstUses   map[string]firstUse // by "kind:name"
	old         *use                // the first that got a result from before the checkpoint
	comingAgain []use               // stands in for Repeated without a note: steps with old results whose next use is stored
	hasGoneOn   bool                // the handler has used something new, or written any checkpoint: nothing old comes after that

	hadWorkAtChange    bool
	hasWaitSinceChange bool
}

type firstUse struct {
	changes int
	isOld   bool
}

func newCheckpointLoops(note loopNote) *checkpointLoops {
	return &checkpointLoops{note: note, firstUses: map[string]firstUse{}}
}

// noteText returns the note for the checkpoint, or "" if it has none.
func (a *attempt) noteText() string {
	c := &a.checkpoint
	if !(c.needsNote || a.isStrict && a.length() > 0) || a.CheckpointFinal || !a.hasHoldRevision() {
		return ""
	}
	note := checkpointNote{Position: c.position, Submitted: a.openKeptSubmissions().batches}
	if a.isStrict { // only Patched reads it
		note.Position = new(a.length())
	}
	if l := c.loops; l != nil && (len(l.note.Repeated) > 0 || l.note.BesideWait) {
		note.loopNote = l.note
	}
	text, _ := encode(note) // which has only texts and numbers
	return string(text)
}

// watchChange is called when the handler writes another checkpoint. It may halt the attempt.
func (a *attempt) watchChange(from caller) error {
	if l := a.checkpoint.loopsOf04; l != nil {
		l.noteChange(from)
	}
	l := a.checkpoint.loops
	if l == nil {
		return nil
	}
	switch {
	case from.inStep || a.whyNotGoOn(from) != nil:
	case len(l.comingAgain) > 0:
		a.goBack(l.comingAgain[0])
		return errHalting
	case a.isReplaying() && a.mayBeInAnotherRound():
		a.goBack(*l.old)
		return errHalting
	}
	l.changes++
	l.note.BesideWait = l.hasWaitSinceChange && !from.inStep
	l.hadWorkAtChange, l.hasWaitSinceChange = l.note.HasWork, false
	return nil
}

// watchUse is called before a wait, or a step outside of others. It may halt the attempt. The caller then
// calls awaitDueCheckpoint.
func (a *attempt) watchUse(v visit) {
	switch c := &a.checkpoint; {
	case a.whyNotGoOn(caller{}) != nil:
	case v.key != "":
		if !v.isStored() && c.isMuted && c.text != c.start { // it was no repetition after all
			a.makeCheckpointDue()
		}
	case c.loops == nil && c.loopsOf04 == nil:
	case !a.CheckpointFinal && c.loopsOf04 != nil:
		a.watchLoopsOf04(v)
	case !a.CheckpointFinal:
		a.watchLoops(v)
	case v.isStored():
		a.warnOfFinalCheckpoint(v.use)
	}
}

// watchInnerStep is called before a step inside outer, which is nil if it isn't known.
func (a *attempt) watchInnerStep(v visit, outer *runningStep) {
	if v.key == "" && !a.isStrict && a.checkpointMaySkip(outer) && a.checkpoint.isOld(v) {
		a.warn(resultBeforeCheckpoint(v.use) + a.compatHint("0.4"))
	}
}

// isOld tells whether v gets a result from before the checkpoint at which the job has resumed.
func (c *checkpoints) isOld(v visit) bool {
	limit := positionOfOpen
	if c.text == c.start && c.startNote.Position != nil {
		limit = *c.startNote.Position
	}
	return c.start != "null" && v.isStored() && v.position < limit
}

func (a *attempt) watchLoops(v visit) {
	c, l := &a.checkpoint, a.checkpoint.loops
	isOld := c.isOld(v)
	l.noteVisit(v, isOld, c.text)
	l.comingAgain = slices.DeleteFunc(l.comingAgain, func(u use) bool { return u.change() == v.change() })
	if isOld && v.comesAgain && !c.startNote.isStored {
		l.comingAgain = append(l.comingAgain, v.use)
	}
	switch hasSkipped := a.hasSkippedRounds(v); {
	case hasSkipped && !l.note.HasWork: // going back would repeat all of the loop's work
		_ = a.beginFailure(Permanent(Named("WaitRefusedError", errSkippedSleep)))
	case hasSkipped:
		a.goBack(v.use)
	case !v.isStored() && a.isReplaying() && a.mayBeInAnotherRound():
		a.goBack(*l.old)
	default:
		if isOld && l.old == nil {
			l.old = &v.use
			a.warn(resultBeforeCheckpoint(v.use) + a.compatHint("0.4"))
		}
		if l.addToNote(v, c.start) {
			a.renewNote(v.use)
		}
	}
}

func (l *checkpointLoops) noteVisit(v visit, isOld bool, checkpoint string) {
	if _, isUsed := l.firstUses[v.change()]; !isUsed {
		l.firstUses[v.change()] = firstUse{l.changes, isOld}
	}
	if isOld {
		checkpoint = "null"
	}
	l.note.Base = cmp.Or(l.note.Base, checkpoint)
	l.note.HasWork = l.note.HasWork || v.isWork()
	l.hasWaitSinceChange = l.hasWaitSinceChange || v.isWait() && !isOld
	l.hasGoneOn = l.hasGoneOn || !v.isStored()
}

func (a *attempt) hasSkippedRounds(v visit) bool {
	c, l := &a.checkpoint, a.checkpoint.loops
	note, first := c.startNote, l.firstUses[v.change()]
	isNextRound := first.changes < l.changes || note.BesideWait && !v.isStored()
	isRepeatedWork := v.isWork() && (first.isOld && isNextRound || c.isOld(v) && slices.Contains(l.note.Repeated, v.change()))
	isPastItsHistory := v.isStored() && c.text != c.start && v.isWait()
	// A checkpoint that a step has written isn't written again when that step is replayed.
	cannotBeOld := v.hasOtherTerms || (l.hasGoneOn || note.Position == nil) && l.note.HasWork
	return c.start != "null" && (isRepeatedWork || isPastItsHistory || note.BesideWait && c.isOld(v) && cannotBeOld)
}

// mayBeInAnotherRound is asked when the handler does something new instead of retracing its history.
func (a *attempt) mayBeInAnotherRound() bool {
	c := &a.checkpoint
	return c.loops.old != nil && c.loops.note.HasWork && c.startNote.BesideWait
}

// addToNote tells whether v has added something.
func (l *checkpointLoops) addToNote(v visit, start string) bool {
	isRepeated := l.firstUses[v.change()].changes < l.changes
	if isRepeated && v.isWork() {
		isNew := !slices.Contains(l.note.Repeated, v.change()) && len(l.note.Repeated) < repeatedMax
		if isNew {
			l.note.Repeated = append(l.note.Repeated, v.change())
		}
		return isNew
	}
	// Only a second round would show whether the steps of the first come again.
	endsFirstRound := v.isWait() && start == "null" && l.changes == 1 && l.hadWorkAtChange
	isBeside := endsFirstRound || isRepeated && l.note.HasWork
	l.note.BesideWait = l.note.BesideWait || isBeside
	return isBeside
}

func (a *attempt) renewNote(u use) {
	if c := &a.checkpoint; !a.hasHoldRevision() {
		a.keepForGood(c.loops.note.Base, u)
	} else if !c.isMuted || !a.isReplaying() {
		a.makeCheckpointDue()
	}
}

func (a *attempt) goBack(u use) {
	a.keepForGood(orNull(a.checkpoint.startNote.Base), u)
	a.beginHalt(restart())
}

func (a *attempt) keepForGood(checkpoint string, u use) {
	a.checkpoint.text, a.CheckpointFinal = checkpoint, true
	a.warnOfFinalCheckpoint(u)
	a.makeCheckpointDue()
}

func (a *attempt) warnOfFinalCheckpoint(u use) {
	if c := &a.checkpoint; !c.hasWarnedOfFinal {
		c.hasWarnedOfFinal = true
		a.warn(checkpointGivenUp(u) + a.compatHint("0.3"))
	}
}
