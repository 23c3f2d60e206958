package orrery

import (
	"bytes"
	"encoding/json"
	"sync"
	"time"
)

const (
	// A shorter wait may be over before a line has crossed the network, so it is no sign of buffering.
	bufferedFor = 100 * time.Millisecond
	// A line that was held back this long outweighs those that get through, which may take another way.
	longBufferedFor = time.Second
	distrustFor     = time.Minute
)

// streaming knows whether the first line of an answer from one address gets through before the rest.
// A proxy may buffer it. A line that arrives sooner than the node's waitedMs has arrived before the
// node wrote the rest.
type streaming struct {
	mu              sync.Mutex
	proven          bool
	distrustedUntil time.Time
}

func (s *streaming) works() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.proven
}

// note takes the answer to a poll that could wait. firstLine counts from the request, and is 0 if
// there was none.
func (s *streaming) note(firstLine, waited time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case firstLine > 0 && firstLine+time.Millisecond < waited: // which is rounded
		s.proven = time.Now().After(s.distrustedUntil)
	case waited >= longBufferedFor:
		s.proven, s.distrustedUntil = false, time.Now().Add(distrustFor)
	case waited >= bufferedFor:
		s.proven = false
	}
}

// earlyVerdicts reads a first line of the form {"verdicts":[…],
func earlyVerdicts(line []byte) (verdicts []verdict, ok bool) {
	list, begins := bytes.CutPrefix(line, []byte(`{"verdicts":`))
	list, ends := bytes.CutSuffix(list, []byte(",\n"))
	ok = begins && ends && json.Unmarshal(list, &verdicts) == nil
	return verdicts, ok
}
