package orrery

// This file keeps a redirect from turning a change into a GET, whose answer would look like success.

import (
	"net/http"
	"strings"
)

// redirectsMax is the limit of net/http, which a CheckRedirect replaces.
const redirectsMax = 10

// keepingMethods returns a copy of client that follows no redirect which changes the method.
func keepingMethods(client *http.Client) *http.Client {
	own := *client
	own.CheckRedirect = func(next *http.Request, via []*http.Request) error {
		if next.Method != via[0].Method || len(via) >= redirectsMax {
			return http.ErrUseLastResponse
		}
		if client.CheckRedirect != nil {
			return client.CheckRedirect(next, via)
		}
		return nil
	}
	return &own
}

// withRedirect names the new address in the refusal of a redirect, without the query, which may have a token.
func withRedirect(refusal *RefusedError, header http.Header) *RefusedError {
	if target, _, _ := strings.Cut(header.Get("Location"), "?"); target != "" && refusal.Status < http.StatusBadRequest {
		refusal.Detail = "the server redirects to " + target + ": use the address at which Orrery itself answers"
	}
	return refusal
}
