package orrery

import (
	"fmt"
	"slices"
	"sync"
	"time"
)

const (
	emitPause      = 100 * time.Millisecond // between two reports, unless the second is full or awaited
	emitEntriesMax = 1000
	emitCharsFull  = 64 << 10
)

// streamWriter sends the entries of all steps of an attempt in one order, with one report under way at a time.
// The attempt's mutex guards it.
type streamWriter struct {
	attempt *attempt
	changed sync.Cond // entries were taken or stored, or the stream is broken
	hurry   signal    // the pause may be over early

	waiting   [][]streamEntry // a list for each report; all but the last are full
	lastChars int             // of the last list
	added     int             // the number of the last entry
	stored    int             // that of the last durable one
	awaited   int             // the highest one that a step waits for
	sentAt    time.Time
	isSending bool  // send is running
	broken    error // why no further entry can be stored
}

// openStream is called with a.mu.
func (a *attempt) openStream() *streamWriter {
	if a.stream == nil {
		a.stream = &streamWriter{attempt: a, changed: sync.Cond{L: &a.mu}, hurry: make(signal, 1)}
	}
	return a.stream
}

// add returns the entry's number.
func (s *streamWriter) add(entry streamEntry) int {
	if len(s.waiting) == 0 || s.isLastFull() {
		s.waiting, s.lastChars = append(s.waiting, nil), 0
	}
	last := &s.waiting[len(s.waiting)-1]
	*last = append(*last, entry)
	s.lastChars += chars(entry.Name) + chars(entry.Value)
	s.added++
	if !s.isSending {
		s.isSending = true
		go s.send()
	} else if s.hasFullReport() {
		s.hurry.notify()
	}
	return s.added
}

func (s *streamWriter) isLastFull() bool {
	return len(s.waiting[len(s.waiting)-1]) == emitEntriesMax || s.lastChars >= emitCharsFull
}

func (s *streamWriter) hasFullReport() bool {
	return len(s.waiting) > 1 || len(s.waiting) == 1 && s.isLastFull()
}

// awaitRoom releases the mutex while a full report is waiting.
func (s *streamWriter) awaitRoom() error {
	for s.hasFullReport() {
		s.changed.Wait()
	}
	return s.broken
}

// awaitStored releases the mutex until the entry with this number is durable.
func (s *streamWriter) awaitStored(number int) error {
	s.awaited = max(s.awaited, number)
	s.hurry.notify()
	for s.stored < number {
		if s.broken != nil {
			return s.broken
		}
		s.changed.Wait()
	}
	return nil
}

// send runs while entries are waiting. Once the attempt has ended, its next report is stale, which drops them.
func (s *streamWriter) send() {
	a := s.attempt
	a.mu.Lock()
	defer a.mu.Unlock()
	for len(s.waiting) > 0 {
		s.pause()
		entries := s.waiting[0]
		s.waiting, s.sentAt = slices.Delete(s.waiting, 0, 1), time.Now()
		s.changed.Broadcast()
		report := a.worker.queueAwaited(a, reportBody{Kind: "emit", First: s.stored + 1, Entries: entries})
		a.mu.Unlock()
		v := a.await(report)
		a.mu.Lock()
		switch v.Verdict {
		case verdictOK:
			s.stored += len(entries)
		case verdictRefused:
			s.waiting, s.broken = nil, streamRefused(v)
			_ = a.doom(s.broken)
		default:
			s.waiting, s.broken = nil, ErrAttemptEnded
		}
		s.changed.Broadcast()
	}
	s.isSending = false
}

// pause releases the mutex until the next report is due.
func (s *streamWriter) pause() {
	for due := s.sentAt.Add(emitPause); time.Now().Before(due) && !s.hasFullReport() && s.awaited <= s.stored; {
		s.attempt.mu.Unlock()
		select {
		case <-s.hurry:
		case <-time.After(time.Until(due)):
		}
		s.attempt.mu.Lock()
	}
}

func streamRefused(v verdict) error {
	err := Named("StepRefusedError", fmt.Errorf("the stream was refused: %s", v.Message))
	if v.Retryable {
		return err
	}
	return Permanent(err)
}
