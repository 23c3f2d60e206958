package orrery

import (
	"fmt"
	"time"
)

// slowRequestsMax is the number of slow requests in a row after which all ways are taken to be slow.
const slowRequestsMax = 32

// slowRequests tells the nodes of each request that was long on its way. Behind a balancer of requests, only they
// can avoid a slow link; behind one of connections, a new connection may. The connection's mutex guards it.
type slowRequests struct {
	header        string // the next request's Slow-Request
	inARow        int
	slowInstance  string        // only its quick answer ends the row: another connection may lead to a quick node
	instance      string        // of the latest answer
	latest, other time.Duration // the latest times to that node, and to another
}

// note tells whether new connections are worth a try. They get two requests, because the first includes
// their handshake.
func (s *slowRequests) note(answer *workAnswer) bool {
	if answer.Instance != s.instance {
		s.other = s.latest
	}
	s.instance, s.latest = answer.Instance, answer.linkTime
	if answer.linkTime < max(slowLinkTime, linkGainMin*s.other) {
		if answer.Instance == s.slowInstance {
			s.inARow = 0
		}
		return false
	}
	s.inARow++
	s.slowInstance = answer.Instance
	s.header = fmt.Sprintf("%s %d", answer.Instance, answer.linkTime.Milliseconds())
	return s.inARow%2 == 0 && s.inARow <= slowRequestsMax
}
