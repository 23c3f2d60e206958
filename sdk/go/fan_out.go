package orrery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
)

const (
	fanOutItemsMax       = 1_000_000
	fanOutCharsMax       = 256 << 20
	fanOutConcurrency    = 100
	fanOutConcurrencyMax = 1000
	itemsPerPage         = 256
	outcomesPerPage      = 250
)

// CallEachOptions are the options of [JobType.CallEach].
type CallEachOptions struct {
	Name        string        // identifies the wait in replays; default: the JobType's name
	Key         any           // tells it from other uses of the name; see [StepOptions].Key
	Concurrency int           // how many children are unfinished at a time, up to 1,000; default: 100
	Job         SubmitOptions // those of each child, without ID, Key and Unique

	// MaxFailures is how many children may fail for good or be cancelled, up to 1,000,000. When that many have,
	// the items that haven't started are skipped. Default: every item runs.
	MaxFailures int
}

// Items turns a slice into the items of [JobType.CallEach].
func Items[P any](items []P) iter.Seq2[P, error] {
	return func(yield func(P, error) bool) {
		for _, item := range items {
			if !yield(item, nil) {
				return
			}
		}
	}
}

// CallEach, in a handler, runs a child job for each item, and suspends the job like [Sleep] until all
// have ended. Children that fail are counted, and are no error. The items are read once and stored; an
// error among them fails the attempt. options may be nil.
func (t JobType[P, R]) CallEach(ctx context.Context, items iter.Seq2[P, error], options *CallEachOptions) (*FanOut[R], error) {
	return t.StartCallEach(ctx, items, options).Get(ctx)
}

// StartCallEach starts a [JobType.CallEach] without waiting for it.
func (t JobType[P, R]) StartCallEach(ctx context.Context, items iter.Seq2[P, error], options *CallEachOptions) *Future[*FanOut[R]] {
	o := cmp.Or(options, &CallEachOptions{})
	var none P
	a, _ := attemptIn(ctx, "CallEach") // startWait says if there is none
	request, invalid := requestText(t.Request(none, &o.Job))
	if o.Concurrency < 0 || o.Concurrency > fanOutConcurrencyMax {
		invalid = fmt.Errorf("the concurrency must be from 1 to %d", fanOutConcurrencyMax)
	}
	if o.MaxFailures < 0 || o.MaxFailures > fanOutItemsMax {
		invalid = fmt.Errorf("MaxFailures must be from 1 to %d, or 0 for no limit", fanOutItemsMax)
	}
	s := startWait(ctx, "CallEach", newWait{
		Kind: "each", Name: cmp.Or(o.Name, t.Name), Check: checkOf(t.Name),
		Request: request, Concurrency: cmp.Or(o.Concurrency, fanOutConcurrency), MaxFailures: o.MaxFailures,
	}, o.Key, invalid)
	if s.err == nil {
		s.err = a.obeyHalt(ctx, theHandler, prepareFanOut(a, s.wait, items))
	}
	return &Future[*FanOut[R]]{started: s, valueOf: func(outcome *waitOutcome) (*FanOut[R], error) {
		if outcome.Error != nil {
			return nil, childError(outcome.Error, "")
		}
		ended, err := readStored[fanOutResult]("the fan-out's result", outcome.Result)
		a.warnOfKeptLimit(cmp.Or(o.Name, t.Name), ended, o.MaxFailures)
		return &FanOut[R]{
			Total: ended.Total, Completed: ended.Total - ended.Failed, Failed: ended.Failed, Skipped: ended.Skipped,
			revoked: ended.Revoked, batch: ended.Batch, use: s.wait.use,
		}, err
	}}
}

// warnOfKeptLimit does so if a fan-out began with another MaxFailures than the code's, and its failures have reached either.
func (a *attempt) warnOfKeptLimit(name string, ended fanOutResult, wanted int) {
	isReached := func(limit int) bool { return limit > 0 && ended.Failed >= limit }
	if kept := ended.MaxFailures; kept != wanted && (isReached(kept) || isReached(wanted)) {
		a.warn(fmt.Sprintf("the fan-out %q has kept the MaxFailures with which it began (%d), although the code now has another (%d); "+
			"0 is no limit. Only fan-outs that begin with the new code get its value", name, kept, wanted))
	}
}

// prepareFanOut stores the items of a fan-out if it is new, and then makes it pending.
func prepareFanOut[P any](a *attempt, w *wait, items iter.Seq2[P, error]) error {
	a.mu.Lock()
	terms := w.unsent
	var err error
	if terms != nil {
		if !a.wasCalledBefore(w) { // otherwise stored steps may follow it
			err = a.passGuard(func() *mismatch { return a.obstacleTo(w.use) })
		}
		if err == nil {
			err = a.stopIfTrial()
		}
	}
	a.mu.Unlock()
	if terms == nil || err != nil {
		return err
	}
	err = sendItems(a, terms, items)
	a.mu.Lock()
	defer a.mu.Unlock()
	if err != nil {
		// Going on without the fan-out would take a way that no replay repeats.
		return a.doom(err)
	}
	terms.Payload = orNull(terms.Payload)
	a.waits.open(w)
	return nil
}

// wasEmpty tells whether a fan-out that isn't stored ran before: 0.3.0 stored none without items. The caller holds a.mu.
func (a *attempt) wasEmpty(u use) bool {
	wasEmpty := a.Waits != nil && a.isBefore(a.Waits.EmptyBelow)
	if wasEmpty {
		a.warn(the(u) + " counts as having no items, because the job passed this place under a version that stored " +
			"no empty fan-outs. If it is new in the code, put it behind orrery.Patched")
	}
	return wasEmpty
}

// noItems is the outcome of such a fan-out.
func noItems() *waitOutcome { return &waitOutcome{Position: -1} }

func sendItems[P any](a *attempt, terms *newWait, items iter.Seq2[P, error]) error {
	var payloads []string
	total, page, pageChars, allChars := 0, 0, 0, 0
	terms.Total = &total
	send := func() error {
		if err := context.Cause(a.ctx); err != nil || len(payloads) == 0 {
			return err
		}
		_, err := a.askForWait(reportBody{
			Kind: "items", Name: terms.Name, Turn: terms.Turn, Request: terms.Request, Page: new(page), Payloads: payloads,
		})
		page, pageChars, payloads = page+1, 0, nil
		a.mu.Lock()
		defer a.mu.Unlock()
		a.stir(theHandler)
		return err
	}
	for item, err := range items {
		if err != nil {
			return err
		}
		payload, err := childPayload(fmt.Sprintf("item %d", total), item)
		size := chars(payload)
		total, pageChars, allChars = total+1, pageChars+size, allChars+size
		if total > fanOutItemsMax || allChars > fanOutCharsMax {
			err = fmt.Errorf("it takes %d items at most, with %d characters in all", fanOutItemsMax, fanOutCharsMax)
		}
		if err != nil {
			return a.refuseWait(fmt.Errorf("CallEach: %w", err), false)
		}
		terms.Payload, payloads = cmp.Or(terms.Payload, payload), append(payloads, payload)
		if len(payloads) == itemsPerPage || pageChars >= payloadCharsMax {
			if err := send(); err != nil {
				return err
			}
		}
	}
	return send()
}

// FanOut is a [JobType.CallEach] whose children have all ended.
type FanOut[R any] struct {
	Total     int
	Completed int
	Failed    int // or cancelled, or skipped
	Skipped   int `json:",omitempty"` // those of the failed items that haven't run, because of MaxFailures
	revoked   int // those of the skipped items that have a child
	batch     string
	use       use
}

// Child is how the child job for one item ended. A skipped item is cancelled, with an error named "ItemSkipped".
type Child[R any] struct {
	Index  int // of its item
	JobID  string
	State  State
	Result R
	Err    error // a [ChildError], or why its result doesn't fit R
}

// Skipped tells whether the item hasn't run because of MaxFailures. If it had no child yet, its JobID is empty.
func (c Child[R]) Skipped() bool {
	child := childErrorIn(c.Err)
	return c.State == StateCancelled && child != nil && child.Name == "ItemSkipped"
}

// Children reads the outcomes in the order of their items, page by page. It ends after the first error,
// which is one of reading, not of a child. It may be used inside a step.
func (f *FanOut[R]) Children(ctx context.Context) iter.Seq2[Child[R], error] {
	return func(yield func(Child[R], error) bool) {
		for page := 0; page*outcomesPerPage < f.created(); page++ {
			outcomes, err := f.readPage(ctx, page)
			if err != nil {
				yield(Child[R]{}, err)
				return
			}
			for _, outcome := range outcomes {
				child := Child[R]{Index: outcome.Index, JobID: outcome.JobID, State: outcome.State}
				if outcome.State == StateCompleted {
					child.Result, child.Err = readOutcome[R](ctx, f.use, "the child's result", outcome.Result)
				} else {
					child.Err = childError(cmp.Or(outcome.Error, &ErrorReport{Name: "JobCancelled", Message: "it was cancelled"}), outcome.JobID)
				}
				if !yield(child, nil) {
					return
				}
			}
		}
		for index := f.created(); index < f.Total; index++ {
			message := fmt.Sprintf("item %d was skipped, because its fan-out had reached MaxFailures", index)
			err := childError(&ErrorReport{Name: "ItemSkipped", Message: message}, "")
			if !yield(Child[R]{Index: index, State: StateCancelled, Err: err}, nil) {
				return
			}
		}
	}
}

// created counts the items that have a child. They come before the others.
func (f *FanOut[R]) created() int { return f.Total - f.Skipped + f.revoked }

func (f *FanOut[R]) readPage(ctx context.Context, page int) (found []itemOutcome, err error) {
	a, err := attemptIn(ctx, "Children")
	if err != nil {
		return nil, err
	}
	for len(found) < min(outcomesPerPage, f.created()-page*outcomesPerPage) {
		if err := context.Cause(ctx); err != nil {
			return nil, err
		}
		v, err := a.askForWait(reportBody{Kind: "outcomes", Batch: f.batch, Page: &page, After: new(len(found))})
		if err != nil {
			return nil, err
		}
		if len(v.Outcomes) == 0 {
			return nil, errors.New("orrery: the fan-out's outcomes could not be read")
		}
		found = append(found, v.Outcomes...)
		a.mu.Lock()
		a.stir(theHandler) // the guard waits for a replay that is getting on
		a.mu.Unlock()
	}
	slices.SortFunc(found, func(one, other itemOutcome) int { return one.Index - other.Index })
	return found, nil
}
