package workflows

import (
	"context"
	"testing"

	"orrery"
)

func TestAFailedJobKeepsNoSignalOfItsKeyForAWaitThatItHasNotAwaited(t *testing.T) {
	s := newScene(t)
	cart := s.handle("main", func(ctx context.Context, _ string) (string, error) {
		first, err := orrery.WaitFor[string](ctx, "add", &orrery.WaitOptions{Name: "first"})
		if err != nil {
			return "", err
		}
		next := orrery.StartWaitFor[string](ctx, "add", nil)
		if err := nap(ctx); err != nil {
			return "", err
		}
		if first == "bad" {
			return "", errDeclined
		}
		second, err := next.Get(ctx)
		if err == nil {
			s.note(first + " " + second)
		}
		return "", err
	})
	for _, body := range []string{"bad", "tea", "jam"} {
		s.job = must(cart.Submit(t.Context(), s.client, "", &orrery.SubmitOptions{
			Retry:  quickly(1),
			Unique: &orrery.Unique{Key: cart.Name},
			Signal: &orrery.Signal{Name: "add", Body: body},
		}))
	}
	s.replaceWorker()
	t.Cleanup(s.stopWorker)
	s.eventually("the successor", func() bool { return s.count("tea jam") == 1 })
}
