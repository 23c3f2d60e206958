package orrery

import (
	"regexp"
	"strings"
	"time"
)

// The IdempotencyKey of an error is all that reaches the next call, which may be in another process. So
// it has the generated id, and says whether an attempt may have arrived. If so, the next call is a
// repetition, as old as the time in the id.
var errorKeyForm = regexp.MustCompile(`^orrery-(job|new)-([` + idDigits + `]{26})$`)

// A node allows for so much more than the age that it is told.
const clockSlack = 30 * time.Second

// keyOfError returns the key for a job with this generated id.
func keyOfError(id string, age retryAge) string {
	if age.since.IsZero() {
		return "orrery-new-" + id
	}
	return "orrery-job-" + id
}

// readKeyOfError returns what such a key stands for. For any other key, the id is "".
func readKeyOfError(key string) (id string, age retryAge) {
	found := errorKeyForm.FindStringSubmatch(key)
	if found == nil {
		return "", age
	}
	if id = found[2]; found[1] == "new" {
		return id, age
	}
	var ms int64
	for _, digit := range id[:9] {
		ms = 32*ms + int64(strings.IndexRune(idDigits, digit))
	}
	if time.Until(time.UnixMilli(ms)) > clockSlack {
		ms = 0 // an id from the future is of another clock, and may have any age
	}
	return id, retryAge{time.UnixMilli(ms)}
}
