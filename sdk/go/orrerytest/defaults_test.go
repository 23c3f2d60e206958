package orrerytest

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"orrery"
)

func TestABrokenRuleIsTheOutcomesError(t *testing.T) {
	twice := orrery.JobType[int, int]{Name: "twice"}.Handle(func(ctx context.Context, cents int) (int, error) {
		step := func(context.Context) (int, error) { return cents, nil }
		orrery.Step(ctx, "pay", step)
		return orrery.Step(ctx, "pay", step)
	})
	equal(t, orrery.ErrorName(Run(t, twice, 1, nil).Err), "ReplayMismatchError")
}

func TestTheDefaultTimeoutIsNamed(t *testing.T) {
	hangs := orrery.JobType[int, int]{Name: "hangs"}.Handle(func(ctx context.Context, _ int) (int, error) {
		<-ctx.Done()
		return 0, ctx.Err()
	})
	err := Run(t, hangs, 1, &Options{Timeout: 10 * time.Millisecond}).Err
	equal(t, errors.Is(err, orrery.ErrTimeout), true)
	equal(t, strings.Contains(err.Error(), "default Timeout"), true)
}

func TestTheLogNamesAStepWhoseTimeoutExceedsItsAttempts(t *testing.T) {
	for timeout, lines := range map[time.Duration]int{30 * time.Minute: 1, 10 * time.Minute: 0} {
		long := orrery.JobType[int, int]{Name: "long"}.Handle(func(ctx context.Context, _ int) (int, error) {
			step, options := func(context.Context) (int, error) { return 0, nil }, &orrery.StepOptions[int]{Timeout: timeout}
			orrery.StepWith(ctx, "one", step, options)
			return orrery.StepWith(ctx, "two", step, options)
		})
		logs := Run(t, long, 1, &Options{Defaults: "0.10"}).Logs
		equal(t, strings.Count(strings.Join(logs, "\n"), "ends it sooner"), lines)
	}
}
