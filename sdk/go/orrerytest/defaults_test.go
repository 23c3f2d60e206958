package orrerytest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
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
	for _, options := range []*Options{{Timeout: 10 * time.Millisecond}, {IdleTimeout: 10 * time.Millisecond}} {
		err := Run(t, hangs, 1, options).Err
		equal(t, errors.Is(err, orrery.ErrTimeout), true)
		equal(t, strings.Contains(err.Error(), "default Timeout"), true)
	}
}

func TestProgressBeginsTheIdleTimeoutAnew(t *testing.T) {
	reports := []func(context.Context, int){
		func(ctx context.Context, _ int) { orrery.Progress(ctx, 1) },
		func(ctx context.Context, page int) { orrery.Checkpoint(ctx, page) },
		func(ctx context.Context, page int) {
			orrery.Step(ctx, fmt.Sprint(page), func(context.Context) (int, error) { return 0, nil })
		},
	}
	for _, report := range reports {
		synctest.Test(t, func(t *testing.T) {
			var ran time.Duration
			export := orrery.JobType[int, int]{Name: "export", IdleTimeout: 3 * time.Second}.Handle(func(ctx context.Context, _ int) (int, error) {
				began := time.Now()
				for page := range 5 {
					time.Sleep(2 * time.Second)
					report(ctx, page)
				}
				<-ctx.Done()
				ran = time.Since(began)
				return 0, ctx.Err()
			})
			equal(t, errors.Is(Run(t, export, 1, nil).Err, orrery.ErrTimeout), true)
			equal(t, ran.Truncate(time.Second), 13*time.Second)
		})
	}
}

func TestTheLogNamesAStepWhoseTimeoutExceedsItsAttempts(t *testing.T) {
	for timeout, lines := range map[time.Duration]int{30 * time.Minute: 1, 10 * time.Minute: 0} {
		long := orrery.JobType[int, int]{Name: "long"}.Handle(func(ctx context.Context, _ int) (int, error) {
			step, options := func(context.Context) (int, error) { return 0, nil }, &orrery.StepOptions[int]{Timeout: timeout}
			orrery.StepWith(ctx, "one", step, options)
			return orrery.StepWith(ctx, "two", step, options)
		})
		logs := Run(t, long, 1, &Options{Timeout: 10 * time.Minute}).Logs
		equal(t, strings.Count(strings.Join(logs, "\n"), "ends it sooner"), lines)
	}
}
