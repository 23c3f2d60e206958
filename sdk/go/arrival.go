package orrery

import (
	"bytes"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"
)

const (
	arrivalAllowed = 2 * time.Minute
	arrivalSlack   = 10 * time.Second // a correction backwards by less needs no care
)

// nodeTime is a reading of a node's clock. From there on the monotonic clock counts, which no
// correction of ours moves. After a suspension it is behind, which a node's refusal corrects.
type nodeTime struct {
	ms int64
	at time.Time
}

// nodeTimeOf returns nil if the answer has no Node-Time.
func nodeTimeOf(header http.Header) *nodeTime {
	text := header.Get("Node-Time")
	if text == "" {
		return nil
	}
	ms, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return nil
	}
	return &nodeTime{ms, time.Now()}
}

func ownTime() *nodeTime {
	now := time.Now()
	return &nodeTime{now.UnixMilli(), now}
}

// msAt returns what the node's clock shows at that time.
func (n *nodeTime) msAt(at time.Time) int64 { return n.ms + at.Sub(n.at).Milliseconds() }

// arrival gives the Arrive-By of a submission whose node's clock no check has told, as with one address.
// A node recognises a first try that comes after its repetition for ten minutes, so a deadline within
// that time is enough, and our own clock will do at first. If that is behind or far ahead, the node's
// answer tells the right time.
//
// A repetition's deadline isn't much earlier than its first try's: the node judges both by it.
type arrival struct {
	mu         sync.Mutex
	clock      *nodeTime
	aheadMs    int64     // the latest deadline by a clock that was ahead
	aheadUntil time.Time // until when tries got such deadlines
}

// header returns that of a request which is sent now, or "" if it needs none.
func (a *arrival) header(req request) string {
	isSubmission := req.method == http.MethodPost && slices.Contains([]string{"/job", "/jobs", "/jobs/batch", "/flow"}, req.path)
	if !isSubmission || req.lateFor != nil && req.lateFor.ms == 0 { // a node of 0.10.0 tells no time
		return ""
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	deadlineMs := a.deadlineMs()
	isOld := func(age *retryAge) bool { return !age.since.IsZero() && !age.since.After(a.aheadUntil) }
	if slices.ContainsFunc(req.retryAges, isOld) {
		deadlineMs, a.aheadUntil = max(deadlineMs, a.aheadMs), time.Now()
	}
	return strconv.FormatInt(deadlineMs, 10)
}

// set takes the node's time.
func (a *arrival) set(clock *nodeTime) {
	a.mu.Lock()
	defer a.mu.Unlock()
	beforeMs := a.deadlineMs()
	a.clock = clock
	if beforeMs-a.deadlineMs() >= arrivalSlack.Milliseconds() {
		a.aheadMs, a.aheadUntil = max(beforeMs, a.aheadMs), time.Now()
	}
}

// deadlineMs needs a.mu.
func (a *arrival) deadlineMs() int64 {
	if a.clock == nil {
		a.clock = ownTime()
	}
	return a.clock.msAt(time.Now().Add(arrivalAllowed))
}

// note takes the body of a late request's refusal. If that has no time, it reads our own clock again.
func (a *arrival) note(body []byte) *nodeTime {
	problem, _ := decode[struct{ NodeTime int64 }](body)
	told := &nodeTime{problem.NodeTime, time.Now()}
	if told.ms == 0 {
		a.set(ownTime())
	} else {
		a.set(told)
	}
	return told
}

func isLateRequest(status int, body []byte) bool {
	return status == http.StatusServiceUnavailable && bytes.Contains(body, []byte(`"urn:orrery:problem:late-request"`))
}
