package orrery

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"
)

const (
	reportLoops      = 2  // so that the worker, the node and its store don't have to take turns
	batchEndsMin     = 16 // fewer ends aren't worth dividing between the loops
	batchReportsMax  = 1000
	batchBytesMax    = 900 << 10 // nginx allows 1 MiB by default
	requestBytesMax  = 7 << 20   // a node's limit
	batchLinger      = time.Millisecond
	reportRetryDelay = 250 * time.Millisecond

	logLineBytesMax   = 16 << 10 // the node keeps 4,096 characters
	logReportLinesMax = 1000
	logReportBytesMax = 100 << 10
	logBytesQueuedMax = 8 << 20 // of one attempt; further lines are dropped and counted
)

// report is something to tell the node about an attempt. The worker's mutex guards it.
type report struct {
	attempt  *attempt
	body     reportBody
	text     []byte // the body as it was first sent; from then on it doesn't change
	isEnd    bool
	logBytes int
	changes  int           // of a list of begun steps: the outbox's, when it was made
	decided  chan struct{} // closed when verdict is set; nil if nobody waits for it
	verdict  verdict
}

// outbox is the state of an attempt's reports.
type outbox struct {
	ended        bool      // its end is queued, and nothing may follow
	endReport    *report   // the last one that was queued
	endReplaced  bool      // its own end was refused
	sending      bool      // a request has some of its reports, and later ones must not overtake them
	retryAt      time.Time // if set, its reports wait until then, and go with repeatLoop
	lastLog      *report
	lastProgress *report
	lastStatus   *report
	unstored     []*tryRun // see step_starts.go
	changes      int       // how often a try has begun or failed
	changesKnown int       // how many of these the node has confirmed
	logBytes     int
	linesDropped int
	warnings     []string // the replay warnings among its log lines
}

// queue adds a report. It returns nil if the attempt is over. The caller holds w.mu.
func (w *Worker) queue(a *attempt, body reportBody) *report {
	if a.ended || w.held[a.Token] != a {
		return nil
	}
	body.Token = a.Token
	if body.run != nil {
		a.noteTryReported(body.run)
	}
	r := &report{attempt: a, body: body}
	w.reports = append(w.reports, r)
	w.reportsQueued.notify()
	return r
}

// queueAwaited adds a report whose verdict the handler waits for.
func (w *Worker) queueAwaited(a *attempt, body reportBody) *report {
	w.mu.Lock()
	defer w.mu.Unlock()
	decided := make(chan struct{})
	r := w.queue(a, body)
	if r == nil {
		r = &report{verdict: verdict{Verdict: verdictStale}}
		close(decided)
	}
	r.decided = decided
	return r
}

// queueEnd ends an attempt. Only its first end counts.
func (w *Worker) queueEnd(a *attempt, body reportBody) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if a.ended {
		return
	}
	w.noteDroppedLines(a)
	if r := w.queue(a, body); r != nil {
		r.isEnd, a.endReport = true, r
	} else {
		w.tellEnd(a, new(body), verdict{})
		w.releaseSlot(a)
		w.slotsFreed.notify()
	}
	a.ended = true
	if w.running--; w.running == 0 {
		w.allEnded.notify()
	}
}

// queueLatest adds a report of which only the latest counts. It takes the place of *last, unless that was sent.
func (w *Worker) queueLatest(a *attempt, last **report, body reportBody) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if r := *last; r != nil && r.text == nil && !a.ended {
		body.Token = a.Token
		r.body = body
	} else {
		*last = w.queue(a, body)
	}
}

func (w *Worker) queueLogLine(a *attempt, line string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if a.logBytes > logBytesQueuedMax {
		a.linesDropped++
		return
	}
	w.noteDroppedLines(a)
	w.appendLogLine(a, cut(line, logLineBytesMax))
}

func (w *Worker) noteDroppedLines(a *attempt) {
	if a.linesDropped > 0 {
		w.appendLogLine(a, fmt.Sprintf("%d log lines were dropped, because they could not be sent fast enough", a.linesDropped))
		a.linesDropped = 0
	}
}

func (w *Worker) appendLogLine(a *attempt, line string) {
	r := a.lastLog
	if r == nil || r.text != nil || a.ended || len(r.body.Lines) == logReportLinesMax || r.logBytes > logReportBytesMax {
		if r = w.queue(a, reportBody{Kind: "log"}); r == nil {
			return
		}
		a.lastLog = r
	}
	size := len(line) + 16 // with the string's header, so that empty lines count too
	r.body.Lines = append(r.body.Lines, line)
	r.logBytes += size
	a.logBytes += size
}

// reportLoop sends one batch at a time. What handlers report meanwhile makes up the next.
func (w *Worker) reportLoop(ctx context.Context) { w.sendBatches(ctx, w.reportsQueued, false) }

// repeatLoop sends the reports of attempts that got the verdict retry. A node may take long over them, so
// they share no request with other reports or a poll.
func (w *Worker) repeatLoop(ctx context.Context) { w.sendBatches(ctx, w.repeatsDue, true) }

func (w *Worker) sendBatches(ctx context.Context, due signal, repeats bool) {
	lengthMax, failures := batchReportsMax, 0
	for ctx.Err() == nil {
		if !repeats {
			w.linger()
		}
		batch, p := w.takeBatch(lengthMax, repeats)
		if len(batch) == 0 {
			select {
			case <-due:
			case <-ctx.Done():
			}
			continue
		}
		switch err := w.sendBatch(ctx, batch, p); {
		case err == nil:
			lengthMax, failures = min(2*lengthMax, batchReportsMax), 0
		case statusOf(err) == http.StatusRequestEntityTooLarge:
			lengthMax = max(1, len(batch)/2)
		default:
			w.noteFailure(ctx, err)
			failures++
			_ = sleep(ctx, workBackoff(failures))
		}
	}
}

// linger gives attempts that have just begun a moment to end, so that short jobs are reported in
// full batches.
func (w *Worker) linger() {
	w.mu.Lock()
	running, left := w.running, time.Until(w.lastBegun.Add(batchLinger))
	select {
	case <-w.allEnded: // from earlier attempts
	default:
	}
	w.mu.Unlock()
	if running > 0 && left > 0 {
		select {
		case <-w.allEnded:
		case <-time.After(left):
		}
	}
}

// takeBatch returns the next reports to send, and a poll for the slots that their ends free.
func (w *Worker) takeBatch(lengthMax int, repeats bool) (batch []*report, p *poll) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now, size, full, ends := time.Now(), len(w.connection.declaration.Load().text), false, 0
	queued, hasList := w.reports, map[*attempt]bool{}
	w.reports = nil
	for _, r := range queued {
		a := r.attempt
		if w.held[a.Token] != a {
			continue
		}
		if full || a.sending || a.retryAt.IsZero() == repeats || a.retryAt.After(now) {
			w.reports = append(w.reports, r)
			continue
		}
		var begun *report
		if lengthMax > 1 && !hasList[a] { // with 1, the request must show whether r alone is too large
			begun = w.begunReport(a)
		}
		if err := w.seal(r); err != nil {
			w.decide(r, verdict{Verdict: verdictRefused, Message: err.Error()})
			continue
		}
		length := len(batch) + 1
		if size += len(r.text) + 1; begun != nil {
			length, size = length+1, size+len(begun.text)+1
		}
		if full = length > lengthMax || ends == w.batchEndsMax || len(batch) > 0 && size > batchBytesMax; full {
			w.reports = append(w.reports, r)
			continue
		}
		if begun != nil {
			batch, hasList[a] = append(batch, begun), true
		}
		batch = append(batch, r)
		if r.isEnd && a.hasSlot {
			w.releaseSlot(a)
			ends++
		}
	}
	for _, r := range batch {
		r.attempt.sending = true
	}
	if full {
		w.reportsQueued.notify() // for the other loop
	}
	if ends > 0 && repeats {
		w.slotsFreed.notify()
	} else if ends > 0 {
		var wait time.Duration
		if !w.polls.waiting && w.connection.streams() {
			wait = sharedWait
		}
		p = w.openPoll(wait)
		if w.free > 0 {
			w.slotsFreed.notify()
		}
	}
	return batch, p
}

// seal numbers and encodes a report before it is first sent.
func (w *Worker) seal(r *report) (err error) {
	if r.text == nil {
		w.seq++
		r.body.Seq = w.seq
		r.text, err = encode(&r.body)
	}
	// A node may close the connection instead of answering a request that is far too large.
	if len(r.text) > requestBytesMax {
		return errors.New(tooLarge(r))
	}
	return err
}

func tooLarge(r *report) string {
	return fmt.Sprintf("the %q report is too large to send (%d bytes): see limits.valueKiB, and the limit of any proxy", r.body.Kind, len(r.text))
}

// sendBatch returns when the reports have their verdicts. Their poll may go on waiting.
func (w *Worker) sendBatch(ctx context.Context, batch []*report, p *poll) error {
	settled := make(chan error, 1)
	if p.mayWait() {
		w.loops.Go(func() { w.exchangeBatch(ctx, batch, p, settled) })
	} else {
		w.exchangeBatch(ctx, batch, p, settled)
	}
	return <-settled
}

func (w *Worker) exchangeBatch(ctx context.Context, batch []*report, p *poll, settled chan<- error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	isSettled := false
	work := workRequest{Poll: p, Reports: textsOf(batch), onVerdicts: func(verdicts []verdict) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.settle(batch, &workAnswer{Verdicts: verdicts}, nil)
		isSettled, w.polls.stopWait = true, cancel
		if !w.takesJobs() || w.free < 0 || w.polls.lost > p.Number { // It couldn't be given up until now.
			cancel()
		}
		settled <- nil
	}}
	sentAt := time.Now()
	answer, err := w.exchangePatiently(ctx, work)
	if isSettled && err != nil {
		w.noteFailure(ctx, err)
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	if !isSettled {
		w.settle(batch, answer, err)
		settled <- err
	}
	if p != nil {
		w.endPoll(p, answer, err, sentAt)
	}
}

func textsOf(reports []*report) (texts []json.RawMessage) {
	for _, r := range reports {
		texts = append(texts, r.text)
	}
	return texts
}

// settle ends a batch with its answer or its error. The caller holds w.mu.
func (w *Worker) settle(batch []*report, answer *workAnswer, err error) {
	for _, r := range batch {
		r.attempt.sending = false
	}
	switch {
	case err == nil:
		w.applyVerdicts(batch, answer.Verdicts)
	case statusOf(err) == http.StatusRequestEntityTooLarge && len(batch) == 1:
		w.endRepeats(batch[0].attempt)
		w.decide(batch[0], verdict{Verdict: verdictRefused, Message: tooLarge(batch[0])})
	default:
		w.sendAgain(batch)
	}
}

// sendAgain puts reports before all others. A list of begun steps is made anew instead, with the times of then.
func (w *Worker) sendAgain(reports []*report) {
	isList := func(r *report) bool { return r.body.Kind == "begun" }
	w.reports = append(slices.DeleteFunc(reports, isList), w.reports...)
}

func (w *Worker) applyVerdicts(batch []*report, verdicts []verdict) {
	for _, r := range batch {
		w.endRepeats(r.attempt)
	}
	var again []*report
	retryAt := time.Now().Add(reportRetryDelay)
	for i, r := range batch {
		if verdicts[i].Verdict != verdictRetry {
			w.decide(r, verdicts[i])
		} else if r.body.Kind != "begun" { // That list goes with the attempt's next report.
			r.attempt.retryAt = retryAt
			again = append(again, r)
		}
	}
	if len(again) > 0 {
		w.sendAgain(again)
		time.AfterFunc(reportRetryDelay, w.repeatsDue.notify)
	}
}

// endRepeats lets an attempt's reports go with those of the others again.
func (w *Worker) endRepeats(a *attempt) {
	if !a.retryAt.IsZero() {
		a.retryAt = time.Time{}
		w.reportsQueued.notify()
	}
}

// decide acts on a report's final verdict. The caller holds w.mu.
func (w *Worker) decide(r *report, v verdict) {
	a := r.attempt
	a.logBytes -= r.logBytes
	r.verdict = v
	a.changesKnown = max(a.changesKnown, r.changes)
	if r.decided != nil {
		close(r.decided)
	}
	switch {
	case v.Verdict == verdictRefused && r.isEnd && !a.endReplaced:
		a.endReplaced, a.ended = true, false
		if failed := w.queue(a, endOf(Permanent(errors.New(v.Message)))); failed != nil {
			failed.isEnd, a.endReport = true, failed
		}
		a.ended = true
	case v.Verdict == verdictRefused && r.decided == nil:
		w.log.Warn("orrery: a report was refused", "job", a.JobID, "kind", r.body.Kind, "reason", v.Message)
		if r.isEnd {
			w.forget(a)
		}
	case v.Verdict == verdictStale || r.isEnd:
		if a.endReport != nil {
			a.endReport.verdict = v // A report that was sent again with the end tells of that, too.
		}
		w.forget(a)
	}
}
