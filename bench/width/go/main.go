// The Go program of groups/languages.ts.
package main

import (
	"context"
	"fmt"
	"log"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"orrery"
)

var absent = orrery.JobType[map[string]string, int]{Name: "absent"}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func steps(name string, sleeps bool) orrery.Handler {
	one := func(context.Context) (int, error) { return 1, nil }
	return orrery.JobType[int, int]{Name: name}.Handle(func(ctx context.Context, count int) (int, error) {
		done := 0
		for at := range count {
			key := strconv.Itoa(at)
			value, err := orrery.StepWith(ctx, "step", one, &orrery.StepOptions[int]{Key: key})
			if err == nil && sleeps {
				err = orrery.Sleep(ctx, "sleep-"+key, 20*time.Millisecond)
			}
			if err != nil {
				return 0, err
			}
			done += value
		}
		return done, nil
	})
}

func answer(ctx context.Context, client *orrery.Client, call, queue string, count int) (jobs int) {
	payload := map[string]string{"text": strings.Repeat("x", 500)}
	options := &orrery.SubmitOptions{Queue: queue, Delay: 24 * time.Hour}
	switch call {
	case "submit":
		for ; jobs < count; jobs++ {
			must(absent.Submit(ctx, client, payload, options))
		}
	case "submit-many":
		requests := slices.Repeat([]orrery.JobRequest{absent.Request(payload, options)}, count)
		jobs = len(must(client.SubmitMany(ctx, requests)))
	default:
		for job, err := range client.Jobs(ctx, url.Values{"queue": {queue}}) {
			must(job, err)
			jobs++
		}
	}
	return jobs
}

func main() {
	ctx := context.Background()
	client := must(orrery.NewClient(orrery.ClientOptions{URL: os.Getenv("ORRERY_URL")}))
	work := orrery.JobType[any, int]{Name: "foreign-work"}.Handle(func(context.Context, any) (int, error) { return 1, nil })
	handlers := []orrery.Handler{work, steps("foreign-steps", false), steps("foreign-sleeps", true)}
	worker := must(orrery.NewWorker(client, orrery.WorkerOptions{Handlers: handlers, Concurrency: 100}))
	must(0, worker.Start(ctx))
	for {
		var call, queue string
		var count int
		if _, err := fmt.Scanln(&call, &queue, &count); err != nil {
			return
		}
		fmt.Println(answer(ctx, client, call, queue, count))
	}
}
