package orrery

import (
	"regexp"
	"slices"
)

var firstWord, lastWord = regexp.MustCompile(`^\pL*`), regexp.MustCompile(`[\pL\pN]*$`)

// isNextItem guesses by its name whether the step after a handled error was for the next item of a loop without
// keys. A replay may skip such an item because it is done, and has then taken no other way. It is true for
// "send 2" after "send 1", and for "render 2" after "render 1" and "send 1".
func (g *replayGuard) isNextItem(s sequel) bool {
	work, item := firstWord.FindString(s.next.name), lastWord.FindString(s.failed.name)
	return s.failed.key == "" && s.next.key == "" && slices.ContainsFunc(g.entries, func(e *entry) bool {
		return e.position <= s.failed.position && e.kind == s.next.kind &&
			firstWord.FindString(e.name) == work && lastWord.FindString(e.name) == item
	})
}
