package orrery

import "testing"

func TestCutsLeaveOutTheCharacterThatTheyWouldSplit(t *testing.T) {
	const text = "a😀b"
	for bytesMax, want := range []string{"", "a", "a", "a", "a", "a😀", text} {
		if got := cut(text, bytesMax); got != want {
			t.Errorf("cut to %d bytes: got %q, want %q", bytesMax, got, want)
		}
	}
	for charsMax, want := range []string{"", "a", "a", "a😀", text} {
		if got := cutChars(text, charsMax); got != want {
			t.Errorf("cut to %d units: got %q, want %q", charsMax, got, want)
		}
	}
}
