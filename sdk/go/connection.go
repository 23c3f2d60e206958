package orrery

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// notReady is the problem of a node that sends its workers away. It has applied nothing.
	notReady = "urn:orrery:problem:not-ready"
	// detoursMax is how many requests in a row are repeated at once after that.
	detoursMax = 5
	// pollPauseMax cuts a longer Retry-After, so that the worker notices when its key's rate is raised.
	pollPauseMax = time.Minute
)

// sentAwayError is a refusal with the problem notReady.
type sentAwayError struct{ error }

func (e sentAwayError) Unwrap() error { return e.error }

// foreignError is a refusal that isn't a node's.
type foreignError struct{ error }

func (e foreignError) Unwrap() error { return e.error }

// rateLimitedError is a 429. Nothing of the request was applied, so its poll has lost no attempts.
type rateLimitedError struct {
	error
	pause time.Duration // how long the worker must send no poll
}

func (e rateLimitedError) Unwrap() error { return e.error }

var errAddressLeft = errors.New("it didn't answer another request, so this one was given up")

// connection sends a worker's requests: all to one of its addresses, and to the next after a failure. It
// sends the worker's declaration only until it has a digest for it.
//
// Each move begins a new turn, with new connections: behind a single address, these may lead to another node.
type connection struct {
	clients     []*Client   // one for each address
	streaming   []streaming // likewise
	id          string
	declaration atomic.Pointer[declared]
	limits      timeLimits
	turn        atomic.Int64 // counts through the addresses, and only grows
	detours     atomic.Int64

	mu           sync.Mutex
	silentBefore int64 // the turn after the latest one whose node didn't answer
	slowRequests slowRequests
	open         map[*openRequest]struct{}
}

// declared is one version of a worker's declaration.
type declared struct {
	fields object
	text   []byte
	digest atomic.Value // that of the latest answer, or ""
}

type openRequest struct {
	turn    int64
	isLarge atomic.Bool
	giveUp  context.CancelCauseFunc
}

// newConnection begins at a random address, so that a fleet with one list spreads over the nodes.
func newConnection(client *Client, urls []string, declaration object) (c *connection, err error) {
	c = &connection{id: randomHex() + "_in_" + processMark, open: map[*openRequest]struct{}{}}
	declaration["id"] = c.id
	if err := c.declare(declaration); err != nil {
		return nil, err
	}
	if len(urls) == 0 && client.addresses != nil {
		for _, one := range client.addresses.targets {
			urls = append(urls, one.url.String())
		}
	}
	for _, text := range urls {
		other := *client
		other.addresses = nil
		if other.url, err = parseURL(text); err != nil {
			return nil, err
		}
		c.clients = append(c.clients, &other)
	}
	if len(urls) == 0 {
		c.clients = []*Client{client}
	}
	c.streaming = make([]streaming, len(c.clients))
	c.turn.Store(rand.N(int64(len(c.clients))))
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

func (c *connection) indexOf(turn int64) int { return int(turn % int64(len(c.clients))) }

// streams tells whether the address in use is known to pass verdicts on while a poll waits.
func (c *connection) streams() bool {
	return c.streaming[c.indexOf(c.turn.Load())].works()
}

func (c *connection) send(ctx context.Context, work workRequest, timeout time.Duration) (*workAnswer, error) {
	for {
		answer, err := c.sendInTurn(ctx, work, timeout)
		if err == nil {
			c.detours.Store(0)
			c.limits.advise(time.Duration(answer.PollWaitMs) * time.Millisecond)
			return answer, nil
		}
		if !errors.As(err, new(sentAwayError)) || c.detours.Add(1) > detoursMax {
			return nil, err
		}
	}
}

func (c *connection) sendInTurn(ctx context.Context, work workRequest, timeout time.Duration) (*workAnswer, error) {
	ctx, giveUp := context.WithCancelCause(ctx)
	defer giveUp(nil)
	c.mu.Lock()
	own := &openRequest{turn: c.turn.Load(), giveUp: giveUp}
	own.isLarge.Store(work.reportBytes() > smallAnswerMax)
	c.open[own] = struct{}{}
	work.slowRequest, c.slowRequests.header = c.slowRequests.header, ""
	c.mu.Unlock()
	if onTransfer := work.onTransfer; onTransfer != nil {
		work.onTransfer = func() { own.isLarge.Store(true); onTransfer() }
	}

	sentAt := time.Now()
	answer, err := c.sendTo(ctx, own.turn, work, timeout)

	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.open, own)
	if err == nil && !own.isLarge.Load() {
		c.limits.noteSmallAnswer(time.Since(sentAt))
		if c.slowRequests.note(answer) && !c.hasSeveral() {
			c.clients[0].http.CloseIdleConnections()
		}
	}
	if err == nil || ctx.Err() != nil {
		return answer, err
	}
	status := statusOf(err)
	isNodeFault := status == 0 || status == http.StatusServiceUnavailable
	if isNodeFault {
		c.clients[0].http.CloseIdleConnections() // All addresses share it.
	}
	if isNodeFault || c.hasSeveral() {
		c.move(own.turn, own.turn+1)
	}
	// A load balancer may close one connection while the others work.
	if status == 0 && (c.hasSeveral() || time.Since(sentAt) >= timeout) {
		c.leave(own.turn)
	}
	return nil, err
}

// move does nothing if the turn from is over.
func (c *connection) move(from, to int64) { c.turn.CompareAndSwap(from, to) }

// leave gives up the requests that hang at a node which hasn't answered another one in that turn. The
// caller holds c.mu.
func (c *connection) leave(turn int64) {
	if turn >= c.silentBefore {
		c.silentBefore = turn + 1
		c.limits.noteSilence()
	}
	for other := range c.open {
		// Behind a single address, it may be at another node, or the only link may be slow.
		isSpared := !c.hasSeveral() && (other.isLarge.Load() || c.limits.isPatient())
		if other.turn <= turn && c.indexOf(other.turn) == c.indexOf(turn) && !isSpared {
			other.giveUp(errAddressLeft)
		}
	}
}

func (c *connection) sendTo(ctx context.Context, turn int64, work workRequest, timeout time.Duration) (*workAnswer, error) {
	at := c.indexOf(turn)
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
	// The node doesn't know the digest. It has applied nothing.
	if digest != "" && statusOf(err) == http.StatusBadRequest {
		declared.digest.Store("")
		res, err = postWork(ctx, client, c.withWorker(work, declared, ""), timeout, onFirstLine)
	}
	if statusOf(err) == http.StatusTooManyRequests {
		return nil, rateLimitedError{err, min(retryAfter(res.header), pollPauseMax)}
	}
	if err != nil {
		var problem struct{ Type string }
		if json.Unmarshal(res.body, &problem) == nil && problem.Type == notReady {
			err = sentAwayError{err}
		} else if isForeignRefusal(statusOf(err), res.body) {
			err = foreignError{err}
		}
		return nil, err
	}
	answer := workAnswer{turn: turn}
	if err := client.read(res, &answer); err != nil {
		return nil, err
	}
	if answer.HeartbeatMs <= 0 || len(answer.Verdicts) != len(work.Reports) {
		return nil, fmt.Errorf("orrery: the response from %s is not that of an Orrery node", client.url.Redacted())
	}
	if work.Poll.mayWait() {
		c.streaming[at].note(firstLine, time.Duration(answer.WaitedMs)*time.Millisecond)
	}
	answer.linkTime = time.Since(sentAt) - time.Duration(answer.WaitedMs)*time.Millisecond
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
	return client.sendOnce(ctx, request{method: http.MethodPost, path: "/work", body: body, slowRequest: work.slowRequest, onFirstLine: onFirstLine, onTransfer: work.onTransfer}, timeout)
}
