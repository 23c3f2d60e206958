package orrery

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"sync"
	"time"
)

// The pause between two rounds of questions doubles from the first value to the second.
const (
	storePauseMin = time.Second
	storePauseMax = time.Minute
)

// storeComparison asks each of several addresses for its Node-Store until it has answered once, and
// warns if two differ.
type storeComparison struct {
	http *http.Client

	mu         sync.Mutex
	toAsk      []*url.URL
	due        time.Time
	pause      time.Duration
	first      *url.URL
	firstStore string
	hasWarned  bool
}

// askIfDue asks in the background.
func (s *storeComparison) askIfDue(ctx context.Context, log *slog.Logger) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.toAsk) == 0 || time.Now().Before(s.due) {
		return
	}
	s.pause = min(max(2*s.pause, storePauseMin), storePauseMax)
	s.due = time.Now().Add(s.pause)
	for _, address := range s.toAsk {
		go s.ask(ctx, address, log)
	}
	s.toAsk = nil
}

func (s *storeComparison) ask(ctx context.Context, address *url.URL, log *slog.Logger) {
	ctx, cancel := context.WithTimeout(ctx, responseTimeout)
	defer cancel()
	res, _, err := askReady(ctx, s.http, address)
	s.mu.Lock()
	defer s.mu.Unlock()
	// A proxy answers with a server's error for a node that is down.
	if err != nil || res.Header.Get("Node-Store") == "" && res.StatusCode >= http.StatusInternalServerError {
		s.toAsk = append(s.toAsk, address)
		return
	}
	if store := res.Header.Get("Node-Store"); s.firstStore == "" {
		s.first, s.firstStore = address, store
	} else if store != "" && store != s.firstStore && !s.hasWarned {
		s.hasWarned = true
		log.Warn("orrery: one address has another store than another, and so other jobs. "+
			"Give only the addresses of one cluster", "url", address.Redacted(), "other", s.first.Redacted())
	}
}

// askReady returns a node's answer to GET /readyz, and its body. It needs no key, and counts towards no
// rate limit.
func askReady(ctx context.Context, client *http.Client, address *url.URL) (*http.Response, []byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address.String()+"/readyz", nil)
	if err != nil {
		return nil, nil, err
	}
	res, err := client.Do(req)
	if err != nil {
		return nil, nil, err
	}
	defer res.Body.Close()
	body, _ := io.ReadAll(io.LimitReader(res.Body, smallAnswerMax))
	return res, body, nil
}
