package orrery

import (
	"sync"
	"time"
)

const (
	pollWait      = 10 * time.Second // less than the 15 s after which some proxies give up
	sharedWait    = 5 * time.Second  // of a poll that goes with reports; it fits into their time limit
	promptTimeout = 3 * time.Second  // in addition to the wait that nodes advise
	uploadPerByte = 10 * time.Microsecond

	patientAfter  = 3 // silences
	patientWithin = 30 * time.Second
)

// timeLimits says how long polls wait, and when a poll or a batch of reports is given up. Only a missing
// answer shows a frozen node, so waits and limits are short. If they run out again and again, then all
// nodes or the link are slow, and only longer ones let anything finish.
type timeLimits struct {
	mu       sync.Mutex
	advised  time.Duration           // the latest answer's pollWaitMs, or 0
	silences [patientAfter]time.Time // the latest first
}

func (l *timeLimits) advise(wait time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.advised = wait
}

// noteSilence is for a node that was left because it didn't answer.
func (l *timeLimits) noteSilence() {
	l.mu.Lock()
	defer l.mu.Unlock()
	copy(l.silences[1:], l.silences[:])
	l.silences[0] = time.Now()
}

// noteSmallAnswer keeps the long limits if the answer would have missed the short one.
func (l *timeLimits) noteSmallAnswer(took time.Duration) {
	if took > l.wait(pollWait)+promptTimeout && l.isPatient() {
		for range patientAfter {
			l.noteSilence()
		}
	}
}

func (l *timeLimits) isPatient() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return time.Since(l.silences[patientAfter-1]) < patientWithin
}

// wait is the advised one, up to longest.
func (l *timeLimits) wait(longest time.Duration) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.advised <= 0 {
		return longest
	}
	return min(l.advised, longest)
}

func (l *timeLimits) of(work workRequest) time.Duration {
	var asked time.Duration
	if work.Poll != nil {
		asked = time.Duration(work.Poll.WaitMs) * time.Millisecond
	}
	long := requestTimeout
	if len(work.Reports) == 0 {
		long += asked
	}
	if l.isPatient() {
		return long
	}
	return min(long, max(asked, l.wait(long))+promptTimeout+time.Duration(work.reportBytes())*uploadPerByte)
}

func (work workRequest) reportBytes() (size int) {
	for _, text := range work.Reports {
		size += len(text)
	}
	return size
}
