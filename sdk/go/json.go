package orrery

import (
	"bytes"
	"encoding/json"
	"time"
)

// object is a JSON object of a request.
type object map[string]any

// set adds a field unless it has the zero value, for which the node has a default.
func set[T comparable](o object, name string, value T) {
	var zero T
	if value != zero {
		o[name] = value
	}
}

// millis rounds up, so that a short duration doesn't turn into none.
func millis(d time.Duration) int64 {
	ms := d.Milliseconds()
	if d%time.Millisecond > 0 {
		ms++
	}
	return ms
}

func setTime(o object, name string, t time.Time) {
	if !t.IsZero() {
		o[name] = t.Add(time.Millisecond - 1).UTC().Format("2006-01-02T15:04:05.000Z")
	}
}

// encode is json.Marshal without the escapes for HTML, which would count towards size limits.
func encode(value any) ([]byte, error) {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(value); err != nil {
		return nil, explainHidden(err)
	}
	return bytes.TrimSuffix(text.Bytes(), []byte("\n")), nil
}

// decode reads a user's value. Numbers in an `any` become json.Number, so they keep their digits.
func decode[T any](text []byte) (T, error) {
	var value T
	err := decodeInto(text, &value)
	return value, err
}

func decodeInto(text []byte, pointer any) error {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	return decoder.Decode(pointer)
}
