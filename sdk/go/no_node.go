package orrery

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
)

// noNodeError is the cause of a failure at an address that answers, but isn't a node. A proxy may have
// put that answer in place of a node's, so the outcome is unknown.
func noNodeError(status int) error {
	return fmt.Errorf("the server at that address is not an Orrery node: it answered with %d", status)
}

// isPage tells whether a success isn't a node's, as a maintenance page.
func isPage(status int, body []byte) bool {
	isSuccess := status < http.StatusMultipleChoices && status != http.StatusNoContent
	return isSuccess && !bytes.HasPrefix(body, []byte("{")) && !json.Valid(body)
}

// isForeignRefusal tells whether a refusal that wouldn't be repeated isn't a node's. It may be that of a
// proxy in front of one.
func isForeignRefusal(status int, body []byte) bool {
	return status >= http.StatusMultipleChoices && status < http.StatusInternalServerError &&
		status != http.StatusTooManyRequests && !bytes.Contains(body, []byte(`"urn:orrery:problem:`))
}
