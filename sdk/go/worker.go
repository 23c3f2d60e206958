package orrery

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"
)

const (
	defaultConcurrency = 10
	concurrencyMax     = 5000 // a heartbeat lists at most 10,000 attempts, running or ended
	defaultLease       = 15 * time.Second
	requestTimeout     = 10 * time.Second // in addition to a poll's wait
	lastReportsTimeout = 5 * time.Second  // for the ends that are left when Stop's time is up
	oldNodePause       = time.Second
)

// Worker asks Orrery for jobs and runs each in a goroutine.
//
// Three kinds of loops talk to the nodes, each with one request at a time: polls.go waits for jobs, reports.go
// sends what handlers report and asks for jobs for the slots that this frees, and heartbeats.go keeps
// the leases.
type Worker struct {
	connection  *connection
	handlers    map[string]Handler
	middleware  func(context.Context, func(context.Context) error) error
	listeners   listeners
	lease       time.Duration
	timeout     time.Duration // the default of its handlers
	idleTimeout time.Duration // likewise
	log         *slog.Logger

	hasToldOfDeadlines atomic.Bool // that OnFailed isn't called for them
	hasToldOfOldNode   atomic.Bool

	base          context.Context // the parent of handlers' contexts
	endLoops      context.CancelFunc
	loops         sync.WaitGroup
	heartbeatMs   atomic.Int64
	transfers     atomic.Int32 // large answers that are arriving
	failing       atomic.Bool  // the last request failed
	refused       atomic.Bool  // since the last success, a node has refused the key
	slotsFreed    signal
	reportsQueued signal
	repeatsDue    signal
	heartbeatDue  signal
	mayBeIdle     signal
	allEnded      signal
	stopOnce      sync.Once
	stopErr       error
	lossyTypes    sync.Map // see lossSearch.logged

	mu           sync.Mutex
	state        workerState
	paused       bool
	concurrency  int
	batchEndsMax int
	free         int // slots that neither an attempt nor a poll has
	running      int // attempts without an end
	telling      int // ends that are being logged, or whose listeners are running
	lastBegun    time.Time
	held         map[string]*attempt // by token, until the node has their end
	polls        pollLedger
	reports      []*report
	seq          int64
	warnings     map[string][]string // by handler: the replay warnings that were logged

	// strayQueues has the handlers and queues that were warned of. It is nil if the worker names its queues.
	strayQueues map[[2]string]bool
}

type workerState int

const (
	workerNew workerState = iota
	workerStarting
	workerRunning
	workerStopping
)

// signal wakes one goroutine, now or when it next waits.
type signal chan struct{}

func (s signal) notify() {
	select {
	case s <- struct{}{}:
	default:
	}
}

// NewWorker checks the options. The client's key needs the scope "work".
func NewWorker(client *Client, options WorkerOptions) (*Worker, error) {
	if options.Concurrency < 0 || options.Concurrency > concurrencyMax {
		return nil, fmt.Errorf("orrery: Concurrency must be from 1 to %d, but is %d", concurrencyMax, options.Concurrency)
	}
	if len(options.Handlers) == 0 {
		return nil, errors.New("orrery: a worker needs at least one handler")
	}
	options, err := options.checked()
	if err != nil {
		return nil, err
	}
	w := &Worker{
		handlers:      map[string]Handler{},
		middleware:    options.Middleware,
		listeners:     listeners{options.OnCompleted, options.OnRetry, options.OnFailed},
		lease:         cmp.Or(options.Lease, defaultLease),
		timeout:       options.Timeout,
		idleTimeout:   options.IdleTimeout,
		log:           cmp.Or(options.Logger, slog.Default()),
		slotsFreed:    make(signal, 1),
		reportsQueued: make(signal, 1),
		repeatsDue:    make(signal, 1),
		heartbeatDue:  make(signal, 1),
		mayBeIdle:     make(signal, 1),
		allEnded:      make(signal, 1),
		held:          map[string]*attempt{},
		warnings:      map[string][]string{},
	}
	w.resize(cmp.Or(options.Concurrency, defaultConcurrency))
	if len(options.Queues) == 0 {
		w.strayQueues = map[[2]string]bool{}
	}
	if w.middleware == nil {
		w.middleware = func(ctx context.Context, next func(context.Context) error) error { return next(ctx) }
	}
	for _, handler := range options.Handlers {
		if handler.name == "" {
			return nil, errors.New("orrery: a handler has no name; set Name in its JobType")
		}
		if _, taken := w.handlers[handler.name]; taken {
			return nil, fmt.Errorf("orrery: two handlers have the name %q", handler.name)
		}
		if handler.notStrict {
			return nil, notStrictError(fmt.Sprintf("the handler %q", handler.name))
		}
		if err := handler.checkCollect(); err != nil {
			return nil, err
		}
		w.handlers[handler.name] = handler
	}
	if w.connection, err = newConnection(client, options.URLs, w.declare(options)); err != nil {
		return nil, err
	}
	return w, nil
}

// processMark ends the ids of this process's workers, and so tells nodes that they die together.
var processMark = randomHex()

func randomHex() string {
	var bytes [8]byte
	rand.Read(bytes[:])
	return hex.EncodeToString(bytes[:])
}

func (w *Worker) declare(options WorkerOptions) object {
	var handlers []object
	for _, handler := range options.Handlers {
		handlers = append(handlers, handler.declaredWith(options.Timeout))
	}
	worker := object{
		"handlers":    handlers,
		"leaseMs":     millis(w.lease),
		"concurrency": w.concurrency,
		"name":        cmp.Or(options.Name, filepath.Base(os.Args[0])),
		"sdk":         options.sdk(),
		"pid":         os.Getpid(),
	}
	if host, err := os.Hostname(); err == nil {
		set(worker, "host", cut(host, 200))
	}
	if len(options.Queues) > 0 {
		worker["queues"] = options.Queues
	}
	return worker
}

// Start returns once a node has accepted the worker, which then runs until [Worker.Stop]. A wrong key
// or declaration is a [RefusedError]. While no node answers, Start keeps trying until ctx ends.
//
// Handlers get the values of ctx, but they don't end with it.
func (w *Worker) Start(ctx context.Context) error {
	if !w.advance(workerNew, workerStarting) {
		return errors.New("orrery: the worker was already started or stopped; make a new one")
	}
	if err := w.announce(ctx); err != nil {
		w.advance(workerStarting, workerNew)
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.state != workerStarting {
		return errStoppedWhileStarting
	}
	w.state = workerRunning
	w.base = context.WithoutCancel(ctx)
	ctx, w.endLoops = context.WithCancel(w.base)
	loops := []func(context.Context){w.pollLoop, w.heartbeatLoop, w.repeatLoop}
	for range reportLoops {
		loops = append(loops, w.reportLoop)
	}
	for _, loop := range loops {
		w.loops.Go(func() { loop(ctx) })
	}
	return nil
}

var errStoppedWhileStarting = errors.New("orrery: the worker was stopped before it had started")

// advance changes the state if it is from.
func (w *Worker) advance(from, to workerState) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.state != from {
		return false
	}
	w.state = to
	return true
}

func (w *Worker) announce(ctx context.Context) error {
	foreign := 0 // refusals in a row that aren't a node's, and so say nothing about the other addresses
	for failures := 1; w.advance(workerStarting, workerStarting); failures++ {
		_, err := w.exchange(ctx, workRequest{}, requestTimeout)
		if refusal, ok := errors.AsType[foreignError](err); ok && !isTransient(err) {
			if foreign++; foreign == len(w.connection.clients) {
				return refusal.error
			}
		} else if foreign = 0; err == nil || !isTransient(err) {
			return err
		}
		if failures < len(w.connection.clients) {
			continue // with the next address
		}
		w.noteFailure(ctx, err)
		if sleep(ctx, workBackoff(failures)) != nil {
			return errors.Join(ctx.Err(), err)
		}
	}
	return errStoppedWhileStarting
}

// Stop takes no more jobs and waits until the running ones have finished and are reported. If ctx
// ends first, it cancels their contexts with [ErrShutdown], and the jobs run again elsewhere without
// using up an attempt. That takes up to 10 s more. Listeners that are still running then get 5 s.
//
// Don't pass a context that has already ended, such as that of [os/signal.NotifyContext] after the signal:
// all running jobs would run again, even those whose handlers then finish. Stop logs a warning if so.
//
// The error says if no node could be told how some jobs ended. They run again after their lease.
func (w *Worker) Stop(ctx context.Context) error {
	w.stopOnce.Do(func() { w.stopErr = w.shutDown(ctx) })
	return w.stopErr
}

func (w *Worker) shutDown(ctx context.Context) error {
	w.mu.Lock()
	wasRunning := w.state == workerRunning
	w.state = workerStopping
	w.polls.giveUpWaiting()
	running := w.running
	w.mu.Unlock()
	if !wasRunning {
		return nil
	}
	if running > 0 && ctx.Err() != nil {
		w.log.Warn("orrery: the context of Stop has already ended, so the running jobs are interrupted and their work may be repeated; "+
			"to let them finish, give Stop a new context with a timeout", "jobs", running)
	}
	defer w.awaitListeners()
	w.heartbeatDue.notify()
	if !w.awaitIdle(ctx) {
		for _, a := range w.heldAttempts() {
			a.stop(ErrShutdown)
		}
		last, cancel := context.WithTimeout(w.base, shutdownGraceMax+lastReportsTimeout)
		defer cancel()
		w.awaitIdle(last)
	}
	w.endLoops()
	w.loops.Wait()
	w.sendLastHeartbeat()

	unreported := w.heldAttempts()
	if len(unreported) == 0 {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, a := range unreported {
		w.forget(a)
	}
	return fmt.Errorf("orrery: the end of %d attempts could not be reported; their jobs will run again", len(unreported))
}

// awaitIdle waits until no attempt is held and no poll can bring one. It returns false if ctx ends first.
func (w *Worker) awaitIdle(ctx context.Context) bool {
	return w.awaitUntil(ctx, func() bool { return len(w.held) == 0 && len(w.polls.open) == 0 })
}

// awaitUntil calls isIdle with w.mu held.
func (w *Worker) awaitUntil(ctx context.Context, isIdle func() bool) bool {
	for {
		w.mu.Lock()
		idle := isIdle()
		w.mu.Unlock()
		if idle {
			return true
		}
		select {
		case <-w.mayBeIdle:
		case <-ctx.Done():
			return false
		}
	}
}

func (w *Worker) heldAttempts() (attempts []*attempt) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, a := range w.held {
		attempts = append(attempts, a)
	}
	return attempts
}

// begin starts an attempt in a free slot, or gives it back. The caller holds w.mu.
func (w *Worker) begin(assigned *assignment) {
	if w.held[assigned.Token] != nil {
		return
	}
	ctx, stop := context.WithCancelCause(w.base)
	a := &attempt{assignment: assigned, worker: w, stop: stop, forgotten: make(chan struct{}), hasSlot: true}
	w.held[a.Token] = a
	w.free--
	w.running++
	w.lastBegun = time.Now()
	if a.Revision < revision {
		go w.refuseOldNode(a)
	} else if handler, known := w.handlers[a.Name]; known && w.takesJobs() && w.free >= 0 {
		w.warnOfQueue(a, handler)
		go a.run(ctx, handler)
	} else {
		go w.giveBack(a)
	}
}

// giveBack ends an attempt whose handler was never called.
func (w *Worker) giveBack(a *attempt) {
	w.queueEnd(a, reportBody{Kind: "interrupted", Begun: new(false)})
}

// refuseOldNode gives the attempt back, after a pause because it will come again.
func (w *Worker) refuseOldNode(a *attempt) {
	if !w.hasToldOfOldNode.Swap(true) {
		w.log.Error("orrery: the worker runs no jobs, because a node of the cluster is older than 0.10.0, " +
			"which this library can't work with. Upgrade the nodes first: see " + upgradesPage)
	}
	_ = sleep(w.base, oldNodePause)
	w.giveBack(a)
}

// releaseSlot makes an attempt's slot available. The caller holds w.mu.
func (w *Worker) releaseSlot(a *attempt) {
	if a.hasSlot {
		a.hasSlot = false
		w.free++
	}
}

// forget drops an attempt and its reports, and tells its handler to stop. A handler that is still
// running keeps its slot until it returns or its grace period ends. The caller holds w.mu.
func (w *Worker) forget(a *attempt) {
	if w.held[a.Token] != a {
		return
	}
	delete(w.held, a.Token)
	a.stop(ErrAttemptEnded)
	close(a.forgotten)
	if end := a.endReport; end != nil {
		w.tellEnd(a, &end.body, end.verdict)
	}
	if a.ended && a.hasSlot {
		w.releaseSlot(a)
		w.slotsFreed.notify()
	}
	w.mayBeIdle.notify()
}

// exchange sends one request to POST /work.
func (w *Worker) exchange(ctx context.Context, work workRequest, timeout time.Duration) (*workAnswer, error) {
	answer, err := w.connection.send(ctx, work, timeout)
	if err != nil {
		return nil, err
	}
	w.heartbeatMs.Store(answer.HeartbeatMs)
	if w.failing.Swap(false) {
		w.refused.Store(false)
		w.log.Info("orrery: the worker is connected again")
	}
	return answer, nil
}

// noteFailure logs the first of a series of failed requests, unless it was given up on purpose. It also logs the
// first refusal of the key in that series, which won't end by itself as an outage does.
func (w *Worker) noteFailure(ctx context.Context, err error) {
	if ctx.Err() != nil {
		return
	}
	status := statusOf(err)
	isFirstRefusal := (status == http.StatusUnauthorized || status == http.StatusForbidden) && !w.refused.Swap(true)
	if !w.failing.Swap(true) || isFirstRefusal {
		w.log.Warn("orrery: a request of the worker failed; it keeps trying", "error", err)
	}
}

func isTransient(err error) bool {
	status := statusOf(err)
	return asError[*UnreachableError](err) != nil || status >= http.StatusInternalServerError ||
		status == http.StatusRequestTimeout || status == http.StatusConflict || status == http.StatusTooManyRequests
}

// workBackoff is the wait after a number of failed requests in a row.
func workBackoff(failures int) time.Duration {
	return min(time.Second, 100*time.Millisecond<<min(failures-1, 4))
}
