package orrery

import (
	"fmt"
	"slices"
	"strings"
)

type continuation struct{ payload string }

func (*continuation) Error() string { return "orrery: the job continues as new" }

// ContinueAsNew returns the error with which a handler has its job start anew under the same id: with
// this payload and the unread signals, but without its steps, waits and checkpoint. That lets a loop go
// on for ever. Otherwise the run ends as if it had completed, and the handler's result is ignored.
func ContinueAsNew(payload any) error {
	text, err := childPayload("the payload of ContinueAsNew", payload)
	if err != nil {
		return Permanent(err)
	}
	return &continuation{payload: text}
}

// successfulEnd completes the job, or continues it if next isn't nil.
func (a *attempt) successfulEnd(result string, next *continuation, calls []any) reportBody {
	calls = a.inSubmitOrder(append(a.restoredCalls(), calls...))
	unread := a.unreadSignals()
	if next != nil {
		return reportBody{Kind: "continued", Payload: next.payload, Submitted: calls, Unread: unread}
	}
	var returned []takenSignal
	var names []string
	for _, signal := range unread {
		if signal.ByKey {
			returned = append(returned, signal)
		} else {
			names = append(names, fmt.Sprintf("%q", signal.Name))
		}
	}
	if len(names) > 0 {
		a.worker.queueLogLine(a, "the job ends with unread signals, whose waits it started but never awaited: "+strings.Join(names, ", "))
	}
	return reportBody{Kind: "completed", Result: result, Submitted: calls, Unread: returned}
}

// unreadSignals returns the signals that waits have taken, but that the handler never got, oldest first.
func (a *attempt) unreadSignals() (unread []takenSignal) {
	a.order.Lock() // a report under way may bring one more
	defer a.order.Unlock()
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.waits == nil {
		return nil
	}
	for id, w := range a.waits.undelivered {
		if outcome := a.waits.ended[id]; outcome != nil && outcome.Result != "" {
			unread = append(unread, takenSignal{Name: w.signal, Body: outcome.Result, SignalKey: outcome.SignalKey, ByKey: outcome.ByKey, position: outcome.Position})
		}
	}
	slices.SortFunc(unread, func(one, other takenSignal) int { return one.position - other.position })
	return unread
}
