package orrery

import (
	"context"
	"strings"
	"testing"
	"time"
)

func TestOnlyTheDefaultTimeoutIsRestarted(t *testing.T) {
	type job = JobType[int, int]
	for _, c := range []struct {
		job                  job
		mayRestart, restarts bool
	}{{job{}, true, true}, {job{}, false, false}, {job{Timeout: time.Hour}, true, false}} {
		a := &attempt{assignment: &assignment{TimeoutMs: millis(time.Hour), MayRestart: c.mayRestart}, worker: &Worker{timeout: time.Hour}}
		ctx, cancel := a.withTimeout(t.Context(), c.job.Handle(func(context.Context, int) (int, error) { return 0, nil }))
		defer cancel()
		a.ctx = ctx
		if _, hasDeadline := a.deadline(); !hasDeadline || (a.restarting != nil) != c.restarts {
			t.Fatalf("%+v: the attempt has the timer %v", c, a.restarting)
		}
		if c.job.Timeout == 0 && strings.Contains(a.timeoutAdvice(), "a checkpoint or a cursor doesn't") != c.restarts {
			t.Errorf("the advice is %q", a.timeoutAdvice())
		}
		if c.job.Timeout == 0 && strings.Contains(a.timeoutAdvice(), "StepsRestartTimeout") == c.restarts {
			t.Errorf("%+v: the advice is %s", c, a.timeoutAdvice())
		}
	}
}
