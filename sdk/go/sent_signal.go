package orrery

import (
	"context"
	"errors"
)

// Signal, in the [SubmitOptions] beside a [Unique] key, goes to the job of that key. The submission
// creates that job if there is none.
type Signal struct {
	Name string // as in [WaitFor]
	Body any
}

// KeySignals says what has become of the signals that a job has got by its unique key.
type KeySignals struct {
	Unread      int    `json:"unread"`      // those in its mailbox; after its end, they wait for the key's next submission, unless a person has cancelled it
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
	return "orrery-unsent-" + newJobID()
}
