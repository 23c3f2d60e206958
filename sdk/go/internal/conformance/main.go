// Command conformance is the Go program that tests/sdk/conformance/README.md describes.
package main

import (
	"context"
	"encoding/json"
	"log"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"
	"time"

	"orrery"
)

type settings struct {
	URL, Key, Prefix string
	URLs, Queues     []string
	Concurrency      int
	Options, Collect bool
	LeaseMs, StopMs  milliseconds

	Defaults  string
	NotStrict bool
}

type milliseconds int64

func (ms milliseconds) duration() time.Duration { return time.Duration(ms) * time.Millisecond }

func main() {
	var s settings
	if len(os.Args) != 3 || json.Unmarshal([]byte(os.Args[2]), &s) != nil {
		log.Fatal("usage: conformance worker|client JSON")
	}
	options := orrery.ClientOptions{URL: s.URL, Key: s.Key}
	if os.Args[1] == "client" && s.URLs != nil {
		options.URL = strings.Join(s.URLs, ",")
	}
	client, err := orrery.NewClient(options)
	if err != nil {
		log.Fatal(err)
	}
	if os.Args[1] == "worker" {
		err = runWorker(client, s)
	} else {
		err = runClient(client)
	}
	if err != nil {
		log.Fatal(err)
	}
}

var output sync.Mutex

func printLine(line map[string]any) {
	output.Lock()
	defer output.Unlock()
	if err := json.NewEncoder(os.Stdout).Encode(line); err != nil {
		log.Fatal(err)
	}
}

func echo(_ context.Context, payload json.RawMessage) (json.RawMessage, error) {
	return payload, nil
}

var worker *orrery.Worker

func runWorker(client *orrery.Client, s settings) error {
	type echoJob = orrery.JobType[json.RawMessage, json.RawMessage]
	type scriptJob = orrery.JobType[script, []any]
	var queue string
	if len(s.Queues) > 0 {
		queue = s.Queues[0]
	}
	handlers := []orrery.Handler{
		echoJob{Name: s.Prefix + "echo"}.Handle(echo),
		scriptJob{Name: s.Prefix + "script", Grace: time.Second}.Handle(runScript),
		scriptJob{
			Name: s.Prefix + "declared", Queue: queue, Timeout: time.Second, Strict: true, NotStrict: s.NotStrict,
			Retry: &orrery.Retry{Attempts: 2, Backoff: "fixed", Base: 100 * time.Millisecond},
		}.Handle(runScript),
		echoJob{Name: s.Prefix + "scheduled", Queue: queue, Schedule: &orrery.Schedule{Cron: "0 3 1 1 *"}}.Handle(echo),
	}
	if s.Options {
		handlers = append(handlers, scriptJob{
			Name: s.Prefix + "options", Queue: queue,
			Defaults: &orrery.SubmitOptions{
				Priority: 7, Expires: time.Hour, SLA: &orrery.SLA{FinishWithin: 2 * time.Hour, CancelAfter: 3 * time.Hour}, AtMostOnce: true,
				Tags: []string{"declared"}, Retention: &orrery.Retention{Failed: 5 * 24 * time.Hour},
				ConcurrencyKey: "acme", Metadata: map[string]string{"origin": "handler"},
			},
			Schedule: &orrery.Schedule{
				Cron: "0 3 1 1 *", Options: &orrery.SubmitOptions{Priority: 8, Metadata: map[string]string{"origin": "schedule"}},
			},
		}.Handle(runScript))
	}
	if s.Collect {
		collects := orrery.JobType[json.RawMessage, []json.RawMessage]{
			Name: s.Prefix + "collects", Collect: &orrery.Collect{Wait: time.Hour, Size: 3},
		}
		handlers = append(handlers, collects.HandleList(func(_ context.Context, items []json.RawMessage) ([]json.RawMessage, error) {
			return items, nil
		}))
	}
	var err error
	worker, err = orrery.NewWorker(client, orrery.WorkerOptions{
		URLs: s.URLs, Queues: s.Queues, Concurrency: s.Concurrency, Lease: s.LeaseMs.duration(), Handlers: handlers,
		Defaults: s.Defaults,
	})
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	if err := worker.Start(ctx); err != nil {
		return err
	}
	printLine(map[string]any{"event": "ready"})
	<-ctx.Done()
	ctx, cancel := context.WithTimeout(context.Background(), s.StopMs.duration())
	defer cancel()
	return worker.Stop(ctx)
}
