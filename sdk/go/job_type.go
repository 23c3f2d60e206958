package orrery

import (
	"cmp"
	"context"
	"fmt"
	"time"
)

// JobType declares a kind of job with the payload P and the result R, which travel as JSON. Share it
// between the code that submits such jobs and the code that runs them. Only Name is required.
type JobType[P, R any] struct {
	Name     string
	Queue    string        // the queue of jobs that don't name one
	Retry    *Retry        // for jobs without their own
	Timeout  time.Duration // the longest that one attempt may run, for jobs without their own, or [NoTimeout]
	Grace    time.Duration // how long a handler may clean up after its context ends; default: 5 s
	Schedule *Schedule     // created when a worker with this handler starts

	// IdleTimeout ends an attempt that has stored no step, checkpoint, cursor or progress for this long. It is
	// for jobs without their own, and may be [NoTimeout].
	IdleTimeout time.Duration

	// OnFailure names the handler that gets a job with a [Failure] when a job of this type fails for good, or its
	// SLA.CancelAfter cancels it.
	OnFailure string

	// Collect makes P the type of one item. Submitted items are gathered in lists, and each list runs as one job
	// of the handler that [JobType.HandleList] makes. It needs Wait, has no Key, and is sent with each item.
	Collect *Collect

	// Defaults are further options for jobs without their own: Priority, Expires, SLA, AtMostOnce, Tags,
	// Retention, ConcurrencyKey, Metadata and MaxPostponements. Workers declare them, so they apply
	// whoever submits the job.
	Defaults *SubmitOptions
	// SendDefaults also sends Defaults with each job, so that they apply before any worker has declared them.
	// They then count as the job's own options: they override the worker's, and a submission that repeats an
	// IdempotencyKey must have the same ones. AtMostOnce isn't sent: it comes from the worker that runs the job.
	SendDefaults bool

	Strict    bool // has no effect: every handler follows the rules of replays
	NotStrict bool // is refused by [NewWorker]
}

// Failure is the payload of the job that [JobType.OnFailure] names. P is the payload of the job that has failed.
// That may be why it has failed, so use [encoding/json.RawMessage] to get every failure.
type Failure[P any] struct {
	ID      string      `json:"id"`
	Name    string      `json:"name"`
	Payload P           `json:"payload"`
	Error   ErrorReport `json:"error"`
}

// NoResult is the R of a [JobType] whose jobs have no result. See [JobType.HandleNoResult].
type NoResult = struct{}

// Handler runs the jobs of one name. Make one with [JobType.Handle].
type Handler struct {
	name        string
	queue       string
	grace       time.Duration
	notStrict   bool
	takesLists  bool
	declaration object
	run         func(ctx context.Context, payload string) (result string, err error)
}

const defaultGrace = 5 * time.Second

// Handle makes the handler that calls run for each attempt of such a job.
//
// A payload that doesn't fit P fails the job at once. So does an error from the method
// `Validate() error`, if P has one. A panic in run fails the attempt like an error.
func (t JobType[P, R]) Handle(run func(ctx context.Context, payload P) (R, error)) Handler {
	return newHandler(t, readPayload[P], run)
}

// newHandler makes the handler whose function takes what read makes of a payload.
func newHandler[P, R, Payload any](
	t JobType[P, R], read func(text string) (Payload, error), run func(context.Context, Payload) (R, error),
) Handler {
	declaration := object{}
	if t.Defaults != nil {
		declaration = t.Defaults.fields()
	}
	declaration["name"] = t.Name
	set(declaration, "queue", t.Queue)
	set(declaration, "timeout", millis(t.Timeout))
	set(declaration, "idleTimeout", millis(t.IdleTimeout))
	set(declaration, "grace", millis(t.Grace))
	set(declaration, "onFailure", t.OnFailure)
	if t.Retry != nil {
		declaration["retry"] = t.Retry.fields()
	}
	if t.Collect != nil {
		declaration["collect"] = t.Collect.declaration()
	}
	if t.Schedule != nil {
		declaration["schedule"] = t.Schedule.fields()
	}
	queue, _ := declaration["queue"].(string)
	return Handler{
		name:        t.Name,
		queue:       queue,
		grace:       cmp.Or(t.Grace, defaultGrace),
		notStrict:   t.NotStrict,
		declaration: declaration,
		run: func(ctx context.Context, text string) (string, error) {
			payload, err := read(text)
			if err != nil {
				return "", Permanent(Named("InvalidPayloadError", fmt.Errorf("invalid payload: %w", err)))
			}
			result, err := run(ctx, payload)
			if err != nil {
				return "", err
			}
			return storableResult(ctx, "the result", result)
		},
	}
}

// HandleNoResult is [JobType.Handle] for a function that returns only an error. The job's result is null.
func (t JobType[P, R]) HandleNoResult(run func(ctx context.Context, payload P) error) Handler {
	return JobType[P, any](t).Handle(func(ctx context.Context, payload P) (any, error) {
		return nil, run(ctx, payload)
	})
}

func readPayload[P any](text string) (P, error) {
	type validator interface{ Validate() error }
	payload, err := decode[P]([]byte(text))
	if err != nil {
		return payload, err
	}
	if v, ok := any(&payload).(validator); ok {
		return payload, v.Validate()
	}
	if v, ok := any(payload).(validator); ok { // P is a pointer
		if text == "null" {
			return payload, fmt.Errorf("expected %T, but the job has no payload", payload)
		}
		return payload, v.Validate()
	}
	return payload, nil
}

// Request describes a job for [Client.SubmitMany], [Client.SubmitFlow] or [SubmitPgx]. options may be nil.
func (t JobType[P, R]) Request(payload P, options *SubmitOptions) JobRequest {
	job := JobRequest{Name: t.Name, Payload: payload}
	if options != nil {
		job.Options = *options
	}
	job.Options.Queue = cmp.Or(job.Options.Queue, t.Queue)
	job.Options.Collect = job.Options.Collect.withDeclared(t.Collect)
	if t.SendDefaults && t.Defaults != nil {
		job.Options = job.Options.withDefaults(*t.Defaults)
	}
	return job
}

// Submit submits a job, and returns once it is stored. options may be nil.
func (t JobType[P, R]) Submit(ctx context.Context, client *Client, payload P, options *SubmitOptions) (*JobHandle[R], error) {
	job := t.Request(payload, options)
	accepted, err := client.submit(ctx, job)
	if err != nil {
		return nil, err
	}
	isSignal, isItem := job.Options.sendsSignal(), listID.MatchString(accepted.ID)
	return &JobHandle[R]{Accepted: accepted, client: client, isSignal: isSignal, isItem: isItem}, nil
}

// SubmitOnCompletion, called in a handler, submits a job that is created in the same commit that
// completes the current one: exactly once, or not at all. It returns the id that the job will have.
// If the job is invalid, the attempt fails, whatever the handler returns. options may be nil.
func (t JobType[P, R]) SubmitOnCompletion(ctx context.Context, payload P, options *SubmitOptions) (string, error) {
	a, err := attemptIn(ctx, "SubmitOnCompletion")
	if err != nil {
		return "", err
	}
	return a.submit(ctx, t.Request(payload, options))
}

// Job returns the handle of an existing job.
func (t JobType[P, R]) Job(client *Client, id string) *JobHandle[R] {
	return &JobHandle[R]{ID: id, client: client}
}
