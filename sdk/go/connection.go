package orrery

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

var errAddressLeft = errors.New("it didn't answer another request, so this one was given up")

// connection sends a worker's requests: all to one of its addresses, and to the next after a failure. It
// sends the worker's declaration only until it has a digest for it.
type connection struct {
	clients     []*Client   // one for each address
	streaming   []streaming // likewise
	id          string
	declaration atomic.Pointer[declared]

	mu      sync.Mutex
	current int
	open    map[*openRequest]struct{}
}

// declared is one version of a worker's declaration.
type declared struct {
	fields object
	text   []byte
	digest atomic.Value // that of the latest answer, or ""
}

type openRequest struct {
	at     int // the index of its address
	giveUp context.CancelCauseFunc
}

// newConnection begins at a random address, so that a fleet with one list spreads over the nodes.
func newConnection(client *Client, urls []string, declaration object) (c *connection, err error) {
	c = &connection{id: randomHex() + "_in_" + processMark, open: map[*openRequest]struct{}{}}
	declaration["id"] = c.id
	if err := c.declare(declaration); err != nil {
		return nil, err
	}
	for _, text := range urls {
		other := *client
		if other.url, err = parseURL(text); err != nil {
			return nil, err
		}
		c.clients = append(c.clients, &other)
	}
	if len(urls) == 0 {
		c.clients = []*Client{client}
	}
	c.streaming = make([]streaming, len(c.clients))
	c.current = rand.N(len(c.clients))
	return c, nil
}

func (c *connection) declare(fields object) error {
	text, err := encodeValue(fields)
	if err != nil {
		return fmt.Errorf("orrery: a handler's declaration can't be sent as JSON: %w", err)
	}
	c.declaration.Store(&declared{fields: fields, text: text})
	return nil
}

func (c *connection) declareConcurrency(concurrency int) error {
	fields := maps.Clone(c.declaration.Load().fields)
	fields["concurrency"] = concurrency
	return c.declare(fields)
}

func (c *connection) hasSeveral() bool { return len(c.clients) > 1 }

// streams tells whether the address in use is known to pass verdicts on while a poll waits.
func (c *connection) streams() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.streaming[c.current].works()
}

// send also gives up the other requests at an address that doesn't answer.
func (c *connection) send(ctx context.Context, work workRequest, timeout time.Duration) (*workAnswer, error) {
	// A single address may be a load balancer's, with the other requests at other nodes.
	if !c.hasSeveral() {
		return c.sendTo(ctx, 0, work, timeout)
	}
	ctx, giveUp := context.WithCancelCause(ctx)
	defer giveUp(nil)
	c.mu.Lock()
	own := &openRequest{at: c.current, giveUp: giveUp}
	c.open[own] = struct{}{}
	c.mu.Unlock()

	answer, err := c.sendTo(ctx, own.at, work, timeout)

	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.open, own)
	if err == nil || ctx.Err() != nil {
		return answer, err
	}
	if c.current == own.at {
		c.current = (own.at + 1) % len(c.clients)
	}
	for other := range c.open {
		if other.at == own.at && statusOf(err) == 0 {
			other.giveUp(errAddressLeft)
		}
	}
	return nil, err
}

func (c *connection) sendTo(ctx context.Context, at int, work workRequest, timeout time.Duration) (*workAnswer, error) {
	client, sentAt := c.clients[at], time.Now()
	var firstLine time.Duration
	var onFirstLine func([]byte)
	if work.Poll.mayWait() {
		onFirstLine = func(line []byte) {
			if verdicts, ok := earlyVerdicts(line); ok && len(verdicts) == len(work.Reports) {
				firstLine = time.Since(sentAt)
				if work.onVerdicts != nil {
					work.onVerdicts(verdicts)
				}
			}
		}
	}
	declared := c.declaration.Load()
	digest, _ := declared.digest.Load().(string)
	res, err := postWork(ctx, client, c.withWorker(work, declared, digest), timeout, onFirstLine)
	// The node doesn't know the digest, or is too old to read one. It has applied nothing.
	if digest != "" && statusOf(err) == http.StatusBadRequest {
		declared.digest.Store("")
		res, err = postWork(ctx, client, c.withWorker(work, declared, ""), timeout, onFirstLine)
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
	if work.Poll.mayWait() {
		c.streaming[at].note(firstLine, time.Duration(answer.WaitedMs)*time.Millisecond)
	}
	declared.digest.Store(answer.Declaration)
	return &answer, nil
}

func (c *connection) withWorker(work workRequest, declared *declared, digest string) workRequest {
	work.Worker = declared.text
	if digest != "" {
		work.Worker = []byte(`{"id":"` + c.id + `","declaration":"` + digest + `"}`)
	}
	return work
}

func postWork(ctx context.Context, client *Client, work workRequest, timeout time.Duration, onFirstLine func([]byte)) (response, error) {
	body, err := encode(work)
	if err != nil {
		return response{}, err
	}
	return client.sendOnce(ctx, request{method: http.MethodPost, path: "/work", body: body, onFirstLine: onFirstLine, onTransfer: work.onTransfer}, timeout)
}
