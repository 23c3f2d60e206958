// Many workers for idle.ts: `fleet URL COUNT`. It prints a line when all have started. For each input
// line {jobs, perSecond} it submits jobs, and answers with their times from submit to start, in ms.
package main

import (
	"context"
	"encoding/json"
	"log"
	"os"
	"sync"
	"time"

	"bench/drain"
	"orrery"
)

// The payload is the time of the submission, counted from epoch.
var (
	timed = orrery.JobType[time.Duration, any]{Name: "bench-timed"}
	epoch = time.Now()
)

func newClient() *orrery.Client {
	client, err := orrery.NewClient(orrery.ClientOptions{URL: os.Args[1]})
	drain.Check(err)
	return client
}

func main() {
	ctx := context.Background()
	delays := make(chan time.Duration)
	handler := timed.Handle(func(_ context.Context, submitted time.Duration) (any, error) {
		delays <- time.Since(epoch) - submitted
		return nil, nil
	})
	workers := make([]*orrery.Worker, drain.Number(2))
	for i := range workers {
		var err error
		workers[i], err = orrery.NewWorker(newClient(), orrery.WorkerOptions{Handlers: []orrery.Handler{handler}})
		drain.Check(err)
		drain.Check(workers[i].Start(ctx))
	}
	drain.Say("ready")

	client := newClient()
	var order struct{ Jobs, PerSecond int }
	for input := json.NewDecoder(os.Stdin); input.Decode(&order) == nil; {
		go submit(ctx, client, order.Jobs, time.Second/time.Duration(order.PerSecond))
		drain.Say(collect(delays, order.Jobs))
	}

	var stopped sync.WaitGroup
	for _, worker := range workers {
		stopped.Add(1)
		go func() {
			defer stopped.Done()
			drain.Check(worker.Stop(ctx))
		}()
	}
	stopped.Wait()
}

// submit keeps its pace even if a submission is slow.
func submit(ctx context.Context, client *orrery.Client, jobs int, interval time.Duration) {
	start := time.Now()
	for i := range jobs {
		time.Sleep(time.Until(start.Add(time.Duration(i) * interval)))
		go func() {
			_, err := timed.Submit(ctx, client, time.Since(epoch), nil)
			drain.Check(err)
		}()
	}
}

func collect(delays <-chan time.Duration, jobs int) (ms []float64) {
	for len(ms) < jobs {
		select {
		case delay := <-delays:
			ms = append(ms, delay.Seconds()*1000)
		case <-time.After(time.Minute):
			log.Fatalf("only %d of %d jobs have started", len(ms), jobs)
		}
	}
	return ms
}
