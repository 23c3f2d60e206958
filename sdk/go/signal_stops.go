package orrery

import (
	"errors"
	"net/http"
)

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
		key, _ := readKeyOfSignal(o.IdempotencyKey)
		return &UnknownOutcomeError{IdempotencyKey: key, Err: errors.New("orrery: " + detail)}
	}
	return &RefusedError{Status: http.StatusServiceUnavailable, Title: "Not sent", Detail: detail}
}
