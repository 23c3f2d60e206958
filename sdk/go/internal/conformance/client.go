package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"sync"

	"orrery"
)

type anyJob = orrery.JobType[json.RawMessage, json.RawMessage]

type call struct {
	Call, Name, ID, Queue, UniqueKey, IdempotencyKey, After string
	Payload, Collect                                        json.RawMessage
	Key                                                     any
	Priority                                                int
	DelayMs                                                 milliseconds
	Jobs                                                    []call
	Sends                                                   *sentSignal
	Tenant, Namespace                                       string
	Limits                                                  orrery.TenantLimits
}

// sentSignal is the option signal of a submission.
type sentSignal struct {
	Name string
	Body json.RawMessage
}

// addTo gives options the unique key and the signal, either of which may be absent.
func (s *sentSignal) addTo(options *orrery.SubmitOptions, uniqueKey string) {
	if uniqueKey != "" {
		options.Unique = &orrery.Unique{Key: uniqueKey}
	}
	if s != nil {
		options.Signal = &orrery.Signal{Name: s.Name, Body: s.Body}
	}
}

func (c call) options() *orrery.SubmitOptions {
	options := &orrery.SubmitOptions{ID: c.ID, Queue: c.Queue, Priority: c.Priority, Delay: c.DelayMs.duration()}
	options.Collect = collectOf(c.Collect)
	options.IdempotencyKey = c.IdempotencyKey
	c.Sends.addTo(options, c.UniqueKey)
	return options
}

// collectOf reads the option collect, which may be absent.
func collectOf(text json.RawMessage) *orrery.Collect {
	if text == nil {
		return nil
	}
	var rule struct {
		Key    string
		WaitMs milliseconds
		Size   int
	}
	isFalse := json.Unmarshal(text, &rule) != nil
	return &orrery.Collect{Key: rule.Key, Wait: rule.WaitMs.duration(), Size: rule.Size, WholeList: isFalse}
}

func runClient(client *orrery.Client) error {
	for input := json.NewDecoder(os.Stdin); ; {
		var c call
		if err := input.Decode(&c); err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		printLine(answerOf(perform(context.Background(), client, c)))
	}
}

func perform(ctx context.Context, client *orrery.Client, c call) (any, error) {
	job := anyJob{}.Job(client, c.ID)
	switch c.Call {
	case "submit":
		job, err := anyJob{Name: c.Name}.Submit(ctx, client, c.Payload, c.options())
		if err != nil {
			return nil, err
		}
		return job.ID, nil
	case "submitMany":
		return submitMany(ctx, client, c.Jobs)
	case "submitManyIds":
		outcomes, err := client.SubmitMany(ctx, requestsOf(c.Jobs))
		var ids []string
		for _, outcome := range outcomes {
			ids = append(ids, outcome.ID)
		}
		return ids, err
	case "together":
		answers := make([]any, len(c.Jobs))
		var calls sync.WaitGroup
		for i, one := range c.Jobs {
			calls.Go(func() { answers[i] = answerOf(perform(ctx, client, one)) })
		}
		calls.Wait()
		return answers, nil
	case "get":
		got, err := job.Get(ctx)
		if err == nil && got.ValuesHidden { // they can't be encoded
			got.Payload, got.Result, got.Status = nil, nil, nil
		}
		return got, err
	case "result":
		return job.Result(ctx)
	case "cancel":
		_, err := job.Cancel(ctx)
		return nil, err
	case "findUnique":
		return idOf(client.FindUnique(ctx, c.UniqueKey, ""))
	case "cancelUnique":
		return idOf(client.CancelUnique(ctx, c.UniqueKey, ""))
	case "getTenant":
		return client.GetTenant(ctx, c.Tenant, &orrery.TenantOptions{Namespace: c.Namespace})
	case "putTenant":
		return client.PutTenant(ctx, c.Tenant, c.Limits, &orrery.TenantOptions{Namespace: c.Namespace})
	case "deleteTenant":
		return client.DeleteTenant(ctx, c.Tenant, &orrery.TenantOptions{Namespace: c.Namespace})
	case "retry":
		_, err := job.Retry(ctx)
		return nil, err
	case "signal":
		return nil, job.Signal(ctx, c.Name, c.Payload, &orrery.SignalOptions{IdempotencyKey: c.IdempotencyKey, Key: c.Key})
	case "timeline":
		timeline, err := job.Timeline(ctx)
		if err == nil && timeline.ValuesHidden {
			return orrery.Timeline{ValuesHidden: true}, nil
		}
		return timeline, err
	case "stream":
		return readStream(ctx, job, c.After)
	case "logs":
		return job.Logs(ctx)
	}
	return nil, fmt.Errorf("unknown call %q", c.Call)
}

func readStream(ctx context.Context, job *orrery.JobHandle[json.RawMessage], after string) (any, error) {
	events := []map[string]any{}
	for event, err := range job.Stream(ctx, &orrery.StreamOptions{LastEventID: after}) {
		if err != nil {
			return nil, err
		}
		fields := map[string]any{"type": event.Type}
		if event.Type != orrery.StreamJob {
			fields["id"] = event.ID
		}
		switch {
		case event.State != "":
			fields["state"] = event.State
		case event.Type == orrery.StreamChunk:
			fields["step"], fields["value"] = event.Step, event.Value
		case event.Step == "":
			fields["step"] = nil
		default:
			fields["step"] = event.Step
		}
		events = append(events, fields)
	}
	return events, nil
}

func idOf(job *orrery.Job, err error) (any, error) {
	if job == nil {
		return nil, err
	}
	return job.ID, nil
}

func requestsOf(calls []call) (jobs []orrery.JobRequest) {
	for _, c := range calls {
		jobs = append(jobs, anyJob{Name: c.Name}.Request(c.Payload, c.options()))
	}
	return jobs
}

func submitMany(ctx context.Context, client *orrery.Client, calls []call) (any, error) {
	outcomes, err := client.SubmitMany(ctx, requestsOf(calls))
	if outcomes == nil {
		return nil, err
	}
	kinds := []string{}
	for _, outcome := range outcomes {
		var unknown *orrery.UnknownOutcomeError
		var refused *orrery.RefusedError
		switch {
		case outcome.Err == nil:
			kinds = append(kinds, "accepted")
		case errors.As(outcome.Err, &unknown):
			kinds = append(kinds, "unknown")
		case errors.As(outcome.Err, &refused) && refused.Status == http.StatusConflict && refused.TakenBy == "" &&
			refused.Fields[0].Path == "id":
			kinds = append(kinds, "exists")
		default:
			kinds = append(kinds, "refused")
		}
	}
	return kinds, nil
}

func answerOf(value any, err error) map[string]any {
	var refused *orrery.RefusedError
	var unreachable *orrery.UnreachableError
	var notCompleted *orrery.JobNotCompletedError
	switch {
	case err == nil:
		return map[string]any{"ok": value}
	case errors.As(err, &refused):
		return map[string]any{"error": "refused", "status": refused.Status}
	case errors.As(err, &unreachable):
		return map[string]any{"error": "unreachable"}
	case errors.As(err, &notCompleted):
		return map[string]any{"error": "not-completed", "state": notCompleted.Job.State}
	}
	return map[string]any{"error": err.Error()}
}
