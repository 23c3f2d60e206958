package orrery

import (
	"context"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"
)

const (
	firstChunk = "id: 1\nevent: chunk\ndata: {\"step\":\"a\",\"value\":19706705982919822042}\n\n"
	streamEnd  = "id: 9\nevent: end\ndata: {\"state\":\"failed\"}\n\n"
)

// readAll returns one line for each event, and one for an error.
func readAll(ctx context.Context, client *Client, options *StreamOptions) (lines string, last error) {
	for event, err := range testJob.Job(client, "a/b").Stream(ctx, options) {
		if last = err; err == nil {
			lines += fmt.Sprintf("%s %s %s%s%s\n", event.Type, event.ID, event.Step, string(event.Value), event.State)
		}
	}
	return lines, last
}

// eventsAPI gives a scripted API's answers the type of a stream.
type eventsAPI struct{ *scriptedAPI }

func (api eventsAPI) RoundTrip(r *http.Request) (*http.Response, error) {
	res, err := api.scriptedAPI.RoundTrip(r)
	if err == nil {
		res.Header.Set("Content-Type", "text/event-stream; charset=utf-8")
	}
	return res, err
}

func scriptedEvents(answers ...string) (*Client, *scriptedAPI) {
	client, api := scripted(answers...)
	client.http.Transport = eventsAPI{api}
	return client, api
}

func TestStreamResumesAfterItsLastWholeEvent(t *testing.T) {
	client, api := scriptedEvents(
		"200 : alive\n\n"+firstChunk+"id: 2\nevent: chunk\ndata: {\"step\":\"a\",\"value\":2}\n",
		"refused", "503", "408", "500", "429 7", "lost",
		"200 event: job\r\ndata: {\"id\":\"a/b\",\"state\":\"running\"}\r\n\r\nid: 2\nevent: later\ndata: 1\n\nevent: bye\ndata: {}\n\n"+firstChunk,
		"200 id: 3\nevent: discard\ndata: {\"step\":null}\n\n"+streamEnd+firstChunk,
	)
	equal(t, must(readAll(t.Context(), client, &StreamOptions{LastEventID: "0"})),
		"chunk 1 a19706705982919822042\njob 1 running\ndiscard 3 \nend 9 failed\n")
	ids := ""
	for _, request := range api.requests {
		equal(t, request.URL.Path, "/api/job/a,b/stream")
		ids += request.Header.Get("Last-Event-ID")
	}
	equal(t, ids, "011111112")
	equal(t, api.waits[5], 7*time.Second)
}

func TestStreamEndsWithAnErrorThatWillNotPass(t *testing.T) {
	for want, answers := range map[string][]string{
		"stream of job a/b: orrery: 404 Not Found": {"200 " + firstChunk, "404"},
		"401":                               {"200 event: bye\ndata: {}\n\n", "401"},
		"no response from http://node.test": {"refused", "503", "refused"},
		"429":                               {"429 3600"},
		"can't read the response":           {"200 event: chunk\ndata: {\n\n"},
	} {
		client, api := scriptedEvents(answers...)
		_, err := readAll(t.Context(), client, nil)
		contains(t, fmt.Sprint(err), want)
		equal(t, len(api.requests), len(answers))
	}
	client, _ := scripted("200 <html>")
	_, err := readAll(t.Context(), client, nil)
	contains(t, fmt.Sprint(err), "is not the stream of job a/b")
}

func TestStreamWarnsOnceOfAFaultThatLasts(t *testing.T) {
	var logged strings.Builder
	defer log.SetOutput(log.Writer())
	log.SetOutput(&logged)
	for count, warnings := range map[int]int{defaultAttempts - 1: 0, 3 * defaultAttempts: 1} {
		logged.Reset()
		byes := slices.Repeat([]string{"200 event: bye\ndata: {\"detail\":\"it is damaged\"}\n\n"}, count)
		client, _ := scriptedEvents(append(byes, "200 "+streamEnd)...)
		must(readAll(t.Context(), client, nil))
		equal(t, strings.Count(logged.String(), "it is damaged"), warnings)
	}
}

func TestStreamHasNothingAfterItsEnd(t *testing.T) {
	client, _ := scripted("204")
	equal(t, must(readAll(t.Context(), client, &StreamOptions{LastEventID: "9"})), "")
}

// silentNode sends one chunk and falls silent, or ends the stream of a reader that has that chunk.
func silentNode(t *testing.T) (client *Client, left chan bool) {
	left = make(chan bool, 1000)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/event-stream")
		if r.Header.Get("Last-Event-ID") == "1" {
			_, _ = io.WriteString(w, streamEnd)
			return
		}
		_, _ = io.WriteString(w, firstChunk)
		w.(http.Flusher).Flush()
		<-r.Context().Done()
		left <- true
	}))
	t.Cleanup(server.Close)
	return must(NewClient(ClientOptions{URL: server.URL, Attempts: 1000})), left
}

func TestStreamLeavesASilentNode(t *testing.T) {
	client, _ := silentNode(t)
	client.streamSilenceMax = 200 * time.Millisecond
	equal(t, strings.Count(must(readAll(t.Context(), client, nil)), "\n"), 2)
}

func TestStreamClosesItsConnectionWhenTheCallerLeaves(t *testing.T) {
	client, left := silentNode(t)
	client.streamSilenceMax = time.Hour
	job := testJob.Job(client, "j")
	for range job.Stream(t.Context(), nil) {
		break
	}
	receive(t, left)

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var errs []error
	for _, err := range job.Stream(ctx, nil) {
		errs = append(errs, err)
		cancel()
	}
	equal(t, fmt.Sprint(errs), "[<nil> context canceled]")
	receive(t, left)
}
