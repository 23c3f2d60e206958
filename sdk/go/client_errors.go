package orrery

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
)

// RefusedError is an error response of the API.
type RefusedError struct {
	Status  int          `json:"status"`
	Title   string       `json:"title"`
	Detail  string       `json:"detail"`
	Fields  []FieldError `json:"errors"`  // the invalid fields of the request
	ID      string       `json:"id"`      // with a 409: the job that has the id or the unique key
	TakenBy string       `json:"takenBy"` // with a 409: "others" if that job belongs to another team, "handler" if to another job type

	// Repeatable is false with a 504 if the job may have run and been deleted, so that repeating the
	// request can't settle its outcome. Otherwise it is nil.
	Repeatable *bool `json:"repeatable"`

	// UniqueKey is set with a 404 that says that no job has this key.
	UniqueKey string `json:"uniqueKey"`

	// Codes has the code of each of the Fields, such as [CodeUnknownField].
	Codes map[FieldError]string `json:"-"`
}

// FieldError says what is wrong with one field of a request. [RefusedError].Codes has its code, so
// that programs can go on comparing a FieldError with a literal.
type FieldError struct {
	Path    string `json:"path"`
	Message string `json:"message"`
}

func (e *RefusedError) Error() string {
	text := fmt.Sprintf("orrery: %d %s", e.Status, cmp.Or(e.Detail, e.Title))
	for _, field := range e.Fields {
		if !strings.Contains(e.Detail, field.Message) {
			text += fmt.Sprintf("; %s: %s", field.Path, field.Message)
		}
	}
	return text
}

func refusalOf(status int, body []byte) *RefusedError {
	var refusal RefusedError
	_ = json.Unmarshal(body, &refusal) // a proxy's error page isn't JSON; its status says enough
	if len(refusal.Fields) > 0 {
		refusal.Codes = readCodes(body)
	}
	refusal.Status = status
	refusal.Title = cmp.Or(refusal.Title, http.StatusText(status))
	return &refusal
}

// resultHidden is the refusal for a key that sees a job without its values.
func resultHidden(id string) *RefusedError {
	detail := fmt.Sprintf("the result of job %s is hidden: use a key with the scope read", id)
	return &RefusedError{Status: http.StatusForbidden, Title: "Forbidden", Detail: detail}
}

// statusOf returns the HTTP status of an error, or 0 if there was no response.
func statusOf(err error) int {
	if refusal, ok := errors.AsType[*RefusedError](err); ok {
		return refusal.Status
	}
	return 0
}

// isOutcomeUnknown tells whether a request with this status, or without one, may have been accepted.
// From 520 on, proxies such as Cloudflare have their own statuses for a broken or late answer.
func isOutcomeUnknown(status int) bool {
	return status == 0 || status == http.StatusBadGateway || status == http.StatusGatewayTimeout || status >= 520
}

// isFinal tells whether the outcome is unknown, and a repetition can't settle it.
func isFinal(err error) bool {
	refusal, ok := errors.AsType[*RefusedError](err)
	return ok && refusal.Repeatable != nil && !*refusal.Repeatable
}

// UnreachableError means that a request got no response.
type UnreachableError struct {
	URL string
	Err error
}

func (e *UnreachableError) Error() string {
	return fmt.Sprintf("orrery: no response from %s: %v", e.URL, e.Err)
}

func (e *UnreachableError) Unwrap() error { return e.Err }

// UnknownOutcomeError means that a change may or may not have been accepted.
type UnknownOutcomeError struct {
	// IdempotencyKey, if not empty, lets you submit the job again without getting a second one.
	IdempotencyKey string
	Err            error
}

func (e *UnknownOutcomeError) Error() string {
	return fmt.Sprintf("%v (the request may have been accepted)", e.Err)
}

func (e *UnknownOutcomeError) Unwrap() error { return e.Err }

// JobNotCompletedError means that a job has no result, because it failed or was cancelled.
type JobNotCompletedError struct {
	Job *Job
}

func (e *JobNotCompletedError) Error() string {
	text := fmt.Sprintf("orrery: job %s ended as %s", e.Job.ID, e.Job.State)
	if e.Job.Error != nil {
		text += fmt.Sprintf(": %s: %s", e.Job.Error.Name, e.Job.Error.Message)
	}
	return text
}
