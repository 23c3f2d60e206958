package orrery

import (
	"context"
	"fmt"
	"time"
)

// This file decides about what a handler's code returns or saves after its context has ended. A loop may end then
// without an error, and nothing tells what it returns from a whole result. But code that can't have heard of the end
// has run to its own, and may be a payment, which must not be repeated.

const keepIt = "give the step the option KeepLateResult"

// noteChunks tells the running tries of the step, which may be nil, and of those around it that they have emitted.
// The caller holds a.mu.
func noteChunks(step *runningStep) {
	for ; step != nil; step = step.outer {
		step.output.hasChunks = true
	}
}

// whyStopped returns the cause with which the context of a try has ended, or nil.
func whyStopped(ctx context.Context) error {
	cause := context.Cause(ctx)
	// A connection with the same deadline may have ended just before the context's timer fired.
	if deadline, ok := ctx.Deadline(); cause == nil && ok && !time.Now().Before(deadline) {
		return context.DeadlineExceeded
	}
	return cause
}

// noteLoss is called when a step or wait that got ctx gives err to its caller, who may then skip that work.
func noteLoss(ctx context.Context, err error) {
	if w := watchOf(ctx); err != nil && w != nil && whyStopped(w.Context) != nil {
		w.hasLost.Store(true)
	}
}

// cutShortBy returns the cause with which the context has ended, if its code can have heard of that, or nil.
func (w *watchedContext) cutShortBy() error {
	canHear := w.hasLost.Load()
	for around := w; around != nil; around = around.outer {
		canHear = canHear || around.isHeard()
	}
	if !canHear {
		return nil
	}
	return whyStopped(w.Context)
}

// cutShortBy returns the error that takes the place of its running try's work, or nil. The caller holds a.mu.
func (s *runningStep) cutShortBy() error {
	switch {
	case s.keepsLateResult:
		return nil
	case s.output.hasChunks:
		return whyStopped(s.output.ctx.Context)
	}
	return s.output.ctx.cutShortBy()
}

// judgeSaving is called before a step saves or submits something. It returns the error with which that is refused,
// or nil, as it does if the step is nil. The caller holds a.mu.
func (a *attempt) judgeSaving(step *runningStep, deed string) error {
	for step != nil && step.output.hasReturned {
		step = step.outer
	}
	if step == nil {
		return nil
	}
	cause := step.cutShortBy()
	if cause != nil && !step.output.wasRefused {
		step.output.wasRefused = true
		a.logRefusal(fmt.Sprintf("the step %q %s", step.name, deed), keepIt)
	}
	return cause
}

// judgeCheckpoint is the same for a checkpoint, also outside of steps. The caller holds a.mu.
func (a *attempt) judgeCheckpoint(ctx context.Context) error {
	if whyStopped(unwatched(ctx)) == nil {
		return nil
	}
	if step := stepIn(ctx); step != nil {
		return a.judgeSaving(step, "saves a checkpoint")
	}
	cause := watchOf(ctx).cutShortBy()
	if cause != nil && !a.checkpoint.wasRefused {
		a.checkpoint.wasRefused = true
		a.logRefusal("the handler saves a checkpoint", "pass context.WithoutCancel(ctx) to Checkpoint")
	}
	return cause
}

func (a *attempt) logRefusal(deed, cure string) {
	a.worker.queueLogLine(a, deed+" after it was told to stop. The work before that may be incomplete, so it is refused. To accept it, "+cure)
}

// judgeResult is called when the step's function has returned a result. It returns the error with which the try
// fails instead, or nil.
func (a *attempt) judgeResult(step *runningStep) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	cause := step.cutShortBy()
	if cause == nil || step.isAbandoned {
		return nil
	}
	line := fmt.Sprintf("the step %q returned after it was told to stop. "+
		"Its result may be incomplete, so it is dropped, and this try of the step fails", step.name)
	if len(step.inner) > 0 {
		line += ", but the steps inside it that are stored stay"
	}
	step.output.isDropped = true
	if step.undo != nil {
		line += ". If the step returns again, only its latest result is undone"
	}
	a.worker.queueLogLine(a, line+". To store such a result, "+keepIt)
	return cause
}
