package orrery

import (
	"strings"
	"testing"
)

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

func TestCompatOrdersVersionsByTheirNumbers(t *testing.T) {
	for value, want := range map[string]bool{Version: false, "0.10": false, "v0.10.0,0.9": false, "0.10,0.5": true} {
		t.Setenv("ORRERY_COMPAT", value)
		if got, err := readCompat(); err != nil || got.behavesAs("0.5") != want || got.behavesAs("0.4") {
			t.Errorf("%q was read as %q, %v", value, got, err)
		}
	}
	t.Setenv("ORRERY_COMPAT", "0.1")
	if _, err := readCompat(); err == nil || !strings.Contains(err.Error(), "If you wrote 0.10, put it in quotes") {
		t.Errorf("0.1 got %v", err)
	}
}
