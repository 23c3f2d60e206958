// An application on PostgreSQL, with Orrery or River; applications.ts describes the arguments.
package main

import (
	"context"
	"log"
	"os"
	"slices"
	"sync"
	"time"

	"bench/drain"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

const (
	slots       = 100
	connections = 20
	backlog     = 44_000
	warmUp      = 4_000
)

type payload struct{ Sent time.Time }

func (payload) Kind() string { return "timed" }

// side is what the application asks of its job queue.
type side struct {
	submit   func() error
	submitIn func(pgx.Tx) error
	work     func() error
}

func main() {
	time.AfterFunc(3*time.Minute, func() { log.Fatal("the jobs haven't run within three minutes") })
	ctx := context.Background()
	config, err := pgxpool.ParseConfig(os.Args[2])
	drain.Check(err)
	config.MaxConns = connections
	pool, err := pgxpool.NewWithConfig(ctx, config)
	drain.Check(err)
	delays := make(chan time.Duration, backlog)
	handle := func(_ context.Context, job payload) error {
		delays <- time.Since(job.Sent)
		return nil
	}
	var queue side
	if os.Args[1] == "orrery" {
		queue = onOrrery(ctx, os.Args[3], handle)
	} else {
		queue = onRiver(ctx, pool, os.Args[1] == "river-tuned", handle)
	}
	commit := func() error { return pgx.BeginFunc(ctx, pool, queue.submitIn) }
	awaitJob := func() error {
		<-delays
		return nil
	}

	// These calls add up to the backlog.
	rate(50, 3_000, queue.submit)
	figures := map[string]float64{
		"submissions a second, one at a time":    rate(1, 5_000, queue.submit),
		"submissions a second, 50 at once":       rate(50, 24_000, queue.submit),
		"submissions a second, ten transactions": rate(10, 12_000, commit),
	}
	drain.Check(queue.work())
	rate(1, warmUp, awaitJob)
	figures["empty jobs a second"] = rate(1, backlog-warmUp, awaitJob)
	singles := make([]time.Duration, 31)
	for at := range singles {
		time.Sleep(120 * time.Millisecond)
		drain.Check(commit())
		singles[at] = <-delays
	}
	slices.Sort(singles)
	figures["ms from a transaction to the start"] = 1000 * singles[len(singles)/2].Seconds()
	drain.Say(figures)
}

// rate makes count calls, so many at once, and returns the calls a second.
func rate(atOnce, count int, call func() error) float64 {
	began := time.Now()
	var callers sync.WaitGroup
	for range atOnce {
		callers.Go(func() {
			for range count / atOnce {
				drain.Check(call())
			}
		})
	}
	callers.Wait()
	return float64(count) / time.Since(began).Seconds()
}
