package orrery

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestNoRedirectTurnsAPostIntoAGet(t *testing.T) {
	for _, c := range []struct {
		name    string
		own     *http.Client
		status  int
		arrives string
	}{
		{"the default client", nil, http.StatusMovedPermanently, ""},
		{"an own client after a 301", &http.Client{}, http.StatusMovedPermanently, ""},
		{"an own client after a 303", &http.Client{}, http.StatusSeeOther, ""},
		{"an own client after a 308", &http.Client{}, http.StatusPermanentRedirect, "POST 7"},
	} {
		t.Run(c.name, func(t *testing.T) {
			arrived := ""
			proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path != "/moved" {
					http.Redirect(w, r, "/moved?token=secret", c.status)
					return
				}
				arrived = r.Method + " " + string(must(io.ReadAll(r.Body)))
			}))
			defer proxy.Close()
			client := must(NewClient(ClientOptions{URL: proxy.URL, HTTPClient: c.own}))
			err := client.Do(t.Context(), http.MethodPost, "/jobs", 7, nil)
			equal(t, strings.TrimSpace(arrived), c.arrives)
			if c.arrives == "" {
				equal(t, statusOf(err), c.status)
				equal(t, strings.Contains(err.Error(), "redirects to /moved: "), true)
			}
		})
	}
}
