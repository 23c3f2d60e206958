package orrery

import (
	"encoding/json"
	"reflect"
	"runtime"
	"sync"
)

// The codes of a [FieldError], which [RefusedError.Code] returns.
const (
	CodeUnknownField = "unknown-field" // this node doesn't know the field
	CodeTooLarge     = "too-large"     // the value or the request is over a size limit
	CodeTaken        = "taken"         // the id or key is in use
	CodeNotForItems  = "not-for-items" // an item of a list can't have this option
	CodeInvalid      = "invalid"       // anything else
)

// fieldCodes has the codes of each refusal's Fields, by the address of the first one. They are kept
// outside of FieldError and RefusedError, because another field in either would break the programs
// that write them as unkeyed literals or compare them.
var fieldCodes sync.Map

// Code returns the code of one of the Fields, such as [CodeUnknownField]. It is empty if the node is
// older than 0.10.0.
func (e *RefusedError) Code(field FieldError) string {
	if len(e.Fields) == 0 {
		return ""
	}
	stored, _ := fieldCodes.Load(addressOf(&e.Fields[0]))
	codes, _ := stored.(map[FieldError]string)
	return codes[field]
}

// readFields returns the field errors of a problem document, and keeps their codes as long as they live.
func readFields(body []byte) []FieldError {
	var problem struct {
		Errors []struct {
			FieldError
			Code string `json:"code"`
		} `json:"errors"`
	}
	_ = json.Unmarshal(body, &problem) // the caller has read the same text
	if len(problem.Errors) == 0 {
		return nil
	}
	fields, codes := make([]FieldError, len(problem.Errors)), map[FieldError]string{}
	for i, one := range problem.Errors {
		fields[i], codes[one.FieldError] = one.FieldError, one.Code
	}
	runtime.SetFinalizer(&fields[0], func(first *FieldError) { fieldCodes.Delete(addressOf(first)) })
	fieldCodes.Store(addressOf(&fields[0]), codes)
	return fields
}

// addressOf identifies a field without keeping it alive.
func addressOf(field *FieldError) uintptr { return reflect.ValueOf(field).Pointer() }
