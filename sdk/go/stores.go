package orrery

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"sync"
)

// compareStores asks each of several addresses once for its Node-Store, and warns if two differ. It
// returns when all have answered or failed.
func compareStores(ctx context.Context, client *http.Client, urls []*url.URL, log *slog.Logger) {
	if len(urls) < 2 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, responseTimeout)
	defer cancel()
	var (
		mu         sync.Mutex
		asking     sync.WaitGroup
		first      *url.URL
		firstStore string
		hasWarned  bool
	)
	for _, address := range urls {
		asking.Add(1)
		go func() {
			defer asking.Done()
			res, _, err := askReady(ctx, client, address)
			if err != nil {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			if store := res.Header.Get("Node-Store"); firstStore == "" {
				first, firstStore = address, store
			} else if store != "" && store != firstStore && !hasWarned {
				hasWarned = true
				log.Warn("orrery: one address has another store than another, and so other jobs. "+
					"Give only the addresses of one cluster", "url", address.Redacted(), "other", first.Redacted())
			}
		}()
	}
	asking.Wait()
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

func (c *connection) compareStores(ctx context.Context, log *slog.Logger) {
	var urls []*url.URL
	for _, client := range c.clients {
		urls = append(urls, client.url)
	}
	compareStores(ctx, c.clients[0].http, urls, log)
}
