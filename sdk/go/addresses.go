package orrery

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"
)

const (
	// A node is checked while a request has been open for so long, with at least as long between checks.
	checkAfter = time.Second
	// A node that doesn't answer a check within this time is silent. Workers wait as long.
	silentAfter = 4 * time.Second
	// A link counts as slow for so long after a write has come too late.
	slowLinkFor = time.Minute
	// A node's clock is read again after so long, because clocks drift, and ours stands still in a suspension.
	readingAgeMax = time.Minute
)

var (
	errNodeSilent   = errors.New("the node is silent, so it was left")
	errNodeNotReady = errors.New("the node isn't ready, so it was left")
	// It says itself that it isn't ready, and isn't just finishing its requests before it stops.
	errNodeUnwell = errors.New("the node isn't ready and hasn't answered, so it was left")
	// It answers without a sign of a node.
	errNodeDoubtful = errors.New("the address shows no node, so it was left")

	// A comma that no scheme follows may be part of a path or a password.
	nextAddress = regexp.MustCompile(`(?i),\s*https?://`)
	commaInHost = regexp.MustCompile(`^\w+://[^/@]*,[^@]*$`)
)

// addresses chooses which of a client's several nodes gets its requests. It begins with the first.
//
// A request that takes long may be at a dead node, or just be slow. So the client doesn't judge the
// request, but asks the node's /readyz beside it, and compares: it leaves a node that is silent or not
// ready only for one that is ready. What all nodes share, such as a full store or a slow link of the
// client, then moves nothing.
//
// A write is given up only after its Arrive-By, so that it does nothing if the network delivers it
// after its repetition. A write that came too late for that shows a slow link, and the next ones get
// twice the time that it took.
//
// An address whose check shows no node is used only while no other's does: it may be a proxy that
// doesn't pass the route on.
type addresses struct {
	http    *http.Client
	targets []*target

	stores *storeComparison

	mu      sync.Mutex // also for the fields of the targets
	current *target

	slowAllowed time.Duration // how long writes may take to arrive, until slowUntil
	slowUntil   time.Time

	known        target // a copy of the latest node in use that has told its store
	storeChanged time.Time
}

type target struct {
	at       int
	url      *url.URL
	open     map[*nodeVisit]struct{}
	checking chan struct{} // closed when the check that is under way has ended
	checked  time.Time
	asked    time.Time // when it last answered a check, or one ended; zero if a failure has led to it since
	clock    *nodeTime // nil if it hasn't told
	store    string    // its Node-Store, which all nodes of one store share
}

// nodeVisit is a request under way, and then the body of its response.
type nodeVisit struct {
	io.ReadCloser
	addresses *addresses
	target    *target
	isStream  bool // it only reads, and can go on at another node
	isEndless bool // its response has begun, and may rightly take any time
	ctx       context.Context
	giveUp    context.CancelCauseFunc
	timer     *time.Timer
	began     time.Time
	arriveBy  string        // the header, or ""
	deadline  time.Time     // the same by our clock
	allowed   time.Duration // the time until then
}

// addressError says which of several addresses has failed.
type addressError struct {
	error
	url *url.URL
}

func (e *addressError) Unwrap() error { return e.error }

// parseURLs reads the addresses of a client. There is at least one.
func parseURLs(list string) ([]*url.URL, error) {
	texts := splitAddresses(list)
	urls := make([]*url.URL, len(texts))
	for i, text := range texts {
		if commaInHost.MatchString(text) || len(texts) > 1 && strings.HasSuffix(text, ",") {
			return nil, errors.New("orrery: the URL has a comma that no http:// or https:// follows")
		}
		var err error
		if urls[i], err = parseURL(text); err != nil {
			return nil, err
		}
	}
	return urls, nil
}

func splitAddresses(text string) (parts []string) {
	for at := nextAddress.FindStringIndex(text); at != nil; at = nextAddress.FindStringIndex(text) {
		parts = append(parts, strings.TrimSpace(text[:at[0]]))
		text = strings.TrimSpace(text[at[0]+1:])
	}
	return append(parts, text)
}

func newAddresses(urls []*url.URL, client *http.Client) *addresses {
	a := &addresses{http: client}
	for at, address := range urls {
		a.targets = append(a.targets, &target{at: at, url: address, open: map[*nodeVisit]struct{}{}})
	}
	a.current = a.targets[0]
	a.stores = &storeComparison{http: client, toAsk: urls}
	return a
}

// choose waits for a node's first check, so that no request is lost at a node that was silent before.
// It also waits for a new reading of its clock.
func (a *addresses) choose(ctx context.Context) {
	a.mu.Lock()
	wasAsked := ageOf(a.current.asked) <= readingAgeMax
	a.mu.Unlock()
	a.stores.askIfDue(context.Background(), slog.Default())
	if !wasAsked {
		a.check(ctx)
	}
}

// open sends a request to the node in use, and watches it until its body is closed.
func (a *addresses) open(ctx context.Context, req request, send func(context.Context, *url.URL, request) (*http.Response, error)) (*http.Response, error) {
	a.choose(ctx)
	v := a.begin(ctx, req)
	req.arriveBy = v.arriveBy
	res, err := send(v.ctx, v.target.url, req)
	if err == nil {
		err = v.rejectForeign(req, res)
	}
	if err != nil {
		err = v.fail(err)
		v.giveUp(nil)
		return nil, err
	}
	if res.StatusCode >= http.StatusInternalServerError {
		v.checkIfDue()
	}
	v.ReadCloser, res.Body = res.Body, v
	v.isEndless = req.isStream && req.method == http.MethodGet
	return res, nil
}

// rejectForeign returns an error for a page in place of a stream, and for a refusal that isn't a node's
// if the check of its address leaves that.
func (v *nodeVisit) rejectForeign(req request, res *http.Response) error {
	a, status := v.addresses, res.StatusCode
	isForeign := req.isStream && status == http.StatusOK && !isEventStream(res)
	if isForeignRefusal(status, nil) {
		begun := bufio.NewReader(res.Body)
		start, _ := begun.Peek(begun.Size())
		res.Body = struct {
			io.Reader
			io.Closer
		}{begun, res.Body}
		if isForeignRefusal(status, start) {
			if a.isInUse(v.target) {
				a.check(v.ctx)
			}
			isForeign = !a.isInUse(v.target)
		}
	}
	if !isForeign {
		return nil
	}
	res.Body.Close()
	return noNodeError(status)
}

func (a *addresses) isInUse(t *target) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.current == t
}

// isToBeSentAgain takes the answer to a request. It returns true for a write that only its deadline
// has stopped, if a repetition has more time. With one address, v is nil.
func (v *nodeVisit) isToBeSentAgain(status int, body []byte) bool {
	if v == nil || v.arriveBy == "" {
		return false
	}
	isLate := isLateRequest(status, body)
	needed := min(2*time.Since(v.deadline.Add(-v.allowed)), responseTimeout)
	// A proxy answers 502 if the node's refusal comes while it is still passing the body on.
	if !isLate && status != http.StatusBadGateway || needed <= v.allowed {
		return false
	}
	a := v.addresses
	a.mu.Lock()
	defer a.mu.Unlock()
	a.slowAllowed, a.slowUntil = max(needed, a.allowed()), time.Now().Add(slowLinkFor)
	return isLate
}

// allowed needs a.mu.
func (a *addresses) allowed() time.Duration {
	if time.Now().Before(a.slowUntil) {
		return a.slowAllowed
	}
	return silentAfter
}

// hasChangedStoreSince tells whether the next request would go to another store than those at that
// time did. With one address, a is nil.
func (a *addresses) hasChangedStoreSince(ctx context.Context, since time.Time) bool {
	if a == nil {
		return false
	}
	a.choose(ctx)
	return a.noteStore().After(since)
}

// noteStore warns if the node in use has another store than the one before. It returns when that was last so.
func (a *addresses) noteStore() time.Time {
	a.mu.Lock()
	before, now := a.known, *a.current
	for _, other := range a.targets {
		if before.store == "" && other.store != now.store {
			before = *other
		}
	}
	isOther := before.store != "" && now.store != "" && before.store != now.store
	if now.store != "" {
		a.known = now
	}
	if isOther {
		a.storeChanged = time.Now()
	}
	changed := a.storeChanged
	a.mu.Unlock()
	if isOther {
		slog.Warn("orrery: the client goes on at a node that has another store than the one before, and so other jobs. "+
			"Give the client only the addresses of one cluster", "url", now.url.Redacted(), "before", before.url.Redacted())
	}
	return changed
}

func (a *addresses) begin(ctx context.Context, req request) *nodeVisit {
	a.mu.Lock()
	defer a.mu.Unlock()
	v := &nodeVisit{addresses: a, target: a.current, isStream: req.isStream, began: time.Now()}
	if clock := v.target.clock; clock != nil && req.method != http.MethodGet && !req.isStream {
		v.allowed = a.allowed()
		v.deadline = time.Now().Add(v.allowed)
		v.arriveBy = strconv.FormatInt(clock.msAt(v.deadline), 10)
	}
	v.ctx, v.giveUp = context.WithCancelCause(ctx)
	v.target.open[v] = struct{}{}
	v.timer = time.AfterFunc(checkAfter, func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		if _, isOpen := v.target.open[v]; isOpen && v.ctx.Err() == nil {
			a.beginCheckIfDue(v.target)
			v.timer.Reset(checkAfter)
		}
	})
	return v
}

// check leaves the node in use if it isn't ready and another is. With one address, a is nil.
func (a *addresses) check(ctx context.Context) {
	if a == nil {
		return
	}
	a.mu.Lock()
	ended := a.beginCheck(a.current)
	a.mu.Unlock()
	select {
	case <-ended:
	case <-ctx.Done():
	}
}

// beginCheckIfDue needs a.mu.
func (a *addresses) beginCheckIfDue(t *target) {
	if time.Since(t.checked) >= checkAfter {
		a.beginCheck(t)
	}
}

// beginCheck needs a.mu.
func (a *addresses) beginCheck(t *target) <-chan struct{} {
	if t.checking == nil {
		t.checking = make(chan struct{})
		go func() {
			ready, why := a.compare(t)
			a.mu.Lock()
			if ready != nil {
				a.leave(t, ready, why)
			}
			defer close(t.checking)
			t.checking, t.checked, t.asked = nil, time.Now(), time.Now()
			a.mu.Unlock()
			a.noteStore()
		}()
	}
	return t.checking
}

// compare returns the node for which t is to be left, and why; or nil.
func (a *addresses) compare(t *target) (*target, error) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	own := make(chan error, 1)
	go func() { own <- a.ask(ctx, t) }()
	why := errNodeSilent
	select {
	case why = <-own:
	case <-time.After(silentAfter):
	}
	if why == nil {
		return nil, nil
	}
	ready, isNode := a.firstReady(ctx, t)
	select {
	case why = <-own: // A late answer counts too: this process may have been stopped meanwhile.
	default:
	}
	if why == nil || why == errNodeDoubtful && !isNode {
		return nil, nil
	}
	return ready, why
}

// firstReady asks the other nodes. If none is ready, it returns a doubtful address or nil, and false.
func (a *addresses) firstReady(ctx context.Context, except *target) (doubtful *target, isNode bool) {
	ctx, cancel := context.WithTimeout(ctx, silentAfter)
	defer cancel()
	type answer struct {
		from *target
		err  error
	}
	answers := make(chan answer, len(a.targets))
	for _, other := range a.targets {
		if other != except {
			go func() { answers <- answer{other, a.ask(ctx, other)} }()
		}
	}
	for range len(a.targets) - 1 {
		if one := <-answers; one.err == nil {
			return one.from, true
		} else if one.err == errNodeDoubtful && doubtful == nil {
			doubtful = one.from
		}
	}
	return doubtful, false
}

// ask returns nil if the node is ready.
func (a *addresses) ask(ctx context.Context, t *target) error {
	for range 2 { // The first try may meet an idle connection that was closed.
		res, body, err := askReady(ctx, a.http, t.url)
		if err != nil {
			continue
		}
		clock, store := nodeTimeOf(res.Header), res.Header.Get("Node-Store")
		hasAPI, isUp := res.Header.Get("Node-Api") != "none", res.StatusCode < http.StatusInternalServerError
		isDoubtful := isUp && clock == nil && store == "" && !bytes.Contains(body, []byte(`"ready":`))
		a.mu.Lock()
		t.clock, t.store = clock, store
		if hasAPI && !isDoubtful { // otherwise calls wait for the end of its check
			t.asked = time.Now()
		}
		a.mu.Unlock()
		switch {
		case hasAPI && isDoubtful:
			return errNodeDoubtful
		case hasAPI && isUp:
			return nil
		case bytes.Contains(body, []byte(`"reasons"`)) && !bytes.Contains(body, []byte(`"draining"`)):
			return errNodeUnwell
		default:
			return errNodeNotReady
		}
	}
	return errNodeSilent
}

// leave needs a.mu. A node that still answers keeps the requests that aren't streams, unless it is
// unwell and they hang.
func (a *addresses) leave(t, ready *target, why error) {
	if a.current == t {
		a.current = ready
	}
	for v := range t.open {
		hangs := time.Since(v.began) >= max(v.allowed, silentAfter)
		if v.isStream || why == errNodeSilent || why == errNodeUnwell && hangs {
			delete(t.open, v)
			time.AfterFunc(time.Until(v.deadline), func() { v.giveUp(why) })
		}
	}
}

func (v *nodeVisit) Read(into []byte) (int, error) {
	count, err := v.ReadCloser.Read(into)
	if err != nil && err != io.EOF {
		err = v.fail(err)
	}
	return count, err
}

func (v *nodeVisit) Close() error {
	defer v.giveUp(nil)
	v.addresses.mu.Lock()
	v.end()
	v.addresses.mu.Unlock()
	return v.ReadCloser.Close()
}

// end needs the lock of the addresses. It returns false if the request was given up, or has ended before.
func (v *nodeVisit) end() bool {
	_, wasOpen := v.target.open[v]
	delete(v.target.open, v)
	v.timer.Stop()
	return wasOpen
}

// isNodeFault judges a request that has failed, before or within its response. A caller's own short
// deadline says nothing about the node, and neither does the time at which it stops reading a stream.
func (v *nodeVisit) isNodeFault() bool {
	isOverdue := !v.isEndless && time.Since(v.began) > responseTimeout-silentAfter
	return v.ctx.Err() == nil || isOverdue || errors.Is(context.Cause(v.ctx), errStreamSilent)
}

func (v *nodeVisit) fail(err error) error {
	a := v.addresses
	a.mu.Lock()
	defer a.mu.Unlock()
	if v.end() && a.current == v.target {
		if v.isNodeFault() {
			a.current = a.targets[(v.target.at+1)%len(a.targets)]
			a.current.asked = time.Time{}
		} else {
			// Callers with short deadlines would otherwise never find out that the node is silent.
			a.beginCheckIfDue(v.target)
		}
	}
	return &addressError{err, v.target.url}
}

func (v *nodeVisit) checkIfDue() {
	v.addresses.mu.Lock()
	defer v.addresses.mu.Unlock()
	v.addresses.beginCheckIfDue(v.target)
}
