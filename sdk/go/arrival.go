package orrery

import (
	"bytes"
	"net/http"
	"slices"
	"strconv"
	"sync/atomic"
	"time"
)

const arrivalAllowed = 2 * time.Minute

// arrival gives the Arrive-By of a submission whose node's clock no check has told, as with one address.
// A node recognises a first try that comes after its repetition for ten minutes, so a deadline within
// that time is enough, and our own clock will do for it. If that clock is behind, the node's refusal
// tells the right time.
type arrival struct{ told atomic.Pointer[nodeTime] }

type nodeTime struct {
	ms int64
	at time.Time // its monotonic reading counts, which no correction of our clock moves
}

// header returns that of a request which is sent now, or "" if it needs none.
func (a *arrival) header(req request) string {
	isSubmission := req.method == http.MethodPost && slices.Contains([]string{"/job", "/jobs", "/jobs/batch", "/flow"}, req.path)
	if !isSubmission || req.lateFor != nil && req.lateFor.ms == 0 { // a node of 0.10.0 tells no time
		return ""
	}
	nowMs := time.Now().UnixMilli()
	if told := a.told.Load(); told != nil {
		nowMs = told.ms + time.Since(told.at).Milliseconds()
	}
	return strconv.FormatInt(nowMs+arrivalAllowed.Milliseconds(), 10)
}

// note takes the body of a late request's refusal.
func (a *arrival) note(body []byte) *nodeTime {
	problem, _ := decode[struct{ NodeTime int64 }](body)
	told := &nodeTime{problem.NodeTime, time.Now()}
	if told.ms != 0 {
		a.told.Store(told)
	}
	return told
}

func isLateRequest(status int, body []byte) bool {
	return status == http.StatusServiceUnavailable && bytes.Contains(body, []byte(`"urn:orrery:problem:late-request"`))
}
