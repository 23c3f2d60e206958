package orrery

import (
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"
)

// doubt says since when a job may exist although no answer has said so; zero: it can't. A repetition
// tells the node in Retry-Age, so that a job which has run and was deleted meanwhile isn't made again.
type doubt struct{ since time.Time }

// raise notes that the attempt which began then may have made the job.
func (d *doubt) raise(began time.Time) {
	if d.since.IsZero() {
		d.since = began
	}
}

// retryAge returns the header for a request with these jobs, or "" if it needs none.
func retryAge(doubts []*doubt) string {
	if !slices.ContainsFunc(doubts, func(d *doubt) bool { return !d.since.IsZero() }) {
		return ""
	}
	ages := slices.Repeat([]string{"0"}, len(doubts))
	for i, d := range doubts {
		if !d.since.IsZero() {
			ages[i] = strconv.Itoa(int(time.Since(d.since)/time.Second) + 1)
		}
	}
	for len(ages) > 1 && ages[len(ages)-1] == ages[len(ages)-2] { // the last number holds for the rest
		ages = ages[:len(ages)-1]
	}
	return strings.Join(ages, ",")
}

// wasNotSent tells whether a request failed before there was a connection.
func wasNotSent(err error) bool {
	var failure *net.OpError
	return errors.As(err, &failure) && (failure.Op == "dial" || failure.Op == "proxyconnect")
}
