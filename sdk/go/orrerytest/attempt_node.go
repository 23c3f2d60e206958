package orrerytest

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"sync"
	"time"

	"orrery"
)

const (
	protocolRevision = 7
	defaultAttempts  = 3
)

// patchMarker begins the names of the steps that the library stores for itself.
const patchMarker = "patched [key "

// attemptNode is a node's side of the worker protocol for one attempt. It hands that out, and records its reports.
type attemptNode struct {
	options             Options
	payload, checkpoint string
	ended               chan error // gets nil at the attempt's end, or what it can't go on without

	mu         sync.Mutex
	isAssigned bool
	outcome    Outcome
	failure    report            // the report of the attempt's end, if that has failed
	ids        map[string]string // of submitted jobs, by the place of their call
	chunks     []chunk
	kept       map[stepUse]bool // the steps whose results are stored with their chunks
}

type declaration struct {
	Name, Queue, ConcurrencyKey, Delivery string

	Timeout  int64
	Retry    struct{ Attempts int }
	Tags     []string
	Metadata map[string]string
}

type report struct {
	Kind, Name, Result, Value      string
	DelayMs, RetryAfterMs, UntilMs int64

	Lines     []string
	Percent   float64
	Error     *orrery.ErrorReport
	Retryable *bool
	Call      call
	Submitted []call
	Begin     []struct{ Kind, Name string }

	Turn, Emitted int
	Entries       []chunk
}

type stepUse struct {
	Name string
	Turn int
}

// chunk is an entry of the report "emit". No step gets a second try here, so one with a discard is never kept.
type chunk struct {
	stepUse
	Value string
}

type call struct {
	Request, Payload string
	Step             []any
	Number           int
}

func (c call) place() string { return fmt.Sprintln(c.Step, c.Number) }

func newAttemptNode(payload any, options Options) (*attemptNode, error) {
	// A request refuses the values that Submit would.
	body, err := orrery.JobRequest{Name: "under test", Payload: payload}.MarshalJSON()
	if err != nil {
		return nil, err
	}
	job, err := readSubmission(body)
	if err != nil {
		return nil, err
	}
	var checkpoint []byte
	if options.Checkpoint != nil {
		checkpoint, err = json.Marshal(options.Checkpoint)
	}
	return &attemptNode{
		options: options, payload: string(job.Payload), checkpoint: string(checkpoint),
		ended: make(chan error, 1), ids: map[string]string{}, kept: map[stepUse]bool{},
	}, err
}

func (n *attemptNode) answer(request *http.Request) (any, error) {
	var work struct {
		Worker  struct{ Handlers [1]declaration }
		Poll    struct{ Free, WaitMs int }
		Reports []report
	}
	if err := json.NewDecoder(request.Body).Decode(&work); err != nil {
		n.end(err)
		return nil, err
	}
	var verdicts, attempts []object
	n.mu.Lock()
	for _, r := range work.Reports {
		verdicts = append(verdicts, n.record(r))
	}
	if work.Poll.Free > 0 && !n.isAssigned {
		n.isAssigned, attempts = true, []object{n.assignment(work.Worker.Handlers[0])}
	}
	n.mu.Unlock()
	if work.Poll.WaitMs > 0 && attempts == nil && verdicts == nil {
		<-request.Context().Done()
		return nil, request.Context().Err()
	}
	return object{"attempts": attempts, "verdicts": verdicts, "heartbeatMs": time.Minute.Milliseconds()}, nil
}

func (n *attemptNode) assignment(handler declaration) object {
	id, number, attempts := rand.Text(), cmp.Or(n.options.Attempt, 1), cmp.Or(handler.Retry.Attempts, defaultAttempts)
	if handler.Delivery == "at-most-once" {
		attempts = number
	}
	if n.options.Tags != nil {
		handler.Tags = n.options.Tags
	}
	metadata := map[string]string{}
	maps.Copy(metadata, handler.Metadata)
	maps.Copy(metadata, n.options.Metadata)
	return object{
		"revision": protocolRevision, "token": id, "jobId": id, "idempotencyKey": id,
		"name": handler.Name, "queue": cmp.Or(handler.Queue, "default"), "timeoutMs": handler.Timeout,
		"attempt": number, "fence": number, "maxAttempts": attempts, "scheduledForMs": time.Now().UnixMilli(),
		"payload": n.payload, "checkpoint": n.checkpoint, "tags": handler.Tags, "metadata": metadata,
		"concurrencyKey": cmp.Or(n.options.ConcurrencyKey, handler.ConcurrencyKey),
		"isList":         strings.HasPrefix(n.payload, "["),
	}
}

// record returns the report's verdict. The caller holds n.mu.
func (n *attemptNode) record(r report) object {
	verdict, o := object{"verdict": "ok"}, &n.outcome
	switch r.Kind {
	case "begun", "cooldown", "cursor", "undo": // these matter only after this attempt
	case "log":
		o.Logs = append(o.Logs, r.Lines...)
	case "progress":
		o.Progress = r.Percent
	case "status":
		o.Status = json.RawMessage(r.Value)
	case "checkpoint":
		o.Checkpoint = json.RawMessage(r.Value)
	case "emit":
		n.chunks = append(n.chunks, r.Entries...)
	case "step":
		n.kept[stepUse{r.Name, r.Turn}] = r.Emitted > 0
		if r.Error == nil && !strings.HasPrefix(r.Name, patchMarker) {
			o.Steps = append(o.Steps, r.Name)
		}
	case "submit":
		job, err := readSubmission([]byte(r.Call.Request))
		if err != nil {
			n.end(err)
		}
		n.ids[r.Call.place()], verdict["id"] = job.ID, job.ID
	case "completed":
		for _, c := range r.Submitted {
			job, _ := readSubmission([]byte(c.Request)) // it was read when it was submitted
			job.ID, job.Payload = n.ids[c.place()], json.RawMessage(c.Payload)
			o.Submitted = append(o.Submitted, job)
		}
		o.Result = json.RawMessage(cmp.Or(r.Result, "null"))
		n.end(nil)
	case "failed", "timeout":
		o.Permanent, o.Delay = r.Retryable != nil && !*r.Retryable, time.Duration(r.RetryAfterMs)*time.Millisecond
		n.failure, verdict["state"] = r, orrery.StateFailed
		n.end(nil)
	case "postponed":
		o.Postponed, o.Delay = true, time.Duration(r.DelayMs)*time.Millisecond
		if r.UntilMs > 0 {
			o.Delay = time.Until(time.UnixMilli(r.UntilMs))
		}
		n.end(nil)
	default:
		verdict["verdict"] = "stale"
		n.end(needsNode(r.describe()))
	}
	return verdict
}

// keptChunks returns what a reader has after the attempt, at whose end a node discards the tries that aren't stored.
func (n *attemptNode) keptChunks() (values []json.RawMessage) {
	for _, c := range n.chunks {
		if n.kept[c.stepUse] {
			values = append(values, json.RawMessage(c.Value))
		}
	}
	return values
}

func (r report) describe() string {
	switch {
	case len(r.Begin) > 0:
		return fmt.Sprintf("the %s %q", r.Begin[0].Kind, r.Begin[0].Name)
	case r.Kind == "items":
		return "CallEach"
	case r.Kind == "continued":
		return "ContinueAsNew"
	default:
		return fmt.Sprintf("the handler's report %q", r.Kind)
	}
}

// end counts only the first time.
func (n *attemptNode) end(err error) {
	select {
	case n.ended <- err:
	default:
	}
}
