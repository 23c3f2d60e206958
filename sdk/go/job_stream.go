package orrery

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"log/slog"
	"net/http"
	"time"
)

const streamSilenceMax = 45 * time.Second // a node sends a heartbeat every 15 s

var errStreamSilent = errors.New("it was silent")

// StreamEventType says what a [StreamEvent] tells.
type StreamEventType string

// The types of the events of a job's stream.
const (
	StreamChunk   StreamEventType = "chunk"   // Step has emitted Value
	StreamDiscard StreamEventType = "discard" // drop the chunks of Step that you have, or all chunks if Step is ""
	StreamJob     StreamEventType = "job"     // the job's State, Attempt, Progress and Status, at the start and at changes
	StreamEnd     StreamEventType = "end"     // the job has finished in State, and nothing follows
)

// StreamEvent is an event of a job's stream. Its Type says which of the fields below ID are set.
type StreamEvent struct {
	Type StreamEventType `json:"-"`
	// ID is the LastEventID with which to go on after this event. A [StreamJob] repeats the one before it, if any.
	ID string `json:"-"`

	Step     string          `json:"step"` // "NAME" or "NAME [key KEY]", with " [turn 2]" from a name's second use on
	Value    json.RawMessage `json:"value"`
	State    State           `json:"state"`
	Attempt  int             `json:"attempt"`
	Progress float64         `json:"progress"`
	Status   json.RawMessage `json:"status"`
}

// StreamOptions are the options of [JobHandle.Stream].
type StreamOptions struct {
	LastEventID string // the ID of the last event that you have; default: the stream is read from its start
}

// StreamSize is the size of a job's stream as it is stored, with the chunks that were discarded.
type StreamSize struct {
	Bytes int `json:"bytes"`
}

// Stream iterates over what the job's steps give to [Emit], as it comes, and also after the job's end. If you obey
// each [StreamDiscard], you end with the chunks of the steps whose results are stored, once and in order.
//
// It ends after [StreamEnd], or after an error, such as that of ctx. The first connection has the client's Attempts.
// From then on, it reconnects for as long as ctx lasts, unless a node refuses it for good. Once that has
// failed six times in a row, it warns [slog.Default]. options may be nil.
func (h *JobHandle[R]) Stream(ctx context.Context, options *StreamOptions) iter.Seq2[*StreamEvent, error] {
	return func(yield func(*StreamEvent, error) bool) {
		r := streamReader{client: h.client, jobID: h.ID, lastID: cmp.Or(options, &StreamOptions{}).LastEventID}
		if err := r.follow(ctx, func(event *StreamEvent) bool { return yield(event, nil) }); err != nil {
			yield(nil, err)
		}
	}
}

// streamReader reads one job's stream, through one connection after another.
type streamReader struct {
	client       *Client
	jobID        string
	lastID       string
	hasConnected bool
}

// interruption is an error after which another connection may work.
type interruption struct {
	error
	retryAfter time.Duration
}

// follow returns nil at the stream's end, and when each has returned false.
func (r *streamReader) follow(ctx context.Context, each func(*StreamEvent) bool) error {
	path, err := pathOf("job", r.jobID)
	if err != nil {
		return err
	}
	for failures := 1; ; failures++ {
		began, idBefore := time.Now(), r.lastID
		err := r.connect(ctx, path+"/stream", each)
		interrupted := asError[*interruption](err)
		switch {
		case err == nil:
			return nil
		case ctx.Err() != nil:
			return ctx.Err()
		case interrupted == nil:
			return err
		case !r.hasConnected && (failures >= r.client.attempts || interrupted.retryAfter > retryAfterMax):
			return interrupted.error
		case r.hasConnected && (r.lastID != idBefore || time.Since(began) > backoffMax):
			failures = 1
		case r.hasConnected && failures == defaultAttempts:
			slog.WarnContext(ctx, "orrery: a job's stream can't be read, and the client keeps trying", "job", r.jobID, "error", interrupted.error)
		}
		if err := r.client.sleep(ctx, max(min(interrupted.retryAfter, retryAfterMax), backoff(failures))); err != nil {
			return err
		}
	}
}

// connect makes one request, and passes its events on.
func (r *streamReader) connect(ctx context.Context, path string, each func(*StreamEvent) bool) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	limit := r.client.streamSilenceMax
	silence := time.AfterFunc(limit, func() { cancel(fmt.Errorf("%w for %v", errStreamSilent, limit)) })
	defer silence.Stop()
	res, err := r.client.open(ctx, request{method: http.MethodGet, path: path, lastEventID: r.lastID, isStream: true})
	if err != nil {
		return r.lost(err)
	}
	defer res.Body.Close()
	switch {
	case res.StatusCode == http.StatusNoContent: // lastID is that of the end
		return nil
	case res.StatusCode != http.StatusOK:
		return r.refused(res)
	case !isEventStream(res):
		return fmt.Errorf("orrery: the response from %s is not the stream of job %s; check the URL, and any proxy", r.client.url.Redacted(), r.jobID)
	}
	r.hasConnected = true
	for lines := bufio.NewReader(&watchedReader{res.Body, silence, limit}); ; {
		sent, err := readServerEvent(lines)
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return r.lost(err)
		}
		r.lastID = cmp.Or(sent.id, r.lastID)
		switch event := (&StreamEvent{Type: StreamEventType(sent.name), ID: r.lastID}); event.Type {
		case StreamChunk, StreamDiscard, StreamJob, StreamEnd:
			if err := r.client.read(response{body: sent.data}, event); err != nil {
				return err
			}
			if !each(event) || sent.name == string(StreamEnd) {
				return nil
			}
		case "bye":
			return r.lost(fmt.Errorf("it has closed the stream with %s", sent.data))
		}
	}
}

func (r *streamReader) lost(err error) error {
	return &interruption{error: r.client.unreachable(err)}
}

func (r *streamReader) refused(res *http.Response) error {
	body, _ := io.ReadAll(res.Body) // without it, the status says enough
	err := fmt.Errorf("can't read the stream of job %s: %w", r.jobID, refusalOf(res.StatusCode, body))
	if status := res.StatusCode; status == http.StatusRequestTimeout || status == http.StatusTooManyRequests ||
		status >= http.StatusInternalServerError {
		return &interruption{err, retryAfter(res.Header)}
	}
	return err
}

// watchedReader runs a timer only during each Read, so that a slow caller doesn't count as a silent node.
type watchedReader struct {
	io.Reader
	timer *time.Timer
	limit time.Duration
}

func (w *watchedReader) Read(into []byte) (int, error) {
	w.timer.Reset(w.limit)
	defer w.timer.Stop()
	return w.Reader.Read(into)
}
