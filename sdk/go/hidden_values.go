package orrery

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
)

// A key with the scope observe gets standIn in place of each value, which would decode as a list of
// one text. No text or float64 can hold the number in undecodable, so only a [json.RawMessage] takes
// that. It is then given hiddenText, which can be printed, but is no JSON, so nothing decodes it.
var (
	standIn     = []byte(`["` + hiddenText + `"]`)
	undecodable = []byte(`[1e999,"` + hiddenText + `"]`)
	hiddenMark  = []byte(`"valuesHidden":true`)
)

const hiddenText = "(hidden from the scope observe)"

// warnOfHidden tells the log, once for each client, that some fields of this answer only seem empty.
func (c *Client) warnOfHidden(body []byte) {
	if !bytes.Contains(body, hiddenMark) || !bytes.Contains(body, standIn) || c.hasToldOfHidden.Swap(true) {
		return
	}
	slog.Warn("orrery: this client's key has the scope observe, so a job's Metadata, UniqueKey, Collected.Key and Stream, "+
		"and an error's Code, Details and Stack, are empty even if the job has them. To read them, use a key with the scope read",
		"url", c.url.Redacted())
}

// decodeGuarded decodes a node's answer. A hidden value fits only into a [json.RawMessage].
func decodeGuarded(body []byte, out any) error {
	if !bytes.Contains(body, hiddenMark) {
		return json.Unmarshal(body, out)
	}
	err := json.Unmarshal(bytes.ReplaceAll(body, standIn, undecodable), out)
	if _, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return fmt.Errorf("its values are hidden, so decode them as json.RawMessage, or use a key with the scope read: %w", err)
	}
	spoilHidden(reflect.ValueOf(out), searchDepthMax)
	return err
}

// spoilHidden writes hiddenText over every hidden value in v, down to this depth.
func spoilHidden(v reflect.Value, depth int) {
	if depth == 0 || !v.IsValid() {
		return
	}
	switch kind := v.Kind(); {
	case v.Type() == reflect.TypeFor[json.RawMessage]():
		if v.CanSet() && bytes.Equal(v.Bytes(), undecodable) {
			v.SetBytes([]byte(hiddenText))
		}
	case kind == reflect.Pointer:
		spoilHidden(v.Elem(), depth-1)
	case kind == reflect.Struct:
		for i := range v.NumField() {
			if field := v.Type().Field(i); field.IsExported() || field.Anonymous {
				spoilHidden(v.Field(i), depth-1)
			}
		}
	case kind == reflect.Slice:
		for i := range v.Len() {
			spoilHidden(v.Index(i), depth-1)
		}
	}
}

// explainHidden names the cause if err is what encoding hiddenText gives.
func explainHidden(err error) error {
	_, ofHidden := json.Marshal(json.RawMessage(hiddenText))
	if syntax := asError[*json.SyntaxError](err); syntax == nil || syntax.Error() != errors.Unwrap(ofHidden).Error() {
		return err
	}
	return fmt.Errorf("a value that was read with the scope observe is hidden, so use a key with the scope read: %w", err)
}
