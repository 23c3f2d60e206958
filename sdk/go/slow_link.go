package orrery

import (
	"context"
	"slices"
	"sync"
	"time"
)

const (
	slowLinkTime = 100 * time.Millisecond
	slowInARow   = 2
	linkGainMin  = 3 // another address must be so many times as quick
	probeTimeout = 4 * time.Second
)

// slowLink moves a worker whose link to its node stays slow to an address that is far quicker. A
// heartbeat's time without the node's waitedMs is that of the link. All addresses are then compared with
// the same request at the same moment, so that whatever slows them all moves no worker.
type slowLink struct {
	connection *connection
	turn       int64
	times      []time.Duration
	probes     sync.WaitGroup
}

// note takes the answer to a heartbeat.
func (s *slowLink) note(ctx context.Context, answer *workAnswer) {
	if answer.turn != s.turn || answer.linkTime < slowLinkTime {
		s.turn, s.times = answer.turn, nil
	}
	if answer.linkTime < slowLinkTime {
		return
	}
	if s.times = append(s.times, answer.linkTime); len(s.times) == slowInARow {
		s.compare(ctx, s.turn, slices.Min(s.times))
		s.times = nil
	}
}

// compare returns at once.
func (s *slowLink) compare(ctx context.Context, turn int64, least time.Duration) {
	type result struct {
		turn int64
		took time.Duration
	}
	c, began := s.connection, time.Now()
	others := make(chan result, len(c.clients))
	for ahead := range int64(len(c.clients)) {
		s.probes.Go(func() {
			_, err := c.sendTo(ctx, turn+ahead, workRequest{}, probeTimeout)
			took := time.Since(began)
			switch own := min(least, took); {
			case ahead > 0 && err == nil:
				others <- result{turn + ahead, took}
			case ahead == 0 && own >= slowLinkTime && len(others) > 0:
				if first := <-others; first.took*linkGainMin < own {
					c.move(turn, first.turn)
				}
			}
		})
	}
}
