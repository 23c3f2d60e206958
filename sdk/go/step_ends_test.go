package orrery

import (
	"context"
	"testing"
	"time"
)

func TestStepsAreAwaitedOnlyUntilShortlyBeforeTheTimeout(t *testing.T) {
	now := time.Now()
	timed, cancel := context.WithDeadline(context.Background(), now.Add(time.Hour))
	defer cancel()
	for _, c := range []struct {
		ctx       context.Context
		isPatient bool
		want      time.Duration
	}{
		{timed, true, 54 * time.Minute},
		{timed, false, time.Second},
		{context.Background(), true, 10 * time.Minute},
	} {
		a := &attempt{ctx: c.ctx, grace: time.Second}
		if got := a.finishingLimit(now, c.isPatient).Sub(now); got != c.want {
			t.Errorf("waits for %v, want %v", got, c.want)
		}
	}
}
