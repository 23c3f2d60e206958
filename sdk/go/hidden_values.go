package orrery

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
)

// A key with the scope observe gets standIn in place of each value, which would decode as a list of
// one text. No text or float64 can hold the number in undecodable. That is still JSON, so a job with
// it can be printed and encoded, and nodes still recognize it in a payload.
var (
	standIn     = []byte(`["(hidden from the scope observe)"]`)
	undecodable = []byte(`["(hidden from the scope observe)",1e999]`)
	hiddenMark  = []byte(`"valuesHidden":true`)
)

// decodeGuarded decodes a node's answer. A hidden value fits only into a [json.RawMessage].
func decodeGuarded(body []byte, out any) error {
	if !bytes.Contains(body, hiddenMark) {
		return json.Unmarshal(body, out)
	}
	err := json.Unmarshal(bytes.ReplaceAll(body, standIn, undecodable), out)
	var mismatch *json.UnmarshalTypeError
	if errors.As(err, &mismatch) {
		return fmt.Errorf("its values are hidden, so decode them as json.RawMessage, or use a key with the scope read: %w", err)
	}
	return err
}
