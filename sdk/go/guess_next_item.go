package orrery

import (
	"regexp"
	"slices"
)

var idsInName, firstWord = regexp.MustCompile(`[0-9a-f-]{32,}|\d+`), regexp.MustCompile(`^\pL*`)

// isNextItem guesses whether the step after a handled error was for the next item of a loop without keys. A
// replay may skip such an item because it is done, and has then taken no other way.
func (g *replayGuard) isNextItem(s sequel, work use) bool {
	failed, next := s.failed, s.next
	if failed.key != "" || next.key != "" || next.kind != "step" {
		return false
	}
	isSkippedBefore := func(e *entry) bool { return e.position < failed.position && e.kind == "step" && e.isMissing() }
	if idsInName.ReplaceAllString(failed.name, "") == idsInName.ReplaceAllString(next.name, "") ||
		slices.ContainsFunc(g.entries, isSkippedBefore) {
		return true
	}
	// "send bob" after "send ann", but also "order.cancel" after "order.charge": so nothing may take its place.
	isReachedAfter := func(e *entry) bool { return e.position > next.position && e.isReached }
	return firstWord.FindString(failed.name) == firstWord.FindString(next.name) &&
		(work.name == "" || slices.ContainsFunc(g.entries, isReachedAfter))
}
