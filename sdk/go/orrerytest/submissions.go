package orrerytest

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"
	"sync"
	"testing"

	"orrery"
)

// Submission is a job that was submitted.
type Submission struct {
	ID      string
	Name    string
	Payload json.RawMessage
	Options map[string]any `json:"-"` // its other fields of POST /job, such as "queue", or "delay" in ms
}

// Payloads returns the payloads of those jobs that are of jobType, in order.
func Payloads[P, R any](t testing.TB, jobs []Submission, jobType orrery.JobType[P, R]) (payloads []P) {
	t.Helper()
	for _, job := range jobs {
		if job.Name == jobType.Name {
			var payload P
			decoder := json.NewDecoder(bytes.NewReader(job.Payload))
			decoder.UseNumber() // as for a handler
			check(t, decoder.Decode(&payload))
			payloads = append(payloads, payload)
		}
	}
	return payloads
}

func readSubmission(body []byte) (job Submission, err error) {
	err = errors.Join(json.Unmarshal(body, &job), json.Unmarshal(body, &job.Options))
	job.ID = cmp.Or(job.ID, rand.Text())
	for _, field := range []string{"id", "name", "payload"} {
		delete(job.Options, field)
	}
	return job, err
}

// Recorder records the jobs that Submit and SubmitMany send with its Client, including duplicates. Any other
// request fails the test.
type Recorder struct {
	Client *orrery.Client

	mu   sync.Mutex
	jobs []Submission
}

// NewRecorder returns a recorder without jobs.
func NewRecorder(t testing.TB) *Recorder {
	t.Helper()
	r := &Recorder{}
	r.Client = clientOf(t, func(request *http.Request) (any, error) {
		if request.URL.Path == "/jobs/batch" {
			return nil, errors.ErrUnsupported // so the client sends these jobs one by one
		}
		answer, err := r.record(request)
		if err != nil {
			t.Errorf("orrerytest: %v", err)
		}
		return answer, err
	})
	return r
}

// Submitted returns the jobs so far, in order.
func (r *Recorder) Submitted() []Submission {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.jobs)
}

func (r *Recorder) record(request *http.Request) (any, error) {
	body, err := io.ReadAll(request.Body)
	if err != nil {
		return nil, err
	}
	switch route := request.Method + " " + request.URL.Path; route {
	case "POST /job":
		id, err := r.add(body)
		return object{"id": id}, err
	case "POST /jobs":
		var bodies []json.RawMessage
		var accepted []object
		err := json.Unmarshal(body, &bodies)
		for i, body := range bodies {
			id, invalid := r.add(body)
			accepted, err = append(accepted, object{"index": i, "id": id}), errors.Join(err, invalid)
		}
		return object{"jobs": accepted}, err
	default:
		return nil, needsNode(route)
	}
}

func (r *Recorder) add(body []byte) (id string, err error) {
	job, err := readSubmission(body)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.jobs = append(r.jobs, job)
	return job.ID, err
}
