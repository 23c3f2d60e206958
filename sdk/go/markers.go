package orrery

import "strings"

// Markers are the steps that the library stores for itself. Each has a key, and the result true.

// storeMarker is called like storeStep. If it fails, so does the attempt.
func (a *attempt) storeMarker(marker, key string, calls []any) error {
	a.openStepHistory()
	body := reportBody{Kind: "step", Name: keyed(marker, key), Turn: 1, Result: "true", Submitted: calls}
	if err := a.storeStep(body); err != nil {
		return a.doom(err)
	}
	return nil
}

// markerKey returns the key in a stored step's name, if that step is such a marker.
func markerKey(stored, marker string) (key string, ok bool) {
	if !strings.HasPrefix(stored, marker) {
		return "", false
	}
	name, key := splitKey(stored)
	return key, name == marker && key != ""
}

func isMarker(stored string) bool {
	_, isPatch := markerKey(stored, patchMarker)
	_, isBatch := markerKey(stored, batchMarker)
	return isPatch || isBatch
}
