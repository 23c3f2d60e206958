package orrery

import (
	"context"
	"errors"
	"net/http"
	"net/url"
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
	if refusal, ok := errors.AsType[*RefusedError](err); ok && refusal.UniqueKey != "" {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	return &job, nil
}
