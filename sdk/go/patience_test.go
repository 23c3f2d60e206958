package orrery

import (
	"context"
	"testing"
	"time"
)

func TestStepsOfOtherJobsExcuseASlowReplayForAWhile(t *testing.T) {
	var traffic stepTraffic
	since, pay := processStart.Add(time.Hour), stray{"order", "step:pay"}
	patience := func(missing stray, after time.Duration) time.Duration {
		return traffic.patience(missing, since, since.Add(after)).Sub(since)
	}
	equal(t, patience(pay, time.Second), 2*time.Second)
	traffic.lastEnd.Store(int64(time.Hour + time.Second))
	equal(t, patience(pay, 2*time.Second), 3*time.Second)
	traffic.begin()
	equal(t, patience(pay, 10*time.Second), 12*time.Second)
	equal(t, patience(pay, 30*time.Second), 30*time.Second)

	since = since.Add(time.Minute) // the next job
	equal(t, patience(pay, 2*time.Second), 2*time.Second)
	equal(t, patience(stray{"order", "step:ship"}, 2*time.Second), 4*time.Second)
	since = since.Add(5 * time.Minute)
	equal(t, patience(pay, 2*time.Second), 4*time.Second)
}

func TestPatienceLeavesHalfOfTheTimeout(t *testing.T) {
	since := time.Now()
	ctx, cancel := context.WithDeadline(t.Context(), since.Add(time.Second))
	defer cancel()
	a := &attempt{assignment: &assignment{}, ctx: ctx}
	equal(t, a.patienceFor(&mismatch{}, since).Sub(since), 500*time.Millisecond)
}
