package orrery

import "cmp"

// This file notes what the handler had received when it called a step or a wait. A rerun decides by that what
// stays. The callers of its functions hold a.mu.

// callOrder is a part of the reports of steps and waits.
type callOrder struct {
	After      string   `json:"after"`
	Outer      *stepKey `json:"outer,omitempty"`
	AfterError bool     `json:"afterError,omitempty"`
}

func (r *reportBody) setOrder(order callOrder) {
	r.After, r.Outer, r.AfterError = order.After, order.Outer, order.AfterError
}

// received is the latest of the history's results and errors that the handler has got.
type received struct {
	id   string
	rank int
}

func (r *received) noteResult(u use, position int) { r.note(u, 2*position+1) }

// noteError is for a new error, which will be stored before the result that takes this position.
func (r *received) noteError(u use, position int) { r.note(u, 2*position) }

func (r *received) note(u use, rank int) {
	if rank >= r.rank {
		*r = received{u.id(), rank}
	}
}

// receivedAtStart counts a checkpoint or cursor as all that is stored: it may be built on any result, and lets the
// handler skip it.
func receivedAtStart(a *assignment) (r received) {
	if orNull(a.Checkpoint) == "null" && (a.Waits == nil || len(a.Waits.Cursors) == 0) {
		return r
	}
	placeSteps(a.Steps, a.Waits)
	for _, step := range a.Steps[max(0, len(a.Steps)-1):] {
		r.noteResult(storedUse("step", step.Name, step.Turn), step.position)
	}
	for _, outcome := range cmp.Or(a.Waits, &storedWaits{}).Ended {
		if outcome.ID != "" {
			r.noteResult(useOfID(outcome.ID), outcome.Position)
		}
	}
	return r
}

// orderOfCall describes a call that the handler makes now, inside outer unless that is nil.
func (a *attempt) orderOfCall(outer *runningStep) (order callOrder) {
	order.After = a.received.id
	if outer != nil {
		order.Outer, order.AfterError = new(outer.key()), outer.outermost().hasInnerError
	}
	return order
}

func (s *runningStep) outermost() *runningStep {
	for s.outer != nil {
		s = s.outer
	}
	return s
}
