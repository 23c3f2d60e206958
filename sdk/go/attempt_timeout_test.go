package orrery

import (
	"cmp"
	"testing"
	"time"
)

func TestTheWorkersIdleTimeoutIsOnlyForAttemptsWithoutTheirOwnLimit(t *testing.T) {
	type job = JobType[int, int]
	for _, c := range []struct {
		job  job
		sent assignment
		want time.Duration
	}{
		{job{}, assignment{}, time.Hour},
		{job{}, assignment{TimeoutMs: 5000}, 0},
		{job{Timeout: NoTimeout}, assignment{}, 0},
		{job{IdleTimeout: NoTimeout}, assignment{}, 0},
		{job{IdleTimeout: time.Minute}, assignment{TimeoutMs: 5000}, time.Minute},
		{job{IdleTimeout: time.Minute}, assignment{IdleTimeoutMs: 7000}, 7 * time.Second},
	} {
		a := &attempt{assignment: &c.sent, worker: &Worker{idleTimeout: time.Hour}}
		_, cancel := a.withTimeouts(t.Context(), c.job.HandleNoResult(nil))
		cancel()
		if got := cmp.Or(a.idle, &idleTimer{}).length; got != c.want {
			t.Errorf("%+v: the idle timeout is %v", c, got)
		}
	}
}
