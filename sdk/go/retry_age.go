package orrery

import (
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"
)

// retryAge says since when a job may exist although no answer has said so; zero: it can't. A repetition
// tells the node in Retry-Age, so that a job which has run and was deleted meanwhile isn't made again.
type retryAge struct{ since time.Time }

// start notes that the attempt which began then may have made the job.
func (age *retryAge) start(began time.Time) {
	if age.since.IsZero() {
		age.since = began
	}
}

// ageOf never gives too little: the wall clock can be set back, and the monotonic one stands still
// while the machine is suspended.
func ageOf(since time.Time) time.Duration { return max(time.Since(since), time.Since(since.Round(0))) }

// retryAgeHeader returns the header for a request with these jobs, or "" if it needs none.
func retryAgeHeader(retryAges []*retryAge) string {
	if !slices.ContainsFunc(retryAges, func(age *retryAge) bool { return !age.since.IsZero() }) {
		return ""
	}
	ages := slices.Repeat([]string{"0"}, len(retryAges))
	for i, age := range retryAges {
		if !age.since.IsZero() {
			ages[i] = strconv.Itoa(int(ageOf(age.since)/time.Second) + 1)
		}
	}
	for len(ages) > 1 && ages[len(ages)-1] == ages[len(ages)-2] { // the last number holds for the rest
		ages = ages[:len(ages)-1]
	}
	return strings.Join(ages, ",")
}

// wasNotSent tells whether a request failed before there was a connection.
func wasNotSent(err error) bool {
	failure, ok := errors.AsType[*net.OpError](err)
	return ok && (failure.Op == "dial" || failure.Op == "proxyconnect")
}
