package orrery

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
)

// CompleteOptions are those of [JobHandle.Complete].
type CompleteOptions struct {
	// DropSubmissions completes the job although the jobs that its steps have submitted are never created.
	DropSubmissions bool
	// IdempotencyKey lets you repeat the call with the same result. The client's own retries are always safe.
	IdempotencyKey string
}

// Complete ends a waiting, held or failed job as if its handler had returned result, so its parent, flow and key go on.
func (h *JobHandle[R]) Complete(ctx context.Context, result R, options *CompleteOptions) (*Job, error) {
	options = cmp.Or(options, &CompleteOptions{})
	value, err := encodeValue(result)
	if err != nil {
		return nil, fmt.Errorf("orrery: the result can't be sent as JSON: %w", err)
	}
	body, err := encode(object{"result": json.RawMessage(value), "dropSubmissions": options.DropSubmissions})
	if err != nil {
		return nil, err
	}
	key := cmp.Or(options.IdempotencyKey, rand.Text())
	job, res, err := h.call(ctx, request{method: http.MethodPost, path: "/complete", body: body, idempotencyKey: key, repeatable: true})
	if err != nil {
		return nil, err
	}
	accepted, _ := decode[Accepted](res.body) // The job is completed, whatever the answer says.
	for _, warning := range accepted.Warnings {
		slog.WarnContext(ctx, "orrery: the job was completed, but "+warning, "job", h.ID)
	}
	return job, nil
}
