package orrery

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"regexp"
)

// Signal, in the [SubmitOptions] beside a [Unique] key, goes to the job of that key. The submission
// creates that job if there is none.
type Signal struct {
	Name string // as in [WaitFor]
	Body any
}

// KeySignals says what has become of the signals that a job has got by its unique key.
type KeySignals struct {
	Unread      int    `json:"unread"`      // those in its mailbox; after its end, no other job gets them
	Interrupted string `json:"interrupted"` // the name of the one that it may have been handling when it failed or was cancelled
	Successor   string `json:"successor"`   // the id of the job that has got those that it left unread
	Predecessor string `json:"predecessor"` // the id of the job whose unread signals it has got
}

// sendsSignal tells whether the submission has a signal, which only an idempotency key makes safe to repeat.
func (o SubmitOptions) sendsSignal() bool {
	return o.Signal != nil || o.Extra["signal"] != nil
}

var errNoAnswer = errors.New("orrery: a job's result is no answer to a signal, which a later job may get: " +
	"submit a job for the answer, or wait for this job with JobType.Job(client, id)")

var errSignalFromJob = errors.New("signal: only a client can signal the job of a key. Send the signal with a client " +
	"inside a step, and pass the step's idempotency key: see docs/go/actors.md")

// keyForSignal is for a signal without an IdempotencyKey. If a replay sends it again, the job's log says so.
func keyForSignal(ctx context.Context) string {
	if a, ok := ctx.Value(attemptKey{}).(*attempt); ok {
		a.mu.Lock()
		defer a.mu.Unlock()
		if a.isRepeating(ctx) {
			a.worker.queueWarning(a, "a client's signal is sent again each time that this job wakes, because it is sent "+
				"outside of steps. Send it in a step, or give it an IdempotencyKey")
		}
	}
	return rand.Text()
}

var unknownSignal = regexp.MustCompile(`(^|; )signal: unknown field`)

// withSignalAdvice adds the version that is needed to the reason of a node that doesn't know the option.
func withSignalAdvice(reason string) string {
	if unknownSignal.MatchString(reason) {
		return reason + ". A submission with a signal needs version 0.10.0 on all nodes"
	}
	return reason
}

// signalStops has the unique keys of one list that get no more of its signals, so that none
// overtakes an earlier one that its sender may want to repeat.
type signalStops map[string]bool

func (s signalStops) holdsBack(o SubmitOptions) bool {
	return o.sendsSignal() && o.Unique != nil && s[o.Unique.Key]
}

// noteFailure ignores a signal that can never be accepted.
func (s signalStops) noteFailure(o SubmitOptions, err error) {
	if err == nil || !o.sendsSignal() || o.Unique == nil {
		return
	}
	status := statusOf(err)
	if asError[*UnknownOutcomeError](err) != nil || status == 0 || status == http.StatusTooManyRequests || status >= 500 {
		s[o.Unique.Key] = true
	}
}

// behindStop is the error of a signal that is held back. wasSent: it was part of a batch whose answer was lost.
func behindStop(o SubmitOptions, wasSent bool) error {
	const detail = "an earlier signal of its key was not accepted; send both again in their order"
	if wasSent {
		return &UnknownOutcomeError{IdempotencyKey: o.IdempotencyKey, Err: errors.New("orrery: " + detail)}
	}
	return &RefusedError{Status: http.StatusServiceUnavailable, Title: "Not sent", Detail: detail}
}
