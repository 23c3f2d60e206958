package orrery

import (
	"context"
	"encoding/json"
	"io"
	"slices"
	"time"
)

// smallAnswerMax is the size in bytes beyond which an answer may take long to arrive.
const smallAnswerMax = 64 << 10

// transferReader calls onPiece for each piece of a large answer, and for the spaces that a node sends
// while it prepares one.
type transferReader struct {
	io.ReadCloser
	bytes   int
	onPiece func(isLarge bool)
}

func (r *transferReader) Read(into []byte) (int, error) {
	count, err := r.ReadCloser.Read(into)
	if r.bytes += count; r.bytes > smallAnswerMax || count > 0 && into[count-1] == ' ' {
		r.onPiece(r.bytes > smallAnswerMax)
	}
	return count, err
}

// withTimeLimit ends the context after the timeout. With onTransfer it returns onPiece, which calls
// that for a large answer, and begins the time anew.
func withTimeLimit(ctx context.Context, timeout time.Duration, onTransfer func()) (_ context.Context, onPiece func(bool), cancel func()) {
	if onTransfer == nil {
		ctx, cancel = context.WithTimeout(ctx, timeout)
		return ctx, nil, cancel
	}
	ctx, end := context.WithCancelCause(ctx)
	timer := time.AfterFunc(timeout, func() { end(context.DeadlineExceeded) })
	onPiece = func(isLarge bool) {
		timer.Reset(timeout)
		if isLarge {
			onTransfer()
		}
	}
	return ctx, onPiece, func() { timer.Stop(); end(nil) }
}

// exchangePatiently sends a request that may have a poll. While a large answer arrives, heartbeats
// keep its leases. If that takes long, it asks whether they have lasted, which renews them.
func (w *Worker) exchangePatiently(ctx context.Context, work workRequest) (*workAnswer, error) {
	isLarge, sentAt := false, time.Now()
	work.onTransfer = func() {
		if !isLarge {
			isLarge = true
			w.transfers.Add(1)
		}
	}
	answer, err := w.exchange(ctx, work, w.connection.limits.of(work))
	if !isLarge {
		return answer, err
	}
	defer w.transfers.Add(-1)
	if err == nil && len(answer.Attempts) > 0 && w.isTooLate(answer, sentAt) {
		if askedAt := time.Now(); w.stillHolds(ctx, answer.Attempts) {
			answer.renewedAt = askedAt
		}
	}
	return answer, err
}

func (w *Worker) stillHolds(ctx context.Context, attempts []*assignment) bool {
	var checks []json.RawMessage
	for _, assigned := range attempts {
		check, err := encode(object{"token": assigned.Token, "kind": "check"})
		if err != nil {
			return false
		}
		checks = append(checks, check)
	}
	answer, err := w.exchange(ctx, workRequest{Reports: checks}, requestTimeout)
	return err == nil && !slices.ContainsFunc(answer.Verdicts, func(v verdict) bool { return v.Verdict != verdictOK })
}
