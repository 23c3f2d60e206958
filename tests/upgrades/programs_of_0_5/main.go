// The handlers of handlers.js in Go. The argument is the node's address.
package main

import (
	"context"
	"errors"
	"log"
	"os"
	"time"

	"orrery"
)

func isFirst(ctx context.Context) bool { return orrery.AttemptOf(ctx).Number == 1 }

// beside runs read as a step beside one that fails once.
func beside(ctx context.Context, read func() int) (int, error) {
	begun, rows := make(chan bool, 2), make(chan int, 1)
	go func() {
		count, _ := orrery.Step(ctx, "import", func(context.Context) (int, error) {
			if begun <- true; isFirst(ctx) {
				return read(), nil
			}
			return 5, nil
		})
		begun <- true
		rows <- count
	}()
	<-begun
	_, err := orrery.Step(ctx, "check", func(context.Context) (int, error) {
		if isFirst(ctx) {
			return 0, errors.New("not yet")
		}
		return 0, nil
	})
	if err != nil {
		return 0, err
	}
	return <-rows, nil
}

func cleanup(ctx context.Context, _ any) (int, error) {
	items := make(chan int)
	defer close(items)
	return beside(ctx, func() int {
		defer time.Sleep(500 * time.Millisecond)
		return <-items
	})
}

func pipe(ctx context.Context, _ any) (int, error) {
	return beside(ctx, func() int { select {} })
}

func picky(ctx context.Context, _ any) (int, error) {
	return orrery.StepWith(ctx, "pay", func(ctx context.Context) (int, error) {
		if isFirst(ctx) {
			<-ctx.Done()
		}
		return 5, ctx.Err()
	}, &orrery.StepOptions[int]{Retry: &orrery.Retry{On: []string{"BankDown"}}})
}

func main() {
	var handlers []orrery.Handler
	for name, run := range map[string]func(context.Context, any) (int, error){"cleanup": cleanup, "pipe": pipe, "picky": picky} {
		handlers = append(handlers, orrery.JobType[any, int]{Name: "go." + name, Strict: true}.Handle(run))
	}
	client, err := orrery.NewClient(orrery.ClientOptions{URL: os.Args[1]})
	check(err)
	worker, err := orrery.NewWorker(client, orrery.WorkerOptions{Handlers: handlers})
	check(err)
	check(worker.Start(context.Background()))
	select {}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
