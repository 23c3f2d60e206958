package orrery

import (
	"fmt"
	"strings"
)

// This file gives each call without a key the stored turn of its own payload, in whatever order the calls of a
// name come. The callers of its functions hold a.mu.

// callTurns has the turns of one name.
type callTurns struct {
	stored, lastStored int // how many earlier attempts have begun, and the highest of them
	taken              map[int]bool
	lowestFree         int
	hasMixedUp         bool // a call has taken the turn of another payload
}

func (ws *waits) turnsOf(name string) *callTurns {
	if ws.calls[name] == nil {
		ws.calls[name] = &callTurns{taken: map[int]bool{}, lowestFree: 1}
	}
	return ws.calls[name]
}

// noteStored is called with the waits of earlier attempts.
func (ws *waits) noteStored(stored *waitOutcome) {
	if _, isKnown := ws.checks[stored.ID]; !isKnown {
		if u := useOfID(stored.ID); u.kind == "call" && u.key == "" {
			turns := ws.turnsOf(u.name)
			turns.stored, turns.lastStored = turns.stored+1, max(turns.lastStored, u.turn)
		}
	}
	ws.checks[stored.ID], ws.payloadChecks[stored.ID] = stored.Check, stored.PayloadCheck
}

func (w *newWait) isMatchedByPayload() bool { return w.Kind == "call" && w.key == "" }

// olderSpelling undoes what Go 1.27 has changed in the text of JSON. Earlier versions escaped the replacement
// for a byte that is not UTF-8, and didn't escape U+2028 and U+2029 in a json.RawMessage or from MarshalJSON.
var olderSpelling = strings.NewReplacer(`\\`, `\\`, `\u2028`, "\u2028", `\u2029`, "\u2029", "\ufffd", `\ufffd`)

// spellAsStored gives a call's payload the older spelling if a worker has stored a call with that, because a check
// is a hash of the text.
func (ws *waits) spellAsStored(terms *newWait) {
	if !terms.isMatchedByPayload() || ws.turnsOf(terms.Name).stored == 0 {
		return
	}
	older := olderSpelling.Replace(terms.Payload)
	if older == terms.Payload {
		return
	}
	olderCheck := checkOf(older)
	for id, check := range ws.checks {
		if check == olderCheck || ws.payloadChecks[id] == olderCheck {
			if terms.Check == checkOf(terms.Payload) {
				terms.Check = olderCheck
			}
			terms.Payload = older
			return
		}
	}
}

// nextTurn returns the turn that a wait with these terms would take.
func (a *attempt) nextTurn(terms *newWait) int {
	ws := a.waits
	if !terms.isMatchedByPayload() {
		return ws.turns[terms.Kind+":"+terms.Name] + 1
	}
	turns := ws.turnsOf(terms.Name)
	if turns.lowestFree <= turns.lastStored {
		own := checkOf(terms.Payload)
		for turn := turns.lowestFree; turn <= turns.lastStored; turn++ {
			id := use{kind: "call", name: terms.Name, turn: turn}.id()
			if !turns.taken[turn] && ws.checks[id] == terms.Check && !ws.hasOtherPayload(id, own) {
				return turn
			}
		}
	}
	return turns.lowestFree
}

// hasOtherPayload is false for a call that an older node has stored, which kept no payloadCheck.
func (ws *waits) hasOtherPayload(id, own string) bool {
	return ws.payloadChecks[id] != "" && ws.payloadChecks[id] != own
}

// takeTurn sets the turn of a wait.
func (a *attempt) takeTurn(terms *newWait) {
	ws := a.waits
	ws.spellAsStored(terms)
	terms.Turn = a.nextTurn(terms)
	if !terms.isMatchedByPayload() {
		ws.turns[terms.Kind+":"+terms.Name] = terms.Turn
		return
	}
	turns := ws.turnsOf(terms.Name)
	for turns.taken[terms.Turn] = true; turns.taken[turns.lowestFree]; {
		turns.lowestFree++
	}
	u := use{kind: "call", name: terms.Name, turn: terms.Turn}
	if terms.Turn <= turns.lastStored && ws.checks[u.id()] == terms.Check {
		turns.hasMixedUp = turns.hasMixedUp || ws.hasOtherPayload(u.id(), checkOf(terms.Payload))
	}
	if turns.hasMixedUp && max(turns.stored, len(turns.taken)) > 1 {
		a.warn(fmt.Sprintf("%v got the result of a call with another payload. If these are different items, give each call a Key", u))
	}
}
