package workflows

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"orrery"
)

type visit struct{ Page string }

func (v visit) Validate() error {
	if v.Page == "" {
		return errors.New("it has no page")
	}
	return nil
}

// collecting declares a job whose lists are due at three items.
func (s *scene) collecting(run func(context.Context, []visit) (string, error)) orrery.JobType[visit, string] {
	job := orrery.JobType[visit, string]{Name: "digest-" + s.id, Collect: &orrery.Collect{Wait: time.Hour, Size: 3}}
	s.handlers = append(s.handlers, job.HandleList(run))
	s.t.Cleanup(s.stopWorker)
	return job
}

func listVisits(_ context.Context, visits []visit) (string, error) { return fmt.Sprint(visits), nil }

func TestItemsJoinAListBeforeAnyWorkerHasDeclaredIt(t *testing.T) {
	s := newScene(t)
	digest, ofAnn := s.collecting(listVisits), &orrery.SubmitOptions{Collect: &orrery.Collect{Key: "ann"}}
	first := must(digest.Submit(t.Context(), s.client, visit{"a"}, ofAnn))
	s.job = must(digest.Submit(t.Context(), s.client, visit{"b"}, ofAnn))
	equal(t, first.Deduplicated+"|"+s.job.Deduplicated, "|collected")
	equal(t, *must(s.job.Get(t.Context())).Collected, orrery.Collected{Key: "ann", Count: 2, Size: 3, Open: true})
	equal(t, must(s.client.SubmitMany(t.Context(), []orrery.JobRequest{digest.Request(visit{"c"}, ofAnn)}))[0].ID, first.ID)
	s.replaceWorker()
	equal(t, must(s.job.Result(t.Context())), "[{a} {b} {c}]")
}

func TestAChildTakesAWholeListWhoseItemsAreValidated(t *testing.T) {
	s := newScene(t)
	lists := orrery.WholeList(s.collecting(listVisits))
	s.start(func(ctx context.Context) (string, error) {
		result, err := lists.Call(ctx, []visit{{"a"}, {"b"}}, nil)
		if err != nil {
			return "", err
		}
		_, err = lists.Call(ctx, []visit{{"a"}, {}}, nil)
		return fmt.Sprint(result, err), nil
	})
	result := must(s.job.Result(t.Context()))
	contains(t, result, "[{a} {b}]")
	contains(t, result, "invalid payload: item 1: it has no page")
}

func TestATrialReplayGetsLists(t *testing.T) {
	s := newScene(t)
	digest := s.collecting(func(ctx context.Context, visits []visit) (string, error) {
		s.note(fmt.Sprint(visits))
		return "", orrery.Sleep(ctx, "nap", time.Hour)
	})
	bare := must(orrery.JobType[visit, string]{Name: digest.Name}.Submit(t.Context(), s.client, visit{"bare"}, nil))
	whole := must(orrery.WholeList(digest).Submit(t.Context(), s.client, []visit{{"a"}, {"b"}}, nil))
	s.replaceWorker()
	for _, s.job = range []*orrery.JobHandle[string]{bare, whole} {
		s.awaitSuspension("nap", 1)
	}
	before := s.count("[{bare}]") + s.count("[{a} {b}]")
	report := must(orrery.TrialReplay(t.Context(), s.client, orrery.WorkerOptions{Handlers: s.handlers}))
	equal(t, report.Replayed, 2)
	equal(t, s.count("[{bare}]")+s.count("[{a} {b}]"), before+2)
}

func TestAHandlerThatRequiresAKeyTakesNoItemWithoutOne(t *testing.T) {
	s := newScene(t)
	digest := orrery.JobType[visit, string]{Name: "digest-" + s.id, Collect: &orrery.Collect{Wait: time.Hour, Size: 1, RequireKey: true}}
	_, err := digest.Submit(t.Context(), s.client, visit{"a"}, &orrery.SubmitOptions{Collect: &orrery.Collect{Key: ""}})
	contains(t, fmt.Sprint(err), "a handler with requireKey forbids")
	s.handlers = append(s.handlers, digest.HandleList(listVisits))
	t.Cleanup(s.stopWorker)
	s.replaceWorker()
	s.job = must(digest.Submit(t.Context(), s.client, visit{"b"}, &orrery.SubmitOptions{Collect: &orrery.Collect{Key: "ann"}}))
	equal(t, must(s.job.Result(t.Context())), "[{b}]")
	_, err = orrery.JobType[visit, string]{Name: digest.Name}.Submit(t.Context(), s.client, visit{"c"}, nil)
	contains(t, fmt.Sprint(err), "declares requireKey")
}

func TestTheHandleOfAnItemRefusesCommands(t *testing.T) {
	s := newScene(t)
	ctx, digest := t.Context(), s.collecting(listVisits)
	byName := orrery.JobType[visit, string]{Name: digest.Name}
	first := must(digest.Submit(ctx, s.client, visit{"a"}, nil))
	second := must(byName.Submit(ctx, s.client, visit{"b"}, &orrery.SubmitOptions{Collect: digest.Collect}))
	const refusal = "would hit all items of its list"
	for _, item := range []*orrery.JobHandle[string]{first, second} {
		for _, command := range []func(context.Context) (*orrery.Job, error){item.Cancel, item.Revoke, item.RunNow, item.Retry} {
			_, err := command(ctx)
			contains(t, fmt.Sprint(err), refusal)
		}
		contains(t, fmt.Sprint(item.Signal(ctx, "go", nil, nil)), refusal)
		_, err := item.DropSignals(ctx, "go", nil)
		contains(t, fmt.Sprint(err), refusal)
	}
	equal(t, must(first.Get(ctx)).State, orrery.StateScheduled)
	must(digest.Job(s.client, first.ID).RunNow(ctx))
	s.replaceWorker()
	s.job = second
	equal(t, must(second.Result(ctx)), "[{a} {b}]")
}
