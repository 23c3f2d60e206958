package orrery

import (
	"encoding/json"
	"slices"
)

// This file keeps the order of a job's submissions across its attempts. A replay skips stored steps, so a step
// that has submitted is stored with the places of all calls that its attempt had made.

// place tells a call from the others of its job, and is the same in every attempt.
func (c *call) place() any {
	if c.Step != nil {
		return c.Step
	}
	return c.Number
}

// submitOrder is nil if the step's own calls tell as much. The caller holds a.mu.
func (a *attempt) submitOrder(step *runningStep) (places []any) {
	if !a.TakesSubmitOrder || len(step.submissions) == 0 || slices.Equal(step.submissions, a.submissions) {
		return nil
	}
	for _, s := range a.submissions {
		if !s.call.Restored {
			places = append(places, s.call.place())
		}
	}
	return places
}

// inSubmitOrder sorts the restored calls and the attempt's own into the order in which they were first made.
func (a *attempt) inSubmitOrder(calls []any) []any {
	ranks := map[string]int{}
	rank := func(place any) int {
		text, _ := json.Marshal(place) // it has only texts and numbers
		if _, ok := ranks[string(text)]; !ok {
			ranks[string(text)] = len(ranks)
		}
		return ranks[string(text)]
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, step := range a.Steps {
		for _, place := range step.SubmitOrder {
			rank(place)
		}
		for _, c := range step.Submitted {
			rank(c.place())
		}
	}
	for _, c := range calls {
		rank(c.(*call).place())
	}
	slices.SortStableFunc(calls, func(one, other any) int {
		return rank(one.(*call).place()) - rank(other.(*call).place())
	})
	return calls
}
