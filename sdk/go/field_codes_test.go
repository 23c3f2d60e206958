package orrery

import (
	"encoding/json"
	"testing"
)

func TestFieldErrorsHaveCodesAndKeepTheirShape(t *testing.T) {
	body := []byte(`{"index":3,"status":400,"errors":[
		{"path":"worker.handlers[0].collect","message":"other words","code":"unknown-field"},
		{"path":"id","message":"without a code"}]}`)
	var item refusedItem
	if err := json.Unmarshal(body, &item); err != nil || item.Index != 3 {
		t.Fatal(item, err)
	}
	for _, refusal := range []RefusedError{*refusalOf(400, body), *item.RefusedError} {
		if refusal.Codes[refusal.Fields[0]] != CodeUnknownField || refusal.Codes[refusal.Fields[1]] != "" {
			t.Errorf("wrong codes for %v", refusal.Fields)
		}
	}
	// Programs may write a field error without keys, and compare it.
	own := RefusedError{Fields: []FieldError{{"id", "without a code"}}}
	if own.Fields[0] != item.Fields[1] || own.Codes[own.Fields[0]] != "" {
		t.Errorf("%v differs from %v", own.Fields[0], item.Fields[1])
	}
}
