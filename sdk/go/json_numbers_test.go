package orrery

import (
	"encoding/json"
	"testing"
)

// TypeScript and Python write NaN and the infinities so. A null would be read as 0.
func TestNumbersThatAreNotFiniteAreAnErrorInAFloat(t *testing.T) {
	for _, text := range []string{`{"NaN":0e0}`, "1e999", "-1e999"} {
		if got, err := decode[float64]([]byte(text)); err == nil {
			t.Errorf("%s is read as %v", text, got)
		}
		got, err := decode[struct{ ID any }]([]byte(`{"mean":` + text + `,"id":1970670598291982290}`))
		if err != nil || got.ID != json.Number("1970670598291982290") {
			t.Errorf("beside %s, the id is read as %v, with the error %v", text, got.ID, err)
		}
	}
}
