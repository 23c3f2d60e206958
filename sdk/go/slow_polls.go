package orrery

import "fmt"

// slowPollsMax is the number of slow polls in a row after which all ways are taken to be slow.
const slowPollsMax = 32

// slowPolls tells the nodes of each poll that was long on its way. Behind a balancer of requests, only they
// can avoid a slow link; behind one of connections, a new connection may. The connection's mutex guards it.
type slowPolls struct {
	header string // the next poll's Slow-Poll
	inARow int
}

// note tells whether new connections are worth a try. They get two polls, because the first includes
// their handshake.
func (s *slowPolls) note(answer *workAnswer) bool {
	if answer.Instance == "" || answer.linkTime < slowLinkTime {
		s.inARow = 0
		return false
	}
	s.inARow++
	s.header = fmt.Sprintf("%s %d", answer.Instance, answer.linkTime.Milliseconds())
	return s.inARow%2 == 0 && s.inARow <= slowPollsMax
}
