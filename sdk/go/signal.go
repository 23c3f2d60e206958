package orrery

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"time"
)

// SignalOptions are the options of [JobHandle.Signal].
type SignalOptions struct {
	// IdempotencyKey lets you repeat the call: the job takes one signal with the same name and key.
	// The client's own retries need none.
	IdempotencyKey string

	// Key is that of the wait which is to take the signal; see [WaitOptions].Key. Without it, the signal
	// is for a wait without a key.
	Key any
}

// Signal sends the job a signal for [WaitFor], and returns once that is durable. options may be nil.
// Warnings about possible mistakes go to [slog.Default].
func (h *JobHandle[R]) Signal(ctx context.Context, name string, body any, options *SignalOptions) error {
	path, err := h.signalPath(name)
	if err != nil {
		return err
	}
	req := request{method: http.MethodPost, path: path, idempotencyKey: rand.Text(), repeatable: true, retryAges: []*retryAge{{}}}
	if options != nil && options.IdempotencyKey != "" {
		req.idempotencyKey = options.IdempotencyKey
	}
	if options != nil && options.Key != nil {
		key, err := keyText(options.Key)
		if err != nil {
			return fmt.Errorf("orrery: the signal %q can't be sent: %w", name, err)
		}
		req.path += "?key=" + url.QueryEscape(key)
	}
	if req.body, err = encodeValue(body); err != nil {
		return fmt.Errorf("orrery: the body of the signal %q can't be sent as JSON: %w", name, err)
	}
	res, err := h.client.send(ctx, req, nil)
	accepted, _ := decode[Accepted](res.body) // The signal is durable, whatever the answer says.
	for _, warning := range accepted.Warnings {
		slog.WarnContext(ctx, "orrery: the signal was accepted, but "+warning, "job", h.ID)
	}
	return err
}

// DropSignalsOptions select some of a job's unread signals.
type DropSignalsOptions struct {
	Key       any           // only those with this [SignalOptions].Key
	OlderThan time.Duration // only those of at least this age
}

// DropSignals drops the job's unread signals of this name, and returns their number. options may be nil.
func (h *JobHandle[R]) DropSignals(ctx context.Context, name string, options *DropSignalsOptions) (int, error) {
	path, err := h.signalPath(name)
	if err != nil {
		return 0, err
	}
	query := url.Values{}
	if options != nil && options.Key != nil {
		key, err := keyText(options.Key)
		if err != nil {
			return 0, fmt.Errorf("orrery: the signals %q can't be dropped: %w", name, err)
		}
		query.Set("key", key)
	}
	if options != nil && options.OlderThan != 0 {
		query.Set("olderThan", fmt.Sprint(millis(options.OlderThan)))
	}
	if len(query) > 0 {
		path += "?" + query.Encode()
	}
	// It isn't repeatable, because a repetition could drop signals that have come since.
	var answer struct{ Dropped int }
	_, err = h.client.send(ctx, request{method: http.MethodDelete, path: path}, &answer)
	return answer.Dropped, err
}

func (h *JobHandle[R]) signalPath(name string) (string, error) {
	if h.isItem {
		return "", errCommandOnItem(h.ID)
	}
	jobPath, err := pathOf("job", h.ID)
	if err != nil {
		return "", err
	}
	signalPath, err := pathOf("signal", name)
	return jobPath + signalPath, err
}

// Timeline is what a job has done and waits for.
type Timeline struct {
	Entries []TimelineEntry `json:"entries"` // in the order in which the handler got them; then steps that aren't stored, and open waits
	Signals []UnreadSignal  `json:"signals"` // oldest first

	// ValuesHidden is true if the key has the scope observe. Results, signals' bodies and errors' messages are then
	// stand-ins.
	ValuesHidden bool `json:"valuesHidden"`
}

// TimelineEntry is a step or a wait. Fields that don't apply to its kind are zero.
type TimelineEntry struct {
	Kind          string          `json:"kind"` // "step", "sleep", "signal", "call", "each" or "undo"
	Name          string          `json:"name"`
	Turn          int             `json:"turn"`  // 1 for the first use of this kind and name
	Try           int             `json:"try"`   // 2 for the second try of a step, and so on; otherwise 1
	State         string          `json:"state"` // "waiting", "running", "abandoned", "completed", "timed-out" or "failed"
	StartedAt     time.Time       `json:"startedAt"`
	EndedAt       time.Time       `json:"endedAt"`
	Until         time.Time       `json:"until"` // the end of a sleep, or a signal's time-out
	Signal        string          `json:"signal"`
	ChildID       string          `json:"childId"`
	Children      *FanOutProgress `json:"children"`
	Result        json.RawMessage `json:"result"`
	ResultOmitted bool            `json:"resultOmitted"` // because it is long
	Error         *ErrorReport    `json:"error"`         // also the step's, for a backoff that hasn't ended
}

// FanOutProgress counts the children of a fan-out.
type FanOutProgress struct {
	IDPrefix  string `json:"idPrefix"` // a child's id is this and the index of its item
	Total     int    `json:"total"`
	Active    int    `json:"active"`
	Completed int    `json:"completed"`
	Failed    int    `json:"failed"`            // or cancelled
	Skipped   int    `json:"skipped,omitempty"` // items that don't run, because of MaxFailures
}

// UnreadSignal is a signal that no wait has taken yet.
type UnreadSignal struct {
	Name       string          `json:"name"`
	Key        string          `json:"key"` // of the wait that it is for, or ""
	Body       json.RawMessage `json:"body"`
	ReceivedAt time.Time       `json:"receivedAt"`
}

// Timeline returns the job's steps, waits and children in order, and its unread signals.
func (h *JobHandle[R]) Timeline(ctx context.Context) (*Timeline, error) {
	path, err := pathOf("job", h.ID)
	if err != nil {
		return nil, err
	}
	var timeline Timeline
	if err := h.client.Do(ctx, http.MethodGet, path+"/timeline", nil, &timeline); err != nil {
		return nil, err
	}
	return &timeline, nil
}
