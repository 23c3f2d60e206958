package orrery

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"time"
	"unicode"
)

const (
	defaultAttempts = 6
	backoffBase     = 200 * time.Millisecond
	backoffMax      = 10 * time.Second
	retryAfterMax   = time.Minute      // a call fails instead of waiting longer
	responseTimeout = 30 * time.Second // longer than the API's own deadlines
)

// ClientOptions say where and how a [Client] sends its requests.
type ClientOptions struct {
	URL      string // of a node or load balancer (http://127.0.0.1:8080), or of several nodes with commas between them
	Key      string // the API key, if the nodes ask for one
	Attempts int    // of one call, including the first; default: 6

	// HTTPClient is for your own TLS settings or tracing. For a worker, it must allow several
	// connections, and a Timeout of at least 30 s. If its Transport is not an *http.Transport, it may
	// depend on the context of each call, so concurrent calls don't share requests. A worker leaves a
	// node behind a load balancer with the Transport's CloseIdleConnections, so give it a Transport of
	// its own, without HTTP/2.
	HTTPClient *http.Client
}

// Client calls Orrery's API. It is safe for concurrent use.
//
// After a 429 or 503 nothing was accepted, so every call is retried. After a lost connection, a 502,
// a 504, or 520 and above, only calls that are safe to repeat are.
type Client struct {
	url       *url.URL            // the first, if there are several
	addresses *addresses          // nil unless there are several
	authorize func(*http.Request) // a function, so that printing a client never shows the key
	attempts  int
	http      *http.Client
	sleep     func(context.Context, time.Duration) error

	streamSilenceMax time.Duration
	arrival          *arrival

	// Both are nil if calls don't share requests.
	batcher *batcher
	ends    *endWatcher

	noSerialUntilMs *atomic.Int64 // set when a node has refused a serial batch
	hasToldOfHidden *atomic.Bool  // set when the log has said that values are hidden
}

// NewClient checks the options. It opens no connection.
func NewClient(options ClientOptions) (*Client, error) {
	if os.Getenv("ORRERY_COMPAT") != "" {
		return nil, errors.New("orrery: ORRERY_COMPAT is set, but Orrery no longer has the earlier behaviours that it selected. " +
			"Adapt your programs as " + upgradesPage + " describes, and then remove the variable")
	}
	urls, err := parseURLs(options.URL)
	if err != nil {
		return nil, err
	}
	if strings.ContainsFunc(options.Key, unicode.IsControl) {
		return nil, errors.New("orrery: the key contains a line break or another control character")
	}
	client := &Client{
		hasToldOfHidden: new(atomic.Bool),
		url:             urls[0],
		authorize: func(request *http.Request) {
			if options.Key != "" {
				request.Header.Set("Authorization", "Bearer "+options.Key)
			}
		},
		attempts: cmp.Or(options.Attempts, defaultAttempts),
		http:     keepingMethods(cmp.Or(options.HTTPClient, newHTTPClient())),
		sleep:    sleep,

		streamSilenceMax: streamSilenceMax,
		arrival:          new(arrival),
		noSerialUntilMs:  new(atomic.Int64),
	}
	if len(urls) > 1 {
		client.addresses = newAddresses(urls, client.http)
	}
	if _, isPlain := cmp.Or(client.http.Transport, http.DefaultTransport).(*http.Transport); isPlain {
		client.batcher, client.ends = &batcher{client: client}, &endWatcher{client: client}
	}
	return client, nil
}

func parseURL(text string) (*url.URL, error) {
	address, err := url.Parse(strings.TrimRight(text, "/"))
	if err != nil || address.Host == "" || address.Scheme != "http" && address.Scheme != "https" {
		return nil, errors.New("orrery: the URL must be like http://host:port or https://host")
	}
	return address, nil
}

func newHTTPClient() *http.Client {
	return &http.Client{
		Transport: &http.Transport{
			Proxy:               http.ProxyFromEnvironment,
			DialContext:         (&net.Dialer{Timeout: 10 * time.Second}).DialContext,
			TLSHandshakeTimeout: 10 * time.Second,
			MaxIdleConnsPerHost: 100,
			IdleConnTimeout:     30 * time.Second,
			// Only HTTP/1.1 is used, so one dead connection can't hold up heartbeats and reports.
			ForceAttemptHTTP2:  false,
			DisableCompression: true,
		},
		// Following a redirect would turn a POST into a GET.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// Do sends any request of the API, such as Do(ctx, "PUT", "/queue/mail", limits, nil). It sends body
// as JSON and decodes the response into out; both may be nil. GET, PUT and DELETE count as safe to
// repeat.
func (c *Client) Do(ctx context.Context, method, path string, body, out any) error {
	req := request{method: method, path: path}
	req.repeatable = method == http.MethodGet || method == http.MethodPut || method == http.MethodDelete
	req.isUnread = out == nil && (method == http.MethodGet || method == http.MethodHead)
	if body != nil {
		var err error
		if req.body, err = encodeValue(body); err != nil {
			return fmt.Errorf("orrery: the body of %s %s can't be sent as JSON: %w", method, path, err)
		}
	}
	_, err := c.send(ctx, req, out)
	return err
}

type request struct {
	method, path   string
	body           []byte
	idempotencyKey string
	batchToken     string
	lastEventID    string
	slowRequest    string      // the header Slow-Request, or ""
	arriveBy       string      // the header Arrive-By, or ""
	minimal        bool        // a POST /job that asks for the id instead of the whole job
	repeatable     bool        // may be sent again when its outcome is unknown
	harmfulLate    bool        // as a PUT or DELETE, it could do harm if a node handled it long after its repetition
	isStream       bool        // it only reads, and may stay open for long
	isUnread       bool        // it only reads, and its answer needn't be JSON
	retryAges      []*retryAge // one for each job or flow that it submits

	first   *firstAttempt // nil unless its first attempt was made already
	lateFor *nodeTime     // nil unless the node has refused this attempt for the time of our own clock

	// onFirstLine asks for early verdicts, and gets the first line of a 200 as soon as it arrives.
	onFirstLine func([]byte)
	// onTransfer is called for each piece of a large answer, with which the time limit begins anew.
	onTransfer func()
}

type response struct {
	header  http.Header
	body    []byte
	inDoubt bool // an earlier attempt of this call may have been accepted
}

// send repeats a request until it is answered, as far as that is safe. The response's inDoubt is
// also set with an error.
func (c *Client) send(ctx context.Context, req request, out any) (response, error) {
	if err := ctx.Err(); err != nil && req.first == nil {
		return response{}, err
	}
	inDoubt, since := false, time.Now()
	for attempt := 1; ; attempt++ {
		began, passed := time.Now(), time.Duration(0)
		res, err := c.attempt(ctx, req)
		isFollower := req.first != nil && req.first.isFollower
		if req.first != nil {
			began, passed = req.first.began, time.Since(req.first.ended)
			since, req.first = began, nil
		}
		res.inDoubt = inDoubt
		if err == nil {
			return res, c.read(res, out)
		}
		status := statusOf(err)
		untouched := status == http.StatusTooManyRequests || status == http.StatusServiceUnavailable
		unknown := isOutcomeUnknown(status)
		if c.addresses != nil && wasNotSent(err) {
			untouched, unknown = true, false
		}
		mayComeLate := c.addresses != nil && unknown
		if status >= http.StatusInternalServerError {
			c.addresses.check(ctx)
		}
		if status == http.StatusConflict && !req.repeatable {
			res.inDoubt = false // the node has found out
		}
		if !untouched && !unknown {
			return res, err
		}
		if isFinal(err) {
			return res, &UnknownOutcomeError{Err: err}
		}
		if unknown && !wasNotSent(err) {
			for _, age := range req.retryAges {
				age.start(began)
			}
		}
		inDoubt = inDoubt || unknown && req.method != http.MethodGet
		wait := max(retryAfter(res.header), backoff(attempt))
		if unknown && isFollower && !mayComeLate {
			attempt = 0 // the next one finds out what became of it
		}
		harmfulLate := req.harmfulLate || req.method == http.MethodPut || req.method == http.MethodDelete
		isSafe := req.repeatable && !(mayComeLate && harmfulLate)
		isRepeated := attempt < c.attempts && wait <= retryAfterMax && (untouched || attempt == 0 || isSafe)
		if isRepeated && !(inDoubt && c.addresses.hasChangedStoreSince(ctx, since)) {
			if err = c.sleep(ctx, max(0, wait-passed)); err == nil {
				continue
			}
		}
		if inDoubt {
			err = &UnknownOutcomeError{IdempotencyKey: req.idempotencyKey, Err: withoutRefusal(err)}
		}
		return res, err
	}
}

func (c *Client) attempt(ctx context.Context, req request) (response, error) {
	if req.first != nil {
		return req.first.res, req.first.err
	}
	wasInSerialBatch := strings.Contains(req.batchToken, ".")
	if req.minimal && !wasInSerialBatch && c.batcher != nil {
		return c.batcher.sendOnce(ctx, req)
	}
	return c.sendOnce(ctx, req, responseTimeout)
}

// withoutRefusal keeps callers from concluding from a last 429 or 503 that nothing was accepted.
func withoutRefusal(err error) error {
	if status := statusOf(err); status == http.StatusTooManyRequests || status == http.StatusServiceUnavailable {
		detail := fmt.Sprintf("one attempt had an unknown outcome, and the last was refused with %d", status)
		return &RefusedError{Status: http.StatusGatewayTimeout, Title: "Outcome unknown", Detail: detail}
	}
	return err
}

func (c *Client) read(res response, out any) error {
	if out == nil || len(res.body) == 0 {
		return nil
	}
	c.warnOfHidden(res.body)
	if err := decodeGuarded(res.body, out); err != nil {
		return fmt.Errorf("orrery: can't read the response from %s: %w", c.url.Redacted(), err)
	}
	return nil
}

func (c *Client) sendOnce(ctx context.Context, req request, timeout time.Duration) (response, error) {
	limited, onPiece, cancel := withTimeLimit(ctx, timeout, req.onTransfer)
	defer cancel()
	res, err := c.open(limited, req)
	if err != nil {
		return response{}, c.unreachable(err)
	}
	defer res.Body.Close()
	visit, _ := res.Body.(*nodeVisit)
	if onPiece != nil {
		res.Body = &transferReader{ReadCloser: res.Body, onPiece: onPiece}
	}
	body, err := readBody(res, req.onFirstLine)
	if err != nil {
		return response{}, c.unreachable(err)
	}
	if isPage(req, res.StatusCode, body) {
		if err = noNodeError(res.StatusCode); visit != nil {
			err = visit.fail(err)
		}
		return response{}, c.unreachable(err)
	}
	if clock := nodeTimeOf(res.Header); clock != nil {
		c.arrival.set(clock)
	}
	if visit.isToBeSentAgain(res.StatusCode, body) {
		res.Body.Close()
		return c.sendOnce(ctx, req, timeout)
	}
	if isLateRequest(res.StatusCode, body) && req.lateFor == nil && (visit == nil || visit.arriveBy == "") {
		res.Body.Close()
		req.lateFor = c.arrival.note(body)
		return c.sendOnce(ctx, req, timeout)
	}
	if res.StatusCode >= http.StatusMultipleChoices {
		return response{header: res.Header, body: body}, withRedirect(refusalOf(res.StatusCode, body), res.Header)
	}
	return response{header: res.Header, body: body}, nil
}

// unreachable takes an error of open, or of reading its response.
func (c *Client) unreachable(err error) *UnreachableError {
	if failed := asError[*addressError](err); failed != nil {
		return &UnreachableError{URL: failed.url.Redacted(), Err: failed.error}
	}
	return &UnreachableError{URL: c.url.Redacted(), Err: err}
}

func readBody(res *http.Response, onFirstLine func([]byte)) ([]byte, error) {
	if onFirstLine == nil || res.StatusCode != http.StatusOK {
		return io.ReadAll(res.Body)
	}
	reader := bufio.NewReader(res.Body)
	line, err := reader.ReadBytes('\n')
	if err == io.EOF {
		return line, nil
	} else if err != nil {
		return nil, err
	}
	onFirstLine(line)
	rest, err := io.ReadAll(reader)
	return append(line, rest...), err
}

func (c *Client) open(ctx context.Context, req request) (*http.Response, error) {
	if c.addresses == nil {
		return c.openAt(ctx, c.url, req)
	}
	return c.addresses.open(ctx, req, c.openAt)
}

func (c *Client) openAt(ctx context.Context, address *url.URL, req request) (*http.Response, error) {
	out, err := http.NewRequestWithContext(ctx, req.method, address.String()+req.path, bytes.NewReader(req.body))
	if err != nil {
		return nil, errors.Unwrap(err) // without the URL, which may have a password
	}
	c.authorize(out)
	out.Header.Set("User-Agent", "orrery-go/"+Version)
	if req.body != nil {
		out.Header.Set("Content-Type", "application/json")
	}
	if req.batchToken != "" {
		out.Header.Set("Batch-Token", req.batchToken)
		out.Header.Set("Retry-Age", "0") // shows the node that a repetition's would reach it
	}
	if req.idempotencyKey != "" {
		out.Header.Set("Idempotency-Key", req.idempotencyKey)
		out.GetBody = nil // or net/http would repeat it by itself, without Retry-Age
	}
	if age := retryAgeHeader(req.retryAges); age != "" {
		out.Header.Set("Retry-Age", age)
	}
	if req.slowRequest != "" {
		out.Header.Set("Slow-Request", req.slowRequest)
	}
	if arriveBy := cmp.Or(req.arriveBy, c.arrival.header(req)); arriveBy != "" {
		out.Header.Set("Arrive-By", arriveBy)
	}
	if req.lastEventID != "" {
		out.Header.Set("Last-Event-ID", req.lastEventID)
	}
	if req.minimal {
		out.Header.Set("Prefer", "return=minimal")
	}
	if req.onFirstLine != nil {
		out.Header.Set("Prefer", "early-verdicts")
	}
	return c.http.Do(out)
}

// pathOf addresses one job, flow or schedule. A slash in its id is sent as a comma, because proxies
// decode or refuse %2F.
func pathOf(collection, id string) (string, error) {
	if id == "" || id == "." || id == ".." {
		return "", fmt.Errorf("orrery: %q is not the id of a %s", id, collection)
	}
	return "/" + collection + "/" + strings.ReplaceAll(url.PathEscape(id), "%2F", ","), nil
}

// backoff is exponential, with full jitter.
func backoff(attempt int) time.Duration {
	return rand.N(min(backoffMax, backoffBase<<min(attempt-1, 10)))
}

func retryAfter(header http.Header) time.Duration {
	return ParseRetryAfter(header.Get("Retry-After"), 0)
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return ctx.Err()
	case <-ctx.Done():
		return ctx.Err()
	}
}
