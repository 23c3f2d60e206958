package manual

// tests/sdk/go_manual_test.ts puts the examples in place of the comments that name their pages.

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"orrery"
)

type Invoice struct{ Customer string }

var (
	sendInvoice = orrery.JobType[Invoice, string]{Name: "send-invoice"}
	invoice     = Invoice{"c-17"}
)

// go/client-and-worker.md: func exportPages

// go/client-and-worker.md: func closeOrder

// go/submitting.md: var sendReport

// go/retries.md: var sendMail

func submitLater(ctx context.Context) *orrery.JobHandle[string] {
	// go/submitting.md: Expires:
	return must(job, err)
}

func submitUrgently(ctx context.Context) *orrery.JobHandle[string] {
	// go/submitting.md: Priority:
	return must(job, err)
}

func TestCheckpointSkipsUploadedPages(t *testing.T) {
	failEachInTurn(t, pages, func(handle) {}, func(ctx context.Context) error { return exportPages(ctx, pages) })
}

func TestOptionsOfSubmissions(t *testing.T) {
	if job := must(submitLater(t.Context()).Get(t.Context())); job.State != orrery.StateScheduled {
		t.Errorf("the delayed job is %s", job.State)
	}
	if job := must(submitUrgently(t.Context()).Get(t.Context())); job.Priority != 9 || job.ConcurrencyKey != "acme" {
		t.Errorf("the urgent job is %+v", job)
	}
}

func TestFollowUpJobWaits(t *testing.T) {
	count := func() int {
		var answer struct{ Total int }
		check(client.Do(t.Context(), "GET", "/jobs/matches?name=send-invoice&state=scheduled&where=Customer%3Dclosed", nil, &answer))
		return answer.Total
	}
	complete(t, serve(t, closeOrder)("closed"))
	for limit := time.Now().Add(hangsAfter); count() != 1; time.Sleep(20 * time.Millisecond) {
		if time.Now().After(limit) {
			t.Fatalf("%d follow-up jobs wait", count())
		}
	}
}

func TestScheduleAndRetryAreDeclared(t *testing.T) {
	attempts := make(chan int, 1)
	reports := make(chan string, 2)
	worker := must(orrery.NewWorker(client, orrery.WorkerOptions{Logger: slog.New(slog.DiscardHandler), Handlers: []orrery.Handler{
		sendReport.HandleNoResult(func(_ context.Context, report string) error { reports <- report; return nil }),
		sendMail.HandleNoResult(func(ctx context.Context, _ int) error {
			attempts <- orrery.AttemptOf(ctx).MaxAttempts
			return nil
		}),
	}}))
	check(worker.Start(t.Context()))
	t.Cleanup(func() { _ = worker.Stop(t.Context()) })

	must(sendMail.Submit(t.Context(), client, 7, nil))
	if got := <-attempts; got != 5 {
		t.Errorf("the mail has %d attempts", got)
	}
	for limit := time.Now().Add(hangsAfter); ; time.Sleep(20 * time.Millisecond) {
		err := client.Do(t.Context(), "POST", "/schedule/send-report/trigger", nil, nil)
		if err == nil {
			break
		}
		if time.Now().After(limit) {
			t.Fatal(err)
		}
	}
	if got := <-reports; got != "sales" {
		t.Errorf("the report's payload is %q", got)
	}
}
