package workflows

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"orrery"
)

// streamed reads the job's stream to its end, and returns the chunks that aren't discarded.
func (s *scene) streamed(each func(*orrery.StreamEvent)) string {
	ctx, cancel := context.WithTimeout(s.t.Context(), hangsAfter)
	defer cancel()
	var chunks []string
	for event, err := range s.job.Stream(ctx, nil) {
		check(err)
		switch event.Type {
		case orrery.StreamChunk:
			chunks = append(chunks, event.Step+"="+string(event.Value))
		case orrery.StreamDiscard:
			chunks = slices.DeleteFunc(chunks, func(chunk string) bool { return event.Step == "" || strings.HasPrefix(chunk, event.Step+"=") })
		}
		if each != nil {
			each(event)
		}
	}
	return strings.Join(chunks, ", ")
}

// counting is a step's function that emits how often it has run, and fails the first so many times.
func (s *scene) counting(name string, failures int) func(context.Context) (string, error) {
	return func(ctx context.Context) (string, error) {
		count := s.note(name)
		if err := orrery.Emit(ctx, count); err != nil || count > failures {
			return "", err
		}
		return "", errDeclined
	}
}

func TestAReaderEndsWithTheStoredTriesOfStepsInGoroutines(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		g, _ := newGroup(ctx)
		for key := range 3 {
			g.start(func() (string, error) {
				return orrery.StepWith(ctx, "part", s.counting(fmt.Sprint(key), key), &orrery.StepOptions[string]{Key: key, Retry: quickly(3)})
			})
		}
		return "", g.join()
	})
	chunks := strings.Split(s.streamed(nil), ", ")
	slices.Sort(chunks)
	equal(t, strings.Join(chunks, ", "), "part [key 0]=1, part [key 1]=2, part [key 2]=3")
	equal(t, s.awaitEnd(orrery.StateCompleted).Stream.Bytes > 0, true)
}

func TestARerunAndContinuingAsNewTakeChunksBack(t *testing.T) {
	s := newScene(t)
	s.startWith("first", func(ctx context.Context, round string) (string, error) {
		_, errA := orrery.Step(ctx, "a", s.counting("a", 0))
		if errA == nil && round == "first" {
			return "", orrery.ContinueAsNew("second")
		}
		_, errB := orrery.Step(ctx, "b", s.counting("b", 0))
		return "", errors.Join(errA, errB)
	})
	equal(t, s.streamed(nil), "a=2, b=1")
	must(s.job.RetryWith(t.Context(), orrery.RetryOptions{FromStep: "b"}))
	equal(t, s.streamed(nil), "a=2, b=2")
}

func TestAnInterruptedWorkersChunksAreTakenBack(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		orrery.Status(ctx, "writing")
		return orrery.Step(ctx, "answer", func(ctx context.Context) (string, error) {
			count := s.note("answer")
			if err := orrery.Emit(ctx, count); err != nil || count > 1 {
				return "", err
			}
			<-ctx.Done()
			return "", ctx.Err()
		})
	})
	status := ""
	equal(t, s.streamed(func(event *orrery.StreamEvent) {
		if string(event.Value) == "1" {
			s.replaceWorker()
		} else if event.Type == orrery.StreamJob {
			status = string(event.Status)
		}
	}), "answer=2")
	equal(t, status, `"writing"`)
}

func TestAResultAfterATimeoutInsideItsStepIsStored(t *testing.T) {
	s := newScene(t)
	s.start(func(ctx context.Context) (string, error) {
		return orrery.Step(ctx, "half", func(ctx context.Context) (string, error) {
			own, cancel := context.WithTimeout(ctx, 20*time.Millisecond)
			defer cancel()
			_ = orrery.Emit(own, "half")
			<-own.Done()
			return s.effect("half")(ctx)
		})
	})
	s.awaitEnd(orrery.StateCompleted)
	equal(t, s.count("half"), 1)
	equal(t, strings.Contains(s.log(), `"half"`), false)
}

// startLateAnswer starts a job whose step emits its count, and then that count negated. The first
// lateTries tries do the latter and return only when the job's timeout has stored a try as failed.
func (s *scene) startLateAnswer(lateTries int, keeps bool) {
	s.options.Timeout = 2 * time.Second
	hasFailed := func(e orrery.TimelineEntry) bool { return e.Error != nil }
	s.start(func(ctx context.Context) (string, error) {
		return orrery.StepWith(ctx, "answer", func(ctx context.Context) (string, error) {
			count := s.note("answer")
			_ = orrery.Emit(ctx, count)
			if count <= lateTries {
				<-ctx.Done()
				for !slices.ContainsFunc(must(s.job.Timeline(s.t.Context())).Entries, hasFailed) {
					time.Sleep(25 * time.Millisecond)
				}
			}
			_ = orrery.Emit(ctx, -count)
			return fmt.Sprint(count), nil
		}, &orrery.StepOptions[string]{Retry: quickly(3), KeepLateResult: keeps})
	})
}

// The job's timeout stores the try as failed, and its result then counts as that of the next one.
func TestAResultInTheGracePeriodKeepsAllItsChunks(t *testing.T) {
	s := newScene(t)
	s.startLateAnswer(3, true)
	chunks := s.streamed(nil)
	stored := must(s.job.Result(t.Context()))
	equal(t, chunks, "answer="+stored+", answer=-"+stored)
}

// The job's timeout stores the try as failed, and its result doesn't take the place of that failure.
func TestAResultInTheGracePeriodIsDroppedWithItsChunks(t *testing.T) {
	s := newScene(t)
	s.startLateAnswer(1, false)
	chunks := s.streamed(nil)
	stored := must(s.job.Result(t.Context()))
	equal(t, stored != "1", true)
	equal(t, chunks, "answer="+stored+", answer=-"+stored)
}
