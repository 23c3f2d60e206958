package orrery

import (
	"net/http"
	"testing"
	"time"
)

func TestParseRetryAfter(t *testing.T) {
	const fallback = time.Minute
	for header, want := range map[string]time.Duration{
		"0": fallback, " 7 ": 7 * time.Second, "30.0": 30 * time.Second, "1.1": 1100 * time.Millisecond,
		"Sun, 06 Nov 1994 08:49:37 GMT": fallback, "Sun Nov  6 08:49:37 1994": fallback,
		"": fallback, "-1": fallback, "1e3": fallback, "NaN": fallback, "soon": fallback,
	} {
		if got := ParseRetryAfter(header, fallback); got != want {
			t.Errorf("%q gives %v, want %v", header, got, want)
		}
	}
	tomorrow := time.Now().Add(24 * time.Hour).UTC().Format(http.TimeFormat)
	if got := ParseRetryAfter(tomorrow, fallback).Round(time.Hour); got != 24*time.Hour {
		t.Errorf("%q gives %v", tomorrow, got)
	}
}
