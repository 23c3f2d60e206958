package orrery

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
)

// noNodeError is the cause of a failure at an address that answers, but isn't a node. A proxy may have
// put that answer in place of a node's, so the outcome is unknown.
func noNodeError(status int) error {
	return fmt.Errorf("the server at that address is not an Orrery node: it answered with %d", status)
}

// answerMembers is by the first word of a route, in the singular: each of its answers has one of these members.
var answerMembers = map[string]string{
	"job":        "id jobs outcomes states matched lines steps entries running",
	"flow":       "id flows parents",
	"schedule":   "id schedules next occurrences jobId",
	"queue":      "paused pauses all",
	"failure":    "id failures",
	"alert":      "id name alerts rules channels raised jobId",
	"key":        "keys scopes",
	"handler":    "handlers pauses",
	"worker":     "workers pauses",
	"tenant":     "limitsFrom pauses",
	"pause":      "pauses",
	"calendar":   "calendars dates",
	"webhook":    "id webhooks delivered",
	"history":    "points",
	"backlog":    "queues",
	"file":       "columns dates",
	"cluster":    "id shards",
	"limit":      "valueBytesMax",
	"replay":     "attempts verdict",
	"connection": "connections",
	"unreadable": "",
	"me":         "scopes",
	"sign":       "next",
	"graphql":    "data errors",
	"dashboard":  "traceUrl",
	"openapi":    "openapi",
}

// isPage tells whether a success isn't a node's, as a maintenance page in HTML or JSON.
func isPage(req request, status int, body []byte) bool {
	isEmpty := status == http.StatusNoContent
	if req.isUnread || status >= http.StatusMultipleChoices || isEmpty && req.method == http.MethodDelete {
		return false
	}
	word := strings.TrimPrefix(req.path, "/")
	if end := strings.IndexAny(word, "/?.-"); end >= 0 {
		word = word[:end]
	}
	if members, ok := answerMembers[strings.TrimSuffix(word, "s")]; ok {
		return !hasMember(body, strings.Fields(members))
	}
	return !isEmpty && !bytes.HasPrefix(body, []byte("{")) && !json.Valid(body)
}

// hasMember tells whether body is an object with one of the names. It reads no further than to that.
func hasMember(body []byte, names []string) bool {
	decoder := json.NewDecoder(bytes.NewReader(body))
	if opening, _ := decoder.Token(); opening != json.Delim('{') {
		return false
	}
	for {
		token, _ := decoder.Token()
		name, isName := token.(string)
		if slices.Contains(names, name) {
			return true
		}
		if !isName || decoder.Decode(new(json.RawMessage)) != nil {
			return false
		}
	}
}

// isForeignRefusal tells whether a refusal that wouldn't be repeated isn't a node's. It may be that of a
// proxy in front of one.
func isForeignRefusal(status int, body []byte) bool {
	return status >= http.StatusMultipleChoices && status < http.StatusInternalServerError &&
		status != http.StatusTooManyRequests && !bytes.Contains(body, []byte(`"urn:orrery:problem:`))
}
