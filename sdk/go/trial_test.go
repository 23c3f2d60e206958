package orrery

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestTrialReplayFailsAtAnOlderNode(t *testing.T) {
	node := httptest.NewServer(http.NotFoundHandler())
	defer node.Close()
	handler := testJob.Handle(func(context.Context, any) (any, error) { return nil, nil })
	_, err := TrialReplay(t.Context(), must(NewClient(ClientOptions{URL: node.URL})), WorkerOptions{Handlers: []Handler{handler}})
	contains(t, err.Error(), "needs a node of 0.5.0 or later")
}
