package orrery

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

var errAddressLeft = errors.New("it didn't answer another request, so this one was given up")

// link sends a worker's requests: all to one of its addresses, and to the next after a failure. It
// sends the worker's declaration only until it has a digest for it.
type link struct {
	clients     []*Client // one for each address
	id          string
	declaration []byte
	digest      atomic.Value // that of the latest answer, or ""

	mu      sync.Mutex
	current int
	open    map[*openRequest]struct{}
}

type openRequest struct {
	at     int // the index of its address
	giveUp context.CancelCauseFunc
}

// newLink begins at a random address, so that a fleet with one list spreads over the nodes.
func newLink(client *Client, urls []string, declaration object) (l *link, err error) {
	l = &link{id: randomHex() + "_in_" + processMark, open: map[*openRequest]struct{}{}}
	declaration["id"] = l.id
	if l.declaration, err = encodeValue(declaration); err != nil {
		return nil, fmt.Errorf("orrery: a handler's declaration can't be sent as JSON: %w", err)
	}
	for _, text := range urls {
		other := *client
		if other.url, err = parseURL(text); err != nil {
			return nil, err
		}
		l.clients = append(l.clients, &other)
	}
	if len(urls) == 0 {
		l.clients = []*Client{client}
	}
	l.current = rand.N(len(l.clients))
	return l, nil
}

func (l *link) hasSeveral() bool { return len(l.clients) > 1 }

// send also gives up the other requests at an address that doesn't answer.
func (l *link) send(ctx context.Context, work workRequest, timeout time.Duration) (*workAnswer, error) {
	// A single address may be a load balancer's, with the other requests at other nodes.
	if !l.hasSeveral() {
		return l.sendTo(ctx, l.clients[0], work, timeout)
	}
	ctx, giveUp := context.WithCancelCause(ctx)
	defer giveUp(nil)
	l.mu.Lock()
	own := &openRequest{at: l.current, giveUp: giveUp}
	l.open[own] = struct{}{}
	l.mu.Unlock()

	answer, err := l.sendTo(ctx, l.clients[own.at], work, timeout)

	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.open, own)
	if err == nil || ctx.Err() != nil {
		return answer, err
	}
	if l.current == own.at {
		l.current = (own.at + 1) % len(l.clients)
	}
	for other := range l.open {
		if other.at == own.at && statusOf(err) == 0 {
			other.giveUp(errAddressLeft)
		}
	}
	return nil, err
}

func (l *link) sendTo(ctx context.Context, client *Client, work workRequest, timeout time.Duration) (*workAnswer, error) {
	digest, _ := l.digest.Load().(string)
	res, err := postWork(ctx, client, l.withWorker(work, digest), timeout)
	// The node doesn't know the digest, or is too old to read one. It has applied nothing.
	if digest != "" && statusOf(err) == http.StatusBadRequest {
		l.digest.Store("")
		res, err = postWork(ctx, client, l.withWorker(work, ""), timeout)
	}
	if err != nil {
		return nil, err
	}
	var answer workAnswer
	if err := client.read(res, &answer); err != nil {
		return nil, err
	}
	if answer.HeartbeatMs <= 0 || len(answer.Verdicts) != len(work.Reports) {
		return nil, fmt.Errorf("orrery: the response from %s is not that of an Orrery node", client.url.Redacted())
	}
	l.digest.Store(answer.Declaration)
	return &answer, nil
}

func (l *link) withWorker(work workRequest, digest string) workRequest {
	work.Worker = l.declaration
	if digest != "" {
		work.Worker = []byte(`{"id":"` + l.id + `","declaration":"` + digest + `"}`)
	}
	return work
}

func postWork(ctx context.Context, client *Client, work workRequest, timeout time.Duration) (response, error) {
	body, err := encode(work)
	if err != nil {
		return response{}, err
	}
	return client.sendOnce(ctx, request{method: http.MethodPost, path: "/work", body: body}, timeout)
}
