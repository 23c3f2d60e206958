// An application that runs its own jobs. Start a node, and then, in this folder:
//
//	go run .
//
// It submits one invoice, prints the result, and goes on working until you press Ctrl-C. ORRERY_URL
// and ORRERY_KEY say where the node is.
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	"orrery"
)

type Invoice struct {
	Customer string `json:"customer"`
	Cents    int    `json:"cents"`
}

// Validate fails a job with a wrong payload at once, without retries.
func (i Invoice) Validate() error {
	if i.Cents <= 0 {
		return errors.New("cents must be positive")
	}
	return nil
}

type Receipt struct {
	Charge string `json:"charge"`
}

var (
	chargeInvoice = orrery.JobType[Invoice, Receipt]{
		Name:    "charge-invoice",
		Queue:   "billing",
		Timeout: 30 * time.Second,
		Retry:   &orrery.Retry{Attempts: 5},
	}
	mailReceipt = orrery.JobType[Receipt, orrery.NoResult]{Name: "mail-receipt", Queue: "mail"}
)

func charge(ctx context.Context, invoice Invoice) (Receipt, error) {
	// If a later line fails, the next attempt gets the stored receipt and doesn't charge again.
	receipt, err := orrery.Step(ctx, "charge", func(ctx context.Context) (Receipt, error) {
		orrery.Logf(ctx, "charging %s %d cents", invoice.Customer, invoice.Cents)
		return Receipt{Charge: "ch_" + orrery.AttemptOf(ctx).IdempotencyKey}, nil
	})
	if err != nil {
		return Receipt{}, err
	}
	_, err = mailReceipt.SubmitOnCompletion(ctx, receipt, nil)
	return receipt, err
}

func mail(_ context.Context, receipt Receipt) error {
	fmt.Println("mailed the receipt of", receipt.Charge)
	return nil
}

func main() {
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() (err error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	client, err := orrery.NewClient(orrery.ClientOptions{
		URL: cmp.Or(os.Getenv("ORRERY_URL"), "http://127.0.0.1:8080"),
		Key: os.Getenv("ORRERY_KEY"),
	})
	if err != nil {
		return err
	}
	worker, err := orrery.NewWorker(client, orrery.WorkerOptions{
		Handlers:    []orrery.Handler{chargeInvoice.Handle(charge), mailReceipt.HandleNoResult(mail)},
		Concurrency: 50,
		Timeout:     10 * time.Minute,
	})
	if err != nil {
		return err
	}
	if err := worker.Start(ctx); err != nil {
		return err
	}
	defer func() {
		// Running jobs get 20 s to finish. After that they are interrupted and run again elsewhere.
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
		defer cancel()
		err = errors.Join(err, worker.Stop(ctx))
	}()

	job, err := chargeInvoice.Submit(ctx, client, Invoice{Customer: "c-17", Cents: 4200}, nil)
	if err != nil {
		return err
	}
	receipt, err := job.Result(ctx)
	if err != nil {
		return err
	}
	fmt.Println("charged:", receipt.Charge)

	<-ctx.Done()
	return nil
}
