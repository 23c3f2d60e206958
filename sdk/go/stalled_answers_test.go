package orrery

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// stallingAPI has two nodes that are ready. The answers of a stall after their headers, as on a link
// that drops large packets. Those of b say that the job has completed.
type stallingAPI struct{}

func (stallingAPI) RoundTrip(r *http.Request) (*http.Response, error) {
	const job = `{"id":"j","state":"completed","result":7}`
	var body io.Reader = strings.NewReader(job)
	switch {
	case r.URL.Path == "/readyz":
	case r.URL.Host == "a":
		body = stalledBody{r.Context()}
	case strings.HasSuffix(r.URL.Path, "/stream"):
		body = strings.NewReader("event: end\ndata: " + job + "\n\n")
	}
	header := http.Header{"Content-Type": {"text/event-stream"}}
	return &http.Response{StatusCode: http.StatusOK, Header: header, Body: io.NopCloser(body)}, nil
}

type stalledBody struct{ ctx context.Context }

func (b stalledBody) Read([]byte) (int, error) {
	<-b.ctx.Done()
	return 0, context.Cause(b.ctx)
}

func TestClientLeavesANodeWhoseAnswersStall(t *testing.T) {
	type handle = *JobHandle[int]
	get := func(ctx context.Context, job handle) { job.Get(ctx) }
	result := func(ctx context.Context, job handle) { job.Result(ctx) }
	events := func(ctx context.Context, job handle) { job.awaitEndEvent(ctx) }
	stream := func(ctx context.Context, job handle) {
		for range job.Stream(ctx, nil) {
		}
	}
	for title, c := range map[string]struct {
		call           func(context.Context, handle)
		patience, took time.Duration
		node           string
	}{
		"a read":                            {get, time.Hour, responseTimeout, "b"},
		"a wait for the result":             {result, time.Hour, responseTimeout, "b"},
		"a silent stream":                   {stream, time.Hour, streamSilenceMax, "b"},
		"a read that its caller ends early": {get, 5 * time.Second, 5 * time.Second, "a"},
		"a stream that its caller ends":     {stream, 40 * time.Second, 40 * time.Second, "a"},
		"the events of a long job":          {events, time.Hour, responseTimeout, "a"},
	} {
		t.Run(title, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				client := must(NewClient(ClientOptions{URL: "http://a,http://b", HTTPClient: &http.Client{Transport: stallingAPI{}}}))
				client.ends = &endWatcher{client: client}
				ctx, cancel := context.WithTimeout(t.Context(), c.patience)
				defer cancel()
				began := time.Now()
				c.call(ctx, JobType[any, int]{Name: "test"}.Job(client, "j"))
				equal(t, time.Since(began).Truncate(time.Second), c.took)
				synctest.Wait()
				equal(t, client.addresses.current.url.Host, c.node)
			})
		})
	}
}
