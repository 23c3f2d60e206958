package orrery

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
)

// FindUnique returns the latest job of a unique key while it is unfinished or holds the key, and otherwise
// nil. queue is the one that it was submitted to; it may be empty unless the API key has namespaces.
func (c *Client) FindUnique(ctx context.Context, key, queue string) (*Job, error) {
	return c.askByUniqueKey(ctx, http.MethodGet, key, queue)
}

// CancelUnique cancels the job that [Client.FindUnique] finds, and returns it, or nil if there is none.
func (c *Client) CancelUnique(ctx context.Context, key, queue string) (*Job, error) {
	return c.askByUniqueKey(ctx, http.MethodDelete, key, queue)
}

func (c *Client) askByUniqueKey(ctx context.Context, method, key, queue string) (*Job, error) {
	query := url.Values{"key": {key}}
	if queue != "" {
		query.Set("queue", queue)
	}
	var job Job
	// A second cancellation could meet another job of the key.
	_, err := c.send(ctx, request{method: method, path: "/jobs/unique?" + query.Encode(), repeatable: method == http.MethodGet}, &job)
	var refusal *RefusedError
	switch status := statusOf(err); {
	case err == nil:
		return &job, nil
	case errors.As(err, &refusal) && refusal.UniqueKey != "":
		return nil, nil
	case strings.Contains(err.Error(), "has no API"):
		return nil, err
	case status == http.StatusNotFound || status == http.StatusMethodNotAllowed:
		return nil, fmt.Errorf("%w; finding a job by its unique key needs nodes of 0.6.0 or later", err)
	default:
		return nil, err
	}
}
