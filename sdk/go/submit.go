package orrery

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"time"
)

// JobRequest is a job to submit. [JobType.Request] makes one with a checked payload type.
type JobRequest struct {
	Name    string
	Payload any
	Options SubmitOptions
}

// Accepted describes a job that was submitted.
type Accepted struct {
	ID       string   `json:"id"`
	Warnings []string `json:"warnings"` // possible mistakes in the submission

	// Deduplicated is "kept", "replaced", "debounced", "throttled" or "collected" if ID is an earlier job's.
	Deduplicated string `json:"-"`
}

// MarshalJSON returns the body of POST /job.
func (j JobRequest) MarshalJSON() ([]byte, error) {
	fields := j.Options.fields()
	fields["name"] = j.Name
	fields["payload"] = j.Payload
	text, err := encodeValue(fields)
	if err != nil {
		return nil, fmt.Errorf("orrery: the job %q can't be sent as JSON: %w", j.Name, err)
	}
	return text, nil
}

func (c *Client) submit(ctx context.Context, job JobRequest) (Accepted, error) {
	return c.submitAfter(ctx, job, nil)
}

// submitAfter goes on from the first attempt, or makes that too if it is nil.
func (c *Client) submitAfter(ctx context.Context, job JobRequest, first *firstAttempt) (Accepted, error) {
	// A job whose id the client chose can't be made twice, and costs the store less than one with a key.
	key, generated, age := job.Options.IdempotencyKey, "", ageOfGivenID(job.Options.ID)
	if job.Options.ID == "" && !job.Options.sharesKey() {
		if key == "" {
			generated = newJobID()
		} else if generated, age = readKeyOfError(key); generated != "" {
			key = ""
		}
		job.Options.ID = generated
	}
	isSignal := job.Options.sendsSignal()
	if isSignal {
		if key == "" {
			key = keyForSignal(ctx)
		}
		key, age = readKeyOfSignal(key)
	}
	body, err := job.MarshalJSON()
	if err != nil {
		return Accepted{}, err
	}
	options := job.Options
	hasOnlyKey := options.sharesKey() && options.ID == "" && !isSignal
	batchToken := ""
	if first != nil {
		batchToken = first.token
	} else if hasOnlyKey && options.isRepeatable() {
		batchToken = rand.Text() // the node names the job after it
	}
	var accepted Accepted
	res, err := c.send(ctx, request{
		method: http.MethodPost, path: "/job", body: body, first: first, batchToken: batchToken,
		idempotencyKey: key, minimal: true, repeatable: options.isRepeatable(), retryAges: []*retryAge{&age},
		// A token stops a late first try for ten minutes only, and the key may be free again.
		harmfulLate: hasOnlyKey,
	}, &accepted)
	if generated != "" && isIDTaken(err) {
		if options.IdempotencyKey == "" {
			return Accepted{ID: generated}, nil
		}
		// Nobody else knows a generated id. A key that may only write can't compare, and the job may be purged.
		err = c.checkSame(ctx, generated, job, err)
		if status := statusOf(err); err == nil || status == http.StatusForbidden || status == http.StatusNotFound {
			return Accepted{ID: generated}, nil
		}
		age.start(time.Now())
		res.inDoubt = false
	}
	if unknown, ok := errors.AsType[*UnknownOutcomeError](err); ok && generated != "" && !isFinal(err) {
		unknown.IdempotencyKey = keyOfError(generated, age)
	}
	if unknown, ok := errors.AsType[*UnknownOutcomeError](err); ok && isSignal && age.since.IsZero() {
		unknown.IdempotencyKey = keyOfUnsentSignal(unknown.IdempotencyKey)
	}
	if res.inDoubt && isOwnConflict(err) && !isSignal {
		conflict := asError[*RefusedError](err)
		if options.ID != "" && conflict.ID != "" && conflict.ID != options.ID {
			return Accepted{}, err // another job has its unique key
		}
		id := cmp.Or(options.ID, conflict.ID)
		return Accepted{ID: id}, c.checkSame(ctx, id, job, err)
	}
	accepted.Deduplicated = res.header.Get("Deduplicated")
	return accepted, err
}

// isOwnConflict tells whether err says that one of this team's jobs has the id or the unique key.
func isOwnConflict(err error) bool {
	refusal, ok := errors.AsType[*RefusedError](err)
	return ok && refusal.Status == http.StatusConflict && refusal.TakenBy == ""
}

// isIDTaken tells whether err says that one of this team's jobs has the id. Other things can conflict too.
func isIDTaken(err error) bool {
	refusal, ok := errors.AsType[*RefusedError](err)
	return ok && isOwnConflict(err) && len(refusal.Fields) > 0 && refusal.Fields[0].Path == "id"
}

// checkSame decides about a conflict that follows a lost response. It returns nil if the existing job
// is the one that was submitted.
func (c *Client) checkSame(ctx context.Context, id string, job JobRequest, conflict error) error {
	if id == "" {
		return conflict
	}
	existing, err := JobType[any, any]{}.Job(c, id).Get(ctx)
	if err != nil {
		return &UnknownOutcomeError{Err: withoutRefusal(err)}
	}
	// Both have been read or written as JSON before, so there are no errors.
	text, _ := encode(job.Payload)
	submitted, _ := decode[any](text)
	stored, _ := decode[any](existing.Payload)
	if existing.Name != job.Name || !reflect.DeepEqual(submitted, stored) {
		return conflict
	}
	return nil
}

// FlowJob is one job of a flow.
type FlowJob struct {
	Key       string     `json:"key,omitempty"` // default: the job's name
	Job       JobRequest `json:"job"`
	DependsOn []string   `json:"dependsOn,omitempty"` // the keys of the jobs that must finish first

	// Dependencies are further jobs that must finish first, each with its own policy. They need
	// SubmitFlow: a node refuses this field if it is sent in another way.
	Dependencies []Dependency `json:"dependencies,omitempty"`
}

// Dependency names a job that another one waits for. A refund that runs only if "ship" fails has
// Dependency{Key: "ship", OnFailure: OnFailureCompensate}.
type Dependency struct {
	Key       string `json:"key"`
	OnFailure string `json:"onFailure,omitempty"` // an OnFailure constant; default: that of the Flow
}

// forAPI has DependsOn and Dependencies as one list. A method MarshalJSON would hide the fields of
// structs that embed a FlowJob.
func (j FlowJob) forAPI() any {
	var all []any
	for _, key := range j.DependsOn {
		all = append(all, key)
	}
	for _, dependency := range j.Dependencies {
		all = append(all, dependency)
	}
	j.Dependencies = nil
	return struct {
		FlowJob
		DependsOn []any `json:"dependsOn,omitempty"`
	}{j, all}
}

// Flow is a set of jobs that depend on one another.
type Flow struct {
	ID        string      `json:"id,omitempty"`
	Jobs      []FlowJob   `json:"jobs"`
	OnFailure string      `json:"onFailure,omitempty"` // for every dependency without its own; default: OnFailureFail
	Callback  *JobRequest `json:"callback,omitempty"`  // runs when all others have finished

	// IdempotencyKey is as in SubmitOptions. It excludes ID.
	IdempotencyKey string `json:"-"`
}

// SubmitFlow submits a flow and returns its id. Each of its jobs gets the id "flow/key". A flow with
// your own ID isn't sent again after a lost response.
func (c *Client) SubmitFlow(ctx context.Context, flow Flow) (string, error) {
	jobs := make([]any, len(flow.Jobs))
	for at, job := range flow.Jobs {
		jobs[at] = job.forAPI()
	}
	// ID is repeated so that the fields keep their order.
	body, err := encode(struct {
		ID   string `json:"id,omitempty"`
		Jobs []any  `json:"jobs"`
		Flow
	}{flow.ID, jobs, flow})
	if err != nil {
		return "", err
	}
	key := flow.IdempotencyKey
	if key == "" && flow.ID == "" {
		key = rand.Text()
	}
	var accepted Accepted
	_, err = c.send(ctx, request{
		method: http.MethodPost, path: "/flow", body: body, idempotencyKey: key, repeatable: key != "",
		retryAges: []*retryAge{{}},
	}, &accepted)
	return accepted.ID, err
}

// PutSchedule creates or replaces a schedule that submits job, with the schedule's Payload if it has
// one. It returns warnings about possible mistakes.
func (c *Client) PutSchedule(ctx context.Context, schedule Schedule, job JobRequest) ([]string, error) {
	path, err := pathOf("schedule", cmp.Or(schedule.ID, job.Name))
	if err != nil {
		return nil, err
	}
	if schedule.Options != nil {
		return nil, errors.New("orrery: Schedule.Options is for the schedule of a JobType; give PutSchedule the options in its job")
	}
	if schedule.Payload != nil {
		job.Payload = schedule.Payload
	}
	schedule.ID, schedule.Payload = "", nil
	fields := schedule.fields()
	fields["job"] = job
	var accepted Accepted
	err = c.Do(ctx, http.MethodPut, path, fields, &accepted)
	return accepted.Warnings, err
}
