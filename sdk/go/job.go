package orrery

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"log/slog"
	"maps"
	"net/http"
	"net/url"
	"time"
)

// State is the state of a job.
type State string

// The states of a job.
const (
	StateScheduled State = "scheduled"
	StatePending   State = "pending"
	StateRunning   State = "running"
	StateRetrying  State = "retrying"
	StateCompleted State = "completed"
	StateFailed    State = "failed"
	StateCancelled State = "cancelled"
)

// Finished tells whether a job in this state has ended.
func (s State) Finished() bool {
	return s == StateCompleted || s == StateFailed || s == StateCancelled
}

// Job is a job as a node shows it. Times are zero if they haven't come yet.
type Job struct {
	ID          string            `json:"id"`
	Name        string            `json:"name"`
	Queue       string            `json:"queue"`
	State       State             `json:"state"`
	Priority    int               `json:"priority"`
	Payload     json.RawMessage   `json:"payload"`
	Result      json.RawMessage   `json:"result"`
	Error       *ErrorReport      `json:"error"`
	Progress    float64           `json:"progress"`
	Status      json.RawMessage   `json:"status"` // what its handler has last given to [Status], or null
	Attempt     int               `json:"attempt"`
	MaxAttempts int               `json:"maxAttempts"`
	Tags        []string          `json:"tags"`
	Metadata    map[string]string `json:"metadata"`
	UniqueKey   string            `json:"uniqueKey"`
	Submitted   []string          `json:"submitted"` // the ids of the jobs that its handler submitted
	CreatedAt   time.Time         `json:"createdAt"`
	RunAt       time.Time         `json:"runAt"`
	StartedAt   time.Time         `json:"startedAt"`
	FinishedAt  time.Time         `json:"finishedAt"`
	Waiting     *Waiting          `json:"waiting"`
	Collected   *Collected        `json:"collected"` // nil unless its payload was collected from items
	Stream      *StreamSize       `json:"stream"`    // nil unless a step has emitted

	// Handled is set on a failed child whose parent has not failed for it.
	Handled *Handled `json:"handled"`

	// RetryingGroup is the failure group of a job that waits for a retry, its own or a step's. Error says why.
	RetryingGroup string `json:"retryingGroup"`

	HeldSince   time.Time `json:"heldSince"`   // zero unless it is held. Error says why
	CompletedBy string    `json:"completedBy"` // empty unless it was completed by hand

	// The other options that it was submitted with. Each is zero if the job doesn't have it.
	Retry            JobRetry          `json:"retry"`
	Timeout          Milliseconds      `json:"timeout"`
	IdleTimeout      Milliseconds      `json:"idleTimeout"`
	Expires          Milliseconds      `json:"expires"` // only if it was given as a duration
	ExpiresAt        time.Time         `json:"expiresAt"`
	SLA              JobSLA            `json:"sla"`
	Delivery         string            `json:"delivery"`
	Retention        JobRetention      `json:"retention"`
	ConcurrencyKey   string            `json:"concurrencyKey"`
	MaxPostponements *int              `json:"maxPostponements"`
	KeepPlace        bool              `json:"keepPlace"`
	KeyInherited     bool              `json:"keyInherited"` // it takes its place in its ordered key when it is due
	Collect          *bool             `json:"collect"`      // false if its payload was submitted as a whole list
	TraceContext     map[string]string `json:"traceContext"`

	Signals *KeySignals `json:"signals"` // nil unless it has got a [Signal] by its unique key

	// ValuesHidden is true if the key has the scope observe. Payload, Result and Status are then a text that is no
	// JSON, and the message of Error is a stand-in. Metadata, UniqueKey, Stream, TraceContext and the key of Collected are zero.
	ValuesHidden bool `json:"valuesHidden"`
}

// Milliseconds is a duration as a node shows it.
type Milliseconds float64

// Duration converts it.
func (m Milliseconds) Duration() time.Duration {
	return time.Duration(m * Milliseconds(time.Millisecond))
}

// JobRetry is the [Retry] of a [Job], with its defaults filled in.
type JobRetry struct {
	Attempts int          `json:"attempts"`
	Backoff  string       `json:"backoff"`
	Base     Milliseconds `json:"base"`
	Factor   float64      `json:"factor"`
	Max      Milliseconds `json:"max"`
	Jitter   float64      `json:"jitter"`
	On       []string     `json:"on"`
	NotOn    []string     `json:"notOn"`
	Inherit  []string     `json:"inherit"` // the rules that follow its handler

	Exhausted string `json:"exhausted"` // empty unless the job has its own
}

// JobSLA is the [SLA] of a [Job].
type JobSLA struct {
	StartWithin   Milliseconds `json:"startWithin"`
	FinishWithin  Milliseconds `json:"finishWithin"`
	SucceedWithin Milliseconds `json:"succeedWithin"`
	CancelAfter   Milliseconds `json:"cancelAfter"`
}

// JobRetention is the [Retention] of a [Job].
type JobRetention struct {
	Completed Milliseconds `json:"completed"`
	Failed    Milliseconds `json:"failed"`
}

// Waiting says why a job that is due hasn't started.
type Waiting struct {
	Reason string `json:"reason"`
	Detail string `json:"detail"`
	// BlockedBy is the id of the job that blocks its ordered or unique key, if it waits for one.
	BlockedBy string `json:"blockedBy"`
}

// Jobs lists all jobs that match a filter of GET /jobs, such as url.Values{"state": {"failed"}}. It
// reads them page by page, and ends after the first error.
func (c *Client) Jobs(ctx context.Context, filter url.Values) iter.Seq2[*Job, error] {
	return func(yield func(*Job, error) bool) {
		query := url.Values{}
		maps.Copy(query, filter)
		for {
			var page struct {
				Jobs   []*Job `json:"jobs"`
				Cursor string `json:"cursor"`
			}
			if err := c.Do(ctx, http.MethodGet, "/jobs?"+query.Encode(), nil, &page); err != nil {
				yield(nil, err)
				return
			}
			for _, job := range page.Jobs {
				if !yield(job, nil) {
					return
				}
			}
			if page.Cursor == "" {
				return
			}
			query.Set("cursor", page.Cursor)
		}
	}
}

// JobHandle reads, changes and waits for one job, whose result is an R. The handle from the submission of an item
// only reads its list: a command fails, because it would hit the other items. [JobType.Job] commands the list.
type JobHandle[R any] struct {
	Accepted
	client   *Client
	isSignal bool // it is from the submission of a signal
	isItem   bool // it is from the submission of an item
}

// Get returns the job as it is now.
func (h *JobHandle[R]) Get(ctx context.Context) (*Job, error) {
	job, _, err := h.call(ctx, request{method: http.MethodGet, repeatable: true})
	return job, err
}

// Result waits until the job has ended. If it failed or was cancelled, the error is a
// [JobNotCompletedError]. The result of a job that is [NotKept] can be read for up to a minute.
// A key with the scope observe gets a [RefusedError] at once. Like Wait, it fails at once on the
// handle from the submission of a [Signal]. With a handler's context, both return a [RefusedError]
// if the job can't end while that handler waits: use [Call] there.
func (h *JobHandle[R]) Result(ctx context.Context) (R, error) {
	var result R
	job, err := h.wait(ctx, true)
	if err != nil {
		return result, err
	}
	if job.State != StateCompleted {
		return result, &JobNotCompletedError{Job: job}
	}
	if result, err = decode[R](job.Result); err != nil {
		return result, fmt.Errorf("orrery: can't read the result of job %s: %w", h.ID, err)
	}
	return result, nil
}

// Wait returns the job once it has ended, in whatever way. Concurrent calls share a connection,
// and poll once a second if that fails. The job's retention must leave time to read it.
func (h *JobHandle[R]) Wait(ctx context.Context) (*Job, error) { return h.wait(ctx, false) }

// wait with onlyResult also accepts what the node remembers of a completed job that is gone.
func (h *JobHandle[R]) wait(ctx context.Context, onlyResult bool) (*Job, error) {
	if h.isSignal {
		return nil, errNoAnswer
	}
	return h.client.unlessDeadlocked(ctx, h.ID, func(ctx context.Context) (*Job, error) { return h.awaitEnd(ctx, onlyResult) })
}

func (h *JobHandle[R]) awaitEnd(ctx context.Context, onlyResult bool) (*Job, error) {
	for {
		end, shared := jobEnd{}, false
		if h.client.ends != nil {
			end, shared = h.client.ends.wait(ctx, h.ID)
		}
		if end.job != nil {
			return end.job, nil
		}
		if onlyResult && end.outcome != nil && end.outcome.State == StateCompleted {
			return end.outcome, nil
		}
		job, err := h.Get(ctx)
		if onlyResult && h.client.ends == nil && statusOf(err) == http.StatusNotFound {
			if outcome := h.client.rememberedOutcome(ctx, h.ID); outcome != nil && outcome.State == StateCompleted {
				return outcome, nil
			}
		}
		if err == nil && onlyResult && job.ValuesHidden {
			return nil, resultHidden(h.ID)
		}
		if err != nil || job.State.Finished() {
			return job, err
		}
		if shared || job.ValuesHidden || !h.awaitEndEvent(ctx) {
			if err := h.client.sleep(ctx, time.Second); err != nil {
				return nil, err
			}
		}
	}
}

// awaitEndEvent returns false if the event stream ended before the job.
func (h *JobHandle[R]) awaitEndEvent(ctx context.Context) bool {
	// The limit is for streams that a proxy buffers, or that die silently.
	ctx, cancel := context.WithTimeout(ctx, responseTimeout)
	defer cancel()
	path, _ := pathOf("job", h.ID) // Get has checked the id
	res, err := h.client.open(ctx, request{method: http.MethodGet, path: path + "/events", isStream: true})
	if err != nil {
		return false
	}
	defer res.Body.Close()
	for lines := bufio.NewReader(res.Body); ; {
		event, err := readServerEvent(lines)
		if err != nil {
			return false
		}
		var job struct{ State State }
		if json.Unmarshal(event.data, &job) == nil && job.State.Finished() {
			return true
		}
	}
}

// Cancel cancels the job. A running attempt is stopped after it returns.
func (h *JobHandle[R]) Cancel(ctx context.Context) (*Job, error) {
	job, res, err := h.call(ctx, request{method: http.MethodDelete, repeatable: true})
	if res.inDoubt && statusOf(err) == http.StatusConflict {
		// The request whose response was lost may have cancelled it.
		if job, getErr := h.Get(ctx); getErr == nil && job.State == StateCancelled {
			return job, nil
		}
	}
	return job, err
}

// Revoke cancels the job unless it has started or finished, and returns it either way.
func (h *JobHandle[R]) Revoke(ctx context.Context) (*Job, error) {
	job, _, err := h.call(ctx, request{method: http.MethodPost, path: "/revoke", repeatable: true, harmfulLate: true})
	return job, err
}

// Retry continues a failed, cancelled or held job, with its stored steps and its checkpoint.
// Warnings, such as that its flow won't go on, go to [slog.Default].
func (h *JobHandle[R]) Retry(ctx context.Context) (*Job, error) {
	return h.retry(ctx, nil)
}

// RetryOptions are the options of [JobHandle.RetryWith].
type RetryOptions struct {
	// AcceptChange lets a held job go on although the code no longer fits the step or wait that its error names.
	AcceptChange bool `json:"acceptChange,omitempty"`

	// FromStep runs this step and all that followed it again, also in a waiting or completed job. A bare
	// name means all its keys, and "NAME [key KEY]" one. It excludes AcceptChange.
	FromStep string `json:"fromStep,omitempty"`
	// FromTurn says which use of a repeated name FromStep means, from 1 on.
	FromTurn int `json:"fromTurn,omitempty"`
	// RerunID lets you repeat the call: the job takes one rerun from that step with the same id.
	RerunID string `json:"rerunId,omitempty"`
	// OnlyItems keeps the steps that have other keys than FromStep, even if they began later.
	OnlyItems bool `json:"onlyItems,omitempty"`
	// OnlyFailed runs only the failed items of the fan-out FromStep again.
	OnlyFailed bool `json:"onlyFailed,omitempty"`

	// ResumeFlow lets the job's flow go on even after a compensation.
	ResumeFlow bool `json:"resumeFlow,omitempty"`
}

// RetryWith is a [JobHandle.Retry] with options.
func (h *JobHandle[R]) RetryWith(ctx context.Context, options RetryOptions) (*Job, error) {
	body, err := encode(options)
	if err != nil {
		return nil, err
	}
	return h.retry(ctx, body)
}

func (h *JobHandle[R]) retry(ctx context.Context, body []byte) (*Job, error) {
	job, res, err := h.call(ctx, request{method: http.MethodPost, path: "/retry", body: body})
	if err != nil {
		return nil, err
	}
	var accepted Accepted
	err = h.client.read(res, &accepted)
	for _, warning := range accepted.Warnings {
		slog.WarnContext(ctx, "orrery: the job was retried, but "+warning, "job", h.ID)
	}
	return job, err
}

// RunNow runs a scheduled or retrying job now.
func (h *JobHandle[R]) RunNow(ctx context.Context) (*Job, error) {
	job, _, err := h.call(ctx, request{method: http.MethodPost, path: "/run"})
	return job, err
}

// Logs returns the lines of the job's log, oldest first.
func (h *JobHandle[R]) Logs(ctx context.Context) ([]string, error) {
	path, err := pathOf("job", h.ID)
	if err != nil {
		return nil, err
	}
	lines := []string{}
	for after := 0; ; {
		var page struct {
			Lines []struct {
				Text string `json:"text"`
			} `json:"lines"`
			Next int `json:"next"`
		}
		if err := h.client.Do(ctx, http.MethodGet, fmt.Sprintf("%s/logs?after=%d", path, after), nil, &page); err != nil {
			return nil, err
		}
		for _, line := range page.Lines {
			lines = append(lines, line.Text)
		}
		if len(page.Lines) == 0 || page.Next <= after {
			return lines, nil
		}
		after = page.Next
	}
}

// call sends a request whose path is relative to the job's.
func (h *JobHandle[R]) call(ctx context.Context, req request) (*Job, response, error) {
	if h.isItem && req.method != http.MethodGet {
		return nil, response{}, errCommandOnItem(h.ID)
	}
	path, err := pathOf("job", h.ID)
	if err != nil {
		return nil, response{}, err
	}
	req.path = path + req.path
	var job Job
	res, err := h.client.send(ctx, req, &job)
	if err != nil {
		return nil, res, err
	}
	return &job, res, nil
}

// Handled says why the inbox, alerts and bulk retries leave a failed child out.
type Handled struct {
	By     string `json:"by"` // the id of its parent
	Detail string `json:"detail"`
}
