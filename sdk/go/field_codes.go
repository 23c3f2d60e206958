package orrery

import "encoding/json"

// The codes of a [FieldError], as [RefusedError].Codes has them.
const (
	CodeUnknownField = "unknown-field" // this node doesn't know the field
	CodeTooLarge     = "too-large"     // the value or the request is over a size limit
	CodeTaken        = "taken"         // the id or key is in use
	CodeNotForItems  = "not-for-items" // an item of a list can't have this option
	CodeInvalid      = "invalid"       // anything else
)

// readCodes returns the codes of the field errors in a problem document.
func readCodes(body []byte) map[FieldError]string {
	var problem struct {
		Errors []struct {
			FieldError
			Code string `json:"code"`
		} `json:"errors"`
	}
	_ = json.Unmarshal(body, &problem) // the caller has read the same text
	codes := map[FieldError]string{}
	for _, one := range problem.Errors {
		codes[one.FieldError] = one.Code
	}
	return codes
}
