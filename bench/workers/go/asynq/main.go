// asynq with its defaults; drains.ts describes the arguments.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"os"
	"strings"
	"sync"

	"bench/drain"

	"github.com/hibiken/asynq"
)

const producers = 20

func main() {
	redis := asynq.RedisClientOpt{Addr: os.Args[2]}
	if os.Args[1] == "fill" {
		fill(redis, drain.Number(3))
	} else {
		work(redis, drain.Number(3), drain.Counter(drain.Number(4), drain.Number(5)))
	}
}

func fill(redis asynq.RedisClientOpt, total int) {
	payload, err := json.Marshal(drain.Payload{Filler: strings.Repeat("x", 87)})
	drain.Check(err)
	client := asynq.NewClient(redis)
	var done sync.WaitGroup
	for first := range producers {
		done.Add(1)
		go func() {
			defer done.Done()
			for i := first; i < total; i += producers {
				_, err := client.Enqueue(asynq.NewTask("noop", payload))
				drain.Check(err)
			}
		}()
	}
	done.Wait()
	drain.Say("filled")
	inspector := asynq.NewInspector(redis)
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		queue, err := inspector.GetQueueInfo("default")
		drain.Check(err)
		drain.Say(queue.ProcessedTotal - queue.FailedTotal)
	}
}

func work(redis asynq.RedisClientOpt, concurrency int, count func()) {
	server := asynq.NewServer(redis, asynq.Config{Concurrency: concurrency, LogLevel: asynq.WarnLevel})
	drain.Check(server.Start(asynq.HandlerFunc(func(_ context.Context, task *asynq.Task) error {
		count()
		return json.Unmarshal(task.Payload(), &drain.Payload{})
	})))
	drain.AwaitEndOfInput()
	server.Shutdown()
}
