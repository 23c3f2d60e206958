package workflows

import (
	"context"
	"fmt"
	"testing"

	"orrery"
)

func TestAReplayKeepsTheOrderOfSubmissions(t *testing.T) {
	s := newScene(t)
	post := s.child("post")
	s.start(func(ctx context.Context) (string, error) {
		submit := func(ctx context.Context) (string, error) { return post.SubmitOnCompletion(ctx, "", nil) }
		ids := []string{must(submit(ctx)), must(orrery.Step(ctx, "second", submit))}
		if err := nap(ctx); err != nil {
			return "", err
		}
		ids = append(ids, must(submit(ctx)))
		last, err := orrery.Step(ctx, "outer", func(ctx context.Context) ([]string, error) {
			ids := []string{must(submit(ctx)), must(orrery.Step(ctx, "inner", submit))}
			_, err := s.failing("outer", 1)(ctx)
			return ids, err
		})
		return fmt.Sprint(append(ids, last...)), err
	})
	job := s.awaitEnd(orrery.StateCompleted)
	equal(t, fmt.Sprint(job.Submitted), must(s.job.Result(t.Context())))
}
