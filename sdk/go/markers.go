package orrery

import (
	"cmp"
	"strings"
)

// Markers are the steps that the library stores for itself. Each has a key, and the result true, or false once it is void.

// storeMarker is called like storeStep. If it fails, so does the attempt.
func (a *attempt) storeMarker(marker, key string, body reportBody) error {
	a.openStepHistory()
	body.Kind, body.Name, body.Turn, body.Result = "step", keyed(marker, key), 1, cmp.Or(body.Result, "true")
	body.setOrder(a.orderOfCall(nil))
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
