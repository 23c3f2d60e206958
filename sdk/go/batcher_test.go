package orrery

import (
	"context"
	"io"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// silentAPI counts requests, and fails them when it is released.
type silentAPI struct {
	requests atomic.Int64
	released chan struct{}
}

func (s *silentAPI) RoundTrip(*http.Request) (*http.Response, error) {
	s.requests.Add(1)
	<-s.released
	return nil, io.ErrUnexpectedEOF
}

func TestFewCallsFollowASlowRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api := &silentAPI{released: make(chan struct{})}
		defer close(api.released)
		b := &batcher{client: must(NewClient(ClientOptions{URL: "http://node.test", HTTPClient: &http.Client{Transport: api}}))}
		for calls := int64(1); calls <= 2*fewCalls; calls++ {
			go b.sendOnce(context.Background(), request{path: "/job", retryAges: []*retryAge{{}}})
			time.Sleep(followAfter)
			synctest.Wait()
			if got, want := api.requests.Load(), min(calls, fewCalls); got != want {
				t.Fatalf("%d calls made %d requests, want %d", calls, got, want)
			}
		}
	})
}
