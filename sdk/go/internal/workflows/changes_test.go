package workflows

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"

	"orrery"
)

// retry starts a failed or held job again.
func (s *scene) retry(options orrery.RetryOptions) { must(s.job.RetryWith(s.t.Context(), options)) }

func (s *scene) broken(name string) func(context.Context) (string, error) {
	return func(context.Context) (string, error) {
		s.note(name)
		return "", orrery.Permanent(errDeclined)
	}
}

func TestPatchedSurvivesDeployRollbackAndDeploy(t *testing.T) {
	s := newScene(t)
	var isRolledBack atomic.Bool
	s.start(func(ctx context.Context) (string, error) {
		if !isRolledBack.Load() && must(orrery.Patched(ctx, "psp")) {
			return orrery.Step(ctx, "charge v2", s.broken("charge v2"))
		}
		s.step(ctx, "charge")
		return orrery.WaitFor[string](ctx, "go", nil)
	})
	s.fails("charge v2")
	isRolledBack.Store(true)
	s.retry(orrery.RetryOptions{})
	s.awaitSuspension("go", 1)
	isRolledBack.Store(false)
	s.signal("go", "")
	s.completes("charge v2, charge")
}

func TestPatchedIsFalseForAJobWithACursor(t *testing.T) {
	s := newScene(t)
	var isDeployed atomic.Bool
	s.start(func(ctx context.Context) (string, error) {
		if isDeployed.Load() && must(orrery.Patched(ctx, "clear")) {
			s.step(ctx, "clear")
		}
		return orrery.Step(ctx, "import", func(ctx context.Context) (string, error) {
			check(must(orrery.CurrentStep(ctx)).SaveCursor(3))
			isDeployed.Store(true)
			return s.failing("import", 1)(ctx)
		})
	})
	s.completes("import, import")
}

func TestStepThatHasOnlyFailedCanBeReplaced(t *testing.T) {
	for want, isGuarded := range map[string]bool{`before Patched("v2") became true`: true, "in an earlier attempt": false} {
		t.Run(want, func(t *testing.T) {
			s := newScene(t)
			s.start(func(ctx context.Context) (string, error) {
				if s.count("charge") > 0 && (!isGuarded || must(orrery.Patched(ctx, "v2"))) {
					return orrery.Step(ctx, "pay", s.effect("pay"))
				}
				return orrery.Step(ctx, "charge", s.failing("charge", 1))
			})
			s.completes("charge, pay")
			contains(t, s.log(), `the step "charge" had begun `+want)
		})
	}
}

func TestOneAcceptanceReleasesAJobFromARename(t *testing.T) {
	s := newScene(t)
	var tax atomic.Value
	tax.Store("tax")
	s.start(func(ctx context.Context) (string, error) {
		for _, name := range []string{"charge", tax.Load().(string), "pdf"} {
			s.step(ctx, name)
		}
		return orrery.WaitFor[string](ctx, "approval", nil)
	})
	s.awaitSuspension("approval", 1)
	tax.Store("tax2")
	s.signal("approval", "")
	s.strays("charge, tax, pdf")
	s.eventually("the acceptance", func() bool { // The node also retries it by itself.
		_, err := s.job.RetryWith(t.Context(), orrery.RetryOptions{AcceptChange: true})
		return err == nil
	})
	s.completes("charge, tax, pdf, tax2")
}

func TestCallsOfOneNameGetTheirOwnResultsInAnyOrder(t *testing.T) {
	s := newScene(t)
	shout := s.handle("shout", func(_ context.Context, text string) (string, error) { return strings.ToUpper(text), nil })
	var runs atomic.Int32
	s.start(func(ctx context.Context) (string, error) {
		futures, first := map[string]*orrery.Future[string]{}, int(runs.Add(1))
		for i := range 3 {
			item := string("abc"[(first+i)%3])
			futures[item] = shout.StartCall(ctx, item, &orrery.CallOptions{Name: "shout"})
		}
		return must(futures["a"].Get(ctx)) + must(futures["b"].Get(ctx)) + must(futures["c"].Get(ctx)), nil
	})
	equal(t, must(s.job.Result(t.Context())), "ABC")
	equal(t, s.log(), "")
}

func TestRerunFromAStepKeepsEarlierStepsAndTheSignal(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		for _, name := range []string{"charge", "tax", "pdf"} {
			s.step(ctx, name)
		}
		return orrery.WaitFor[string](ctx, "approval", nil)
	})
	s.signal("approval", "ann")
	s.completes("charge, tax, pdf")
	s.retry(orrery.RetryOptions{FromStep: "tax", FromTurn: 1, RerunID: "fix", OnlyItems: true})
	equal(t, string(s.completes("charge, tax, pdf, tax, pdf").Result), `"ann"`)
}
