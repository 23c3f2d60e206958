package orrery

import "testing"

func TestCompatTakesAListOfVersions(t *testing.T) {
	for value, want := range map[string]compat{" ": "", "v0.6.0": "0.6", "0.5,0.6": "0.5", "0.6, 0.4.0": "0.4"} {
		t.Setenv("ORRERY_COMPAT", value)
		if got, err := readCompat(); got != want || err != nil {
			t.Errorf("%q was read as %q, %v", value, got, err)
		}
	}
	for _, value := range []string{"0,6", "0.5,", "0.5 0.6"} {
		t.Setenv("ORRERY_COMPAT", value)
		if _, err := readCompat(); err == nil {
			t.Errorf("%q was accepted", value)
		}
	}
}
