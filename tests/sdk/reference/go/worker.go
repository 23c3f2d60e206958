//go:build !plain && !interpreter

package main

import (
	"context"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	"orrery"
)

func main() {
	go readAnswers()
	if err := work(); err != nil {
		log.Fatal(err)
	}
}

func work() error {
	client, err := orrery.NewClient(orrery.ClientOptions{URL: os.Getenv("ORRERY_URL")})
	if err != nil {
		return err
	}
	worker, err := orrery.NewWorker(client, orrery.WorkerOptions{
		Concurrency: 50, Lease: 3 * time.Second,
		Handlers: []orrery.Handler{runJob.Handle(run), limitedJob.Handle(run), undoJob.Handle(undo)},
	})
	if err != nil {
		return err
	}
	if err := worker.Start(context.Background()); err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	<-ctx.Done()
	return worker.Stop(context.Background())
}
