package orrery

import (
	"bufio"
	"bytes"
	"net/http"
	"strings"
)

// serverEvent is a server-sent event of a node, whose data is one line of JSON.
type serverEvent struct {
	id, name string
	data     []byte
}

func isEventStream(res *http.Response) bool {
	return strings.HasPrefix(res.Header.Get("Content-Type"), "text/event-stream")
}

// readServerEvent returns the next event. Of one that was cut off, it returns only the error.
func readServerEvent(lines *bufio.Reader) (event serverEvent, _ error) {
	for {
		line, err := lines.ReadBytes('\n')
		if err != nil {
			return serverEvent{}, err
		}
		line = bytes.TrimRight(line, "\r\n")
		if len(line) == 0 && event.data != nil {
			return event, nil
		}
		field, value, _ := bytes.Cut(line, []byte(":"))
		switch value = bytes.TrimPrefix(value, []byte(" ")); string(field) {
		case "id":
			event.id = string(value)
		case "event":
			event.name = string(value)
		case "data":
			event.data = value
		}
	}
}
