package workflows

import (
	"context"
	"errors"
	"testing"

	"orrery"
)

func TestOnFailureGetsTheFailedJob(t *testing.T) {
	s := newScene(t)
	notify := orrery.JobType[orrery.Failure[string], orrery.NoResult]{Name: s.id + "-notify"}
	charge := orrery.JobType[string, string]{Name: s.id, OnFailure: notify.Name}
	s.handlers = append(s.handlers,
		charge.Handle(func(context.Context, string) (string, error) {
			return "", orrery.Permanent(errors.New("declined"))
		}),
		notify.HandleNoResult(func(_ context.Context, failed orrery.Failure[string]) error {
			s.note(failed.ID + " " + failed.Name + " " + failed.Payload + " " + failed.Error.Message)
			return nil
		}),
	)
	s.replaceWorker()
	t.Cleanup(s.stopWorker)
	s.job = must(charge.Submit(t.Context(), s.client, "ann", nil))
	told := s.job.ID + " " + s.id + " ann declined"
	s.eventually("the job of OnFailure", func() bool { return s.count(told) == 1 })
}
