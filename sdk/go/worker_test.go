package orrery

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// The conformance suite tests the library against real nodes. These tests cover what is particular to
// Go, and answers that a real node rarely gives.

type sentWork struct {
	Poll      *poll
	Heartbeat *heartbeat
	Reports   []reportBody
	Worker    json.RawMessage
	size      int
}

// fakeNode hands out attempts and records what a worker sends.
type fakeNode struct {
	t        *testing.T
	attempts chan *assignment
	reports  chan reportBody
	beats    chan heartbeat

	// Optional; set them before start.
	intercept func(sentWork) (status int) // 0 lets the request pass
	judge     func(reportBody) verdict
	stop      func(token string) (reason string)
}

func newFakeNode(t *testing.T) *fakeNode {
	t.Parallel()
	return &fakeNode{
		t:        t,
		attempts: make(chan *assignment, 1000), reports: make(chan reportBody, 1000), beats: make(chan heartbeat, 10000),
	}
}

func (n *fakeNode) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var work sentWork
	body, _ := io.ReadAll(r.Body)
	if json.Unmarshal(body, &work) != nil {
		return // the worker gave the request up
	}
	work.size = len(body)
	if n.intercept != nil {
		if status := n.intercept(work); status != 0 {
			w.WriteHeader(status)
			return
		}
	}
	start := time.Now()
	answer := workAnswer{HeartbeatMs: 10}
	for _, report := range work.Reports {
		v := verdict{Verdict: verdictOK, Begun: true}
		if n.judge != nil {
			v = n.judge(report)
		}
		answer.Verdicts = append(answer.Verdicts, v)
		n.reports <- report
	}
	if beat := work.Heartbeat; beat != nil {
		n.beats <- *beat
		for _, token := range beat.Held {
			if n.stop != nil {
				order := stopOrder{Token: token, Reason: n.stop(token)}
				if order.Reason == "deadline" {
					order.Reason, order.Deadline = "cancelled", true
				}
				answer.Stop = append(answer.Stop, order)
			}
		}
	}
	if work.Poll != nil {
		answer.Attempts = n.take(r.Context(), work.Poll)
		for _, a := range answer.Attempts {
			a.Revision = cmp.Or(a.Revision, revision)
		}
	}
	answer.WaitedMs = float64(time.Since(start).Milliseconds())
	_ = json.NewEncoder(w).Encode(answer)
}

func (n *fakeNode) take(ctx context.Context, p *poll) (taken []*assignment) {
	if p.WaitMs > 0 {
		select {
		case a := <-n.attempts:
			taken = append(taken, a)
		case <-ctx.Done():
			return nil
		}
	}
	for len(taken) < p.Free {
		select {
		case a := <-n.attempts:
			taken = append(taken, a)
		default:
			return taken
		}
	}
	return taken
}

func (n *fakeNode) worker(options WorkerOptions) *Worker {
	server := httptest.NewServer(n)
	n.t.Cleanup(server.Close)
	// A worker drops an answer that took half a lease, and this node hands out each attempt once.
	options.Lease = cmp.Or(options.Lease, time.Hour)
	options.Logger = cmp.Or(options.Logger, slog.New(slog.DiscardHandler))
	worker := must(NewWorker(must(NewClient(ClientOptions{URL: server.URL})), options))
	n.t.Cleanup(func() { _ = worker.Stop(n.t.Context()) })
	return worker
}

var testJob = JobType[any, any]{Name: "test", Grace: 20 * time.Millisecond}

func (n *fakeNode) start(options WorkerOptions) *Worker {
	worker := n.worker(options)
	if err := worker.Start(n.t.Context()); err != nil {
		n.t.Fatal(err)
	}
	return worker
}

// run starts a worker, and gives it one attempt.
func (n *fakeNode) run(a assignment, run func(context.Context) (any, error)) *Worker {
	a.Token, a.Name, a.Payload = "t", "test", "null"
	n.attempts <- &a
	handler := testJob.Handle(func(ctx context.Context, _ any) (any, error) { return run(ctx) })
	return n.start(WorkerOptions{Handlers: []Handler{handler}})
}

func (n *fakeNode) expect(kind string) reportBody {
	n.t.Helper()
	report := receive(n.t, n.reports)
	for report.Kind == "begun" && kind != "begun" { // whether a report finds a step running is left to chance
		report = receive(n.t, n.reports)
	}
	if report.Kind != kind {
		n.t.Fatalf("got the report %s, want %s", must(encode(report)), kind)
	}
	return report
}

func (n *fakeNode) expectAfterOthers(kind string) reportBody {
	n.t.Helper()
	for {
		switch report := receive(n.t, n.reports); report.Kind {
		case kind:
			return report
		case "completed", "failed":
			n.t.Fatalf("got the end %s, want %s", jsonOf(report), kind)
		}
	}
}

func receive[T any](t *testing.T, from <-chan T) T {
	t.Helper()
	select {
	case value := <-from:
		return value
	case <-time.After(time.Minute):
		t.Fatal("nothing arrived")
		panic("unreachable")
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func equal[T comparable](t *testing.T, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

func contains(t *testing.T, text, part string) {
	t.Helper()
	if !strings.Contains(text, part) {
		t.Errorf("%q doesn't contain %q", text, part)
	}
}

func jsonOf(value any) string { return string(must(encode(value))) }

func TestWorkerRunsEveryJobWithinItsConcurrency(t *testing.T) {
	node := newFakeNode(t)
	for i := range 300 {
		node.attempts <- &assignment{Token: fmt.Sprint(i), Name: "test", Payload: fmt.Sprintf("19706705982919822%03d", i)}
	}
	var running atomic.Int32
	full := make(chan struct{})
	fill := sync.OnceFunc(func() { close(full) })
	node.start(WorkerOptions{Concurrency: 7, Handlers: []Handler{testJob.Handle(func(_ context.Context, payload any) (any, error) {
		defer running.Add(-1)
		if count := running.Add(1); count > 7 {
			t.Error("more than 7 jobs ran at once")
		} else if count == 7 {
			fill()
		}
		<-full
		time.Sleep(time.Millisecond)
		return payload, nil
	})}})
	results := map[string]string{}
	for range 300 {
		end := node.expect("completed")
		results[end.Token] = end.Result
	}
	equal(t, len(results), 300)
	equal(t, results["42"], "19706705982919822042")
}

type brokenError struct{ text string }

func (e *brokenError) Error() string { return e.text }

func TestHowAHandlerFails(t *testing.T) {
	pathErr := fmt.Errorf("reading: %w", &fs.PathError{Op: "open", Path: "x", Err: fs.ErrNotExist})
	for title, c := range map[string]struct {
		run  func() (any, error)
		want []string
	}{
		"panic":       {func() (any, error) { panic("boom") }, []string{`"name":"Panic","message":"panic: boom"`, "worker_test.go"}},
		"Goexit":      {func() (any, error) { runtime.Goexit(); return nil, nil }, []string{"runtime.Goexit"}},
		"nil pointer": {func() (any, error) { return nil, (*brokenError)(nil) }, []string{`"message":"<nil>"`}},
		"nil wrapper": {func() (any, error) { return nil, (*fs.PathError)(nil) }, []string{`"name":"Panic"`}},
		"type's name": {func() (any, error) { return nil, pathErr }, []string{`"error":{"name":"PathError","message":"reading: open x`}},
		"joined":      {func() (any, error) { return nil, errors.Join(io.EOF, pathErr) }, []string{`"errors":[{"name":"Error","message":"EOF"}`}},
		"no JSON":     {func() (any, error) { return func() {}, nil }, []string{"the result can't be stored", `"retryable":false`}},
		"huge result": {func() (any, error) { return strings.Repeat("x", requestBytesMax), nil }, []string{"too large", `"retryable":false`}},
		"wrapped marks": {
			func() (any, error) {
				return nil, fmt.Errorf("a: %w", Permanent(Named("Busy", RetryAfter(io.EOF, time.Second))))
			},
			[]string{`"error":{"name":"Busy","message":"a: EOF"`, `"retryable":false,"retryAfterMs":1000`},
		},
	} {
		t.Run(title, func(t *testing.T) {
			node := newFakeNode(t)
			node.run(assignment{}, func(context.Context) (any, error) { return c.run() })
			end := jsonOf(node.expect("failed"))
			for _, part := range c.want {
				contains(t, end, part)
			}
		})
	}
}

type order struct {
	Cents int `json:"cents"`
}

func (o order) Validate() error {
	if o.Cents <= 0 {
		return errors.New("cents must be positive")
	}
	return nil
}

func TestInvalidPayloadFailsAtOnceAndNamesTheField(t *testing.T) {
	handler := JobType[*order, any]{Name: "order"}.Handle(func(context.Context, *order) (any, error) { return 1, nil })
	for payload, want := range map[string]string{`{"cents":"9"}`: "cents", `{"cents":0}`: "must be positive", `null`: "no payload"} {
		_, err := handler.run(t.Context(), payload)
		end := endOf(err)
		equal(t, end.Error.Name, "InvalidPayloadError")
		equal(t, *end.Retryable, false)
		contains(t, end.Error.Message, want)
	}
	equal(t, must(handler.run(t.Context(), `{"cents":9}`)), "1")
}

func TestContextEndsWithItsCause(t *testing.T) {
	for reason, want := range map[string]error{"cancelled": ErrCancelled, "timeout": ErrTimeout, "stale": ErrAttemptEnded} {
		t.Run(reason, func(t *testing.T) {
			node, causes := newFakeNode(t), make(chan error, 1)
			node.stop = func(string) string { return reason }
			worker := node.run(assignment{}, func(ctx context.Context) (any, error) {
				<-ctx.Done()
				causes <- context.Cause(ctx)
				return "ignored", nil
			})
			equal(t, receive(t, causes), want)
			if reason != "stale" {
				node.expect(reason)
			}
			equal(t, worker.Stop(t.Context()), nil)
			equal(t, len(node.reports), 0)
		})
	}
}

func TestHandlerThatIgnoresItsTimeoutEndsAfterTheGracePeriod(t *testing.T) {
	node, ended, late := newFakeNode(t), make(chan struct{}), make(chan error, 1)
	node.run(assignment{TimeoutMs: 10}, func(ctx context.Context) (any, error) {
		<-ended
		late <- Checkpoint(ctx, 1)
		return nil, nil
	})
	node.expect("timeout")
	close(ended)
	equal(t, receive(t, late), ErrAttemptEnded)
}

func TestStopWaitsForJobsAndThenInterruptsThem(t *testing.T) {
	node, started, finish := newFakeNode(t), make(chan struct{}, 2), make(chan struct{})
	node.attempts <- &assignment{Token: "short", Name: "test", Payload: "1"}
	node.attempts <- &assignment{Token: "long", Name: "test", Payload: "null"}
	worker := node.start(WorkerOptions{Handlers: []Handler{testJob.Handle(func(ctx context.Context, payload any) (any, error) {
		started <- struct{}{}
		if payload != nil {
			<-finish
			return nil, nil
		}
		<-ctx.Done()
		return nil, context.Cause(ctx)
	})}})
	receive(t, started)
	receive(t, started)
	ctx, timeIsUp := context.WithCancel(t.Context())
	stopped := make(chan error)
	go func() { stopped <- worker.Stop(ctx) }()
	for receive(t, node.beats).State != "stopping" {
		continue
	}
	close(finish)
	equal(t, node.expect("completed").Token, "short")
	timeIsUp()
	equal(t, node.expect("interrupted").Token, "long")
	equal(t, receive(t, stopped), nil)
	for receive(t, node.beats).State != "stopped" {
		continue
	}
}

func TestStopWarnsOfAContextThatHasAlreadyEnded(t *testing.T) {
	node, started, lines := newFakeNode(t), make(chan struct{}), make(logLines, 10)
	node.attempts <- &assignment{Token: "t", Name: "test", Payload: "null"}
	worker := node.start(WorkerOptions{
		Logger: slog.New(slog.NewTextHandler(lines, nil)),
		Handlers: []Handler{testJob.HandleNoResult(func(ctx context.Context, _ any) error {
			close(started)
			<-ctx.Done()
			return nil
		})},
	})
	receive(t, started)
	ended, end := context.WithCancel(t.Context())
	end()
	equal(t, worker.Stop(ended), nil)
	node.expect("interrupted")
	contains(t, receive(t, lines), `give Stop a new context with a timeout" jobs=1`)
}

func TestReportsAreRepeatedWithTheirNumberAndBeforeLaterOnes(t *testing.T) {
	node, logged := newFakeNode(t), make(chan struct{})
	var requests, verdicts atomic.Int32
	node.intercept = func(work sentWork) int {
		if len(work.Reports) > 0 && requests.Add(1) == 1 {
			return http.StatusBadGateway
		}
		return 0
	}
	node.judge = func(reportBody) verdict {
		if verdicts.Add(1) == 1 {
			return verdict{Verdict: verdictRetry}
		}
		return verdict{Verdict: verdictOK}
	}
	node.run(assignment{}, func(ctx context.Context) (any, error) {
		Logf(ctx, "line %d", 1)
		<-logged
		return nil, nil
	})
	first := node.expect("log")
	close(logged)
	equal(t, jsonOf(node.expect("log")), jsonOf(first))
	equal(t, node.expect("completed").Seq > first.Seq, true)
}

func TestSlowReportHoldsUpOnlyItsOwnAttempt(t *testing.T) {
	node, arrived, release := newFakeNode(t), make(chan struct{}), make(chan struct{})
	node.intercept = func(work sentWork) int {
		if len(work.Reports) > 0 && work.Reports[0].Kind == "log" {
			close(arrived)
			<-release
		}
		return 0
	}
	node.attempts <- &assignment{Token: "slow", Name: "test", Payload: "1"}
	node.attempts <- &assignment{Token: "other", Name: "test", Payload: "null"}
	mayEnd := make(chan struct{})
	worker := node.start(WorkerOptions{Handlers: []Handler{testJob.Handle(func(ctx context.Context, payload any) (any, error) {
		if payload != nil {
			Logf(ctx, "first")
			<-arrived
		} else {
			<-mayEnd
		}
		return nil, nil
	})}})
	receive(t, arrived)
	slowHasEnded := func() bool {
		worker.mu.Lock()
		defer worker.mu.Unlock()
		return worker.held["slow"].ended
	}
	for !slowHasEnded() {
		time.Sleep(time.Millisecond)
	}
	close(mayEnd)
	first := receive(t, node.reports)
	close(release)
	equal(t, first.Token, "other")
	node.expect("log")
	equal(t, node.expect("completed").Token, "slow")
}

func TestLostAnswerIsReportedWhileAnEarlierPollWaits(t *testing.T) {
	node, waiting, lost := newFakeNode(t), make(chan struct{}), make(chan int64, 1)
	var once sync.Once
	node.intercept = func(work sentWork) (status int) {
		if work.Poll != nil && work.Poll.Number == 2 {
			close(waiting)
		}
		if work.Poll != nil && len(work.Reports) > 0 {
			once.Do(func() { lost <- work.Poll.Number; status = http.StatusBadGateway })
		}
		return status
	}
	node.run(assignment{}, func(context.Context) (any, error) { <-waiting; return nil, nil })
	for number := receive(t, lost); receive(t, node.beats).FinishedPoll < number; {
		continue
	}
}

func TestAttemptsOfALateAnswerAreNotStarted(t *testing.T) {
	node := newFakeNode(t)
	node.intercept = func(work sentWork) int {
		if work.Poll != nil && work.Poll.Number == 1 {
			time.Sleep(60 * time.Millisecond) // not part of waitedMs
		}
		return 0
	}
	node.attempts <- &assignment{Token: "t", Name: "test", Payload: "null"}
	node.start(WorkerOptions{Lease: 100 * time.Millisecond, Handlers: []Handler{testJob.Handle(func(context.Context, any) (any, error) {
		t.Error("the attempt was started")
		return nil, nil
	})}})
	equal(t, jsonOf(receive(t, node.beats)), `{"held":[],"finishedPoll":1}`)
}

func TestBatchesShrinkToWhatAProxyAllows(t *testing.T) {
	node := newFakeNode(t)
	node.intercept = func(work sentWork) int {
		if work.size > 5000 {
			return http.StatusRequestEntityTooLarge
		}
		return 0
	}
	for i, size := range []int{3000, 3000, 9000, 3000, 3000} {
		node.attempts <- &assignment{Token: fmt.Sprint(i), Name: "test", Payload: jsonOf(strings.Repeat("x", size))}
	}
	node.start(WorkerOptions{Handlers: []Handler{testJob.Handle(func(_ context.Context, p any) (any, error) { return p, nil })}})
	var ends []string
	for range 5 {
		end := receive(t, node.reports)
		ends = append(ends, end.Token+" "+end.Kind)
	}
	slices.Sort(ends)
	equal(t, strings.Join(ends, ", "), "0 completed, 1 completed, 2 failed, 3 completed, 4 completed")
}

func TestStartWaitsForANodeButNotForAWrongKey(t *testing.T) {
	node := newFakeNode(t)
	var requests atomic.Int32
	node.intercept = func(sentWork) int { return []int{503, 409, 401}[requests.Add(1)-1] }
	err := node.worker(WorkerOptions{Handlers: []Handler{testJob.Handle(nil)}}).Start(t.Context())
	equal(t, statusOf(err), http.StatusUnauthorized)
}

func TestMiddlewareWrapsTheHandler(t *testing.T) {
	type spanKey struct{}
	node := newFakeNode(t)
	node.attempts <- &assignment{Token: "t", Name: "test", Payload: "null", Traceparent: "00-a-b-01"}
	node.start(WorkerOptions{
		Handlers: []Handler{testJob.Handle(func(ctx context.Context, _ any) (any, error) { return ctx.Value(spanKey{}), nil })},
		Middleware: func(ctx context.Context, next func(context.Context) error) error {
			return next(context.WithValue(ctx, spanKey{}, AttemptOf(ctx).Traceparent))
		},
	})
	equal(t, node.expect("completed").Result, `"00-a-b-01"`)
}

func TestAHeartbeatThatOvertakesTheVerdictOfAnEndTakesNoEventAway(t *testing.T) {
	node := newFakeNode(t)
	var isStored atomic.Bool
	orders, completed := make(chan bool, 10000), make(chan string, 1)
	node.stop = func(string) string {
		if !isStored.Load() {
			return ""
		}
		orders <- true
		return "stale"
	}
	node.judge = func(reportBody) verdict {
		isStored.Store(true)
		// A second heartbeat shows that the worker has read the answer to the first.
		receive(t, orders)
		receive(t, orders)
		return verdict{Verdict: verdictOK, State: "completed"}
	}
	node.attempts <- &assignment{Token: "t", Name: "test", Payload: "null"}
	node.start(WorkerOptions{
		Handlers:    []Handler{testJob.Handle(func(context.Context, any) (any, error) { return 7, nil })},
		OnCompleted: func(_ context.Context, result json.RawMessage) { completed <- string(result) },
	})
	equal(t, receive(t, completed), "7")
}

func TestStartFailsWhenALateNodeRefusesTheKey(t *testing.T) {
	node := newFakeNode(t)
	var requests atomic.Int32
	node.intercept = func(sentWork) int {
		if requests.Add(1) < 3 {
			return http.StatusServiceUnavailable
		}
		return http.StatusUnauthorized
	}
	handler := testJob.Handle(func(context.Context, any) (any, error) { return nil, nil })
	equal(t, statusOf(node.worker(WorkerOptions{Handlers: []Handler{handler}}).Start(t.Context())), http.StatusUnauthorized)
}

func TestARefusedKeyIsLoggedAlsoAfterAnOutage(t *testing.T) {
	node := newFakeNode(t)
	var status atomic.Int32
	node.intercept = func(sentWork) int { return int(status.Load()) }
	lines := make(logLines, 1000)
	handler := testJob.Handle(func(context.Context, any) (any, error) { return nil, nil })
	node.start(WorkerOptions{Handlers: []Handler{handler}, Logger: slog.New(slog.NewTextHandler(lines, nil))})
	for _, next := range []int32{http.StatusServiceUnavailable, http.StatusUnauthorized} {
		status.Store(next)
		for !strings.Contains(receive(t, lines), http.StatusText(int(next))) {
			continue
		}
	}
}

func TestAttemptOfAnOlderNodeIsGivenBackWithoutRunning(t *testing.T) {
	node, lines := newFakeNode(t), make(logLines, 10)
	node.attempts <- &assignment{Token: "t", Name: "test", Payload: "null", Revision: revision - 1}
	node.start(WorkerOptions{
		Logger: slog.New(slog.NewTextHandler(lines, nil)),
		Handlers: []Handler{testJob.Handle(func(context.Context, any) (any, error) {
			t.Error("the handler has run")
			return nil, nil
		})},
	})
	contains(t, receive(t, lines), "Upgrade the nodes first")
	equal(t, *node.expect("interrupted").Begun, false)
}
