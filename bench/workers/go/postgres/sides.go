package main

import (
	"context"
	"log/slog"
	"os"
	"time"

	"bench/drain"
	"orrery"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivermigrate"
)

type handler = func(context.Context, payload) error

func onOrrery(ctx context.Context, url string, handle handler) side {
	client, err := orrery.NewClient(orrery.ClientOptions{URL: url})
	drain.Check(err)
	job := orrery.JobType[payload, orrery.NoResult]{Name: payload{}.Kind()}
	worker, err := orrery.NewWorker(client, orrery.WorkerOptions{Concurrency: slots, Handlers: []orrery.Handler{job.HandleNoResult(handle)}})
	drain.Check(err)
	return side{
		submit: func() error { return errorOf(job.Submit(ctx, client, payload{time.Now()}, nil)) },
		submitIn: func(tx pgx.Tx) error {
			return errorOf(orrery.SubmitPgx(ctx, tx, job.Request(payload{time.Now()}, nil)))
		},
		work: func() error { return worker.Start(ctx) },
	}
}

// By default, River fetches jobs at most every 100 ms.
func onRiver(ctx context.Context, pool *pgxpool.Pool, isTuned bool, handle handler) side {
	logger := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	migrator, err := rivermigrate.New(riverpgxv5.New(pool), &rivermigrate.Config{Logger: logger})
	drain.Check(err)
	drain.Check(errorOf(migrator.Migrate(ctx, rivermigrate.DirectionUp, nil)))
	config := &river.Config{
		Logger:  logger,
		Workers: river.NewWorkers(),
		Queues:  map[string]river.QueueConfig{river.QueueDefault: {MaxWorkers: slots}},
	}
	if isTuned {
		config.FetchCooldown = 2 * time.Millisecond
	}
	river.AddWorker(config.Workers, river.WorkFunc(func(ctx context.Context, job *river.Job[payload]) error {
		return handle(ctx, job.Args)
	}))
	client, err := river.NewClient(riverpgxv5.New(pool), config)
	drain.Check(err)
	return side{
		submit:   func() error { return errorOf(client.Insert(ctx, payload{time.Now()}, nil)) },
		submitIn: func(tx pgx.Tx) error { return errorOf(client.InsertTx(ctx, tx, payload{time.Now()}, nil)) },
		work:     func() error { return client.Start(ctx) },
	}
}

func errorOf[T any](_ T, err error) error { return err }
