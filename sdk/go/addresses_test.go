package orrery

import (
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestClientReadsItsAddresses(t *testing.T) {
	for list, want := range map[string]string{
		"http://a/x,y":          "[http://a/x,y] <nil>",
		"http://u:p,q@a":        "[http://u:p,q@a] <nil>",
		"http://a , https://b/": "[http://a https://b] <nil>",
		"a,http://b":            "[] orrery: the URL must be like http://host:port or https://host",
		"http://a, http://b/ ,": "[] orrery: the URL has a comma that no http:// or https:// follows",
		"http://a,b":            "[] orrery: the URL has a comma that no http:// or https:// follows",
	} {
		equal(t, fmt.Sprint(parseURLs(list)), want)
	}
}

// Programs may compare the options, use them as keys, and list their fields without names.
var _ = map[ClientOptions]bool{{"http://a,http://b", "", 0, nil}: true}

func TestWorkerTakesTheAddressesOfItsClient(t *testing.T) {
	client := must(NewClient(ClientOptions{URL: "http://a,http://b"}))
	conn := must(newConnection(client, nil, object{}))
	equal(t, len(conn.clients), 2)
	equal(t, conn.clients[1].url.Host, "b")
	equal(t, conn.clients[1].addresses, nil)
}

// slowNode has a clock that runs at half the speed, and notes how long each write may take by it.
type slowNode struct {
	since     time.Time
	allowedMs []int64
}

func (n *slowNode) RoundTrip(r *http.Request) (*http.Response, error) {
	nowMs, header := 1+time.Since(n.since).Milliseconds()/2, http.Header{}
	if r.Method == http.MethodGet {
		header.Set("Node-Time", strconv.FormatInt(nowMs, 10))
	} else {
		n.allowedMs = append(n.allowedMs, must(strconv.ParseInt(r.Header.Get("Arrive-By"), 10, 64))-nowMs)
	}
	return &http.Response{StatusCode: http.StatusOK, Header: header, Body: io.NopCloser(strings.NewReader(`{"id":"j"}`))}, nil
}

func TestANodesClockIsReadAgainAfterAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := &slowNode{since: time.Now()}
		client := must(NewClient(ClientOptions{URL: "http://a,http://b", HTTPClient: &http.Client{Transport: node}}))
		for range 2 {
			must(testJob.Submit(t.Context(), client, nil, nil))
			time.Sleep(2 * time.Minute)
		}
		equal(t, fmt.Sprint(node.allowedMs), "[4000 4000]")
	})
}
