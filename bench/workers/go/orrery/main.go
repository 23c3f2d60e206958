// Orrery's worker; drains.ts describes the arguments.
package main

import (
	"context"
	"os"

	"bench/drain"
	"orrery"
)

func main() {
	count := drain.Counter(drain.Number(4), drain.Number(5))
	noop := orrery.JobType[drain.Payload, any]{Name: "bench-remote"}.Handle(func(context.Context, drain.Payload) (any, error) {
		count()
		return nil, nil
	})
	client, err := orrery.NewClient(orrery.ClientOptions{URL: os.Args[2]})
	drain.Check(err)
	worker, err := orrery.NewWorker(client, orrery.WorkerOptions{Handlers: []orrery.Handler{noop}, Concurrency: drain.Number(3)})
	drain.Check(err)
	drain.Check(worker.Start(context.Background()))
	drain.AwaitEndOfInput()
	drain.Check(worker.Stop(context.Background()))
}
