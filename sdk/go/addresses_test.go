package orrery

import (
	"fmt"
	"testing"
)

func TestClientReadsItsAddresses(t *testing.T) {
	for _, c := range []struct {
		options ClientOptions
		want    string
	}{
		{ClientOptions{URL: "http://a/x,y"}, "[http://a/x,y] <nil>"},
		{ClientOptions{URL: "http://a , https://b/"}, "[http://a https://b] <nil>"},
		{ClientOptions{URLs: []string{"http://a", "http://b"}}, "[http://a http://b] <nil>"},
		{ClientOptions{URLs: []string{"http://a", "b"}}, "[] orrery: the URL must be like http://host:port or https://host"},
		{ClientOptions{URLs: "http://a"}, "[] orrery: URLs must be a []string, but is a string"},
		{ClientOptions{URL: "http://a", URLs: []string{"http://b"}}, "[] orrery: the client has both URL and URLs; put all addresses into URLs"},
	} {
		urls, err := parseURLs(c.options)
		equal(t, fmt.Sprint(urls, err), c.want)
		equal(t, c.options == ClientOptions{}, false)
	}
}

func TestWorkerTakesTheAddressesOfItsClient(t *testing.T) {
	client := must(NewClient(ClientOptions{URLs: []string{"http://a", "http://b"}}))
	conn := must(newConnection(client, nil, object{}))
	equal(t, len(conn.clients), 2)
	equal(t, conn.clients[1].url.Host, "b")
	equal(t, conn.clients[1].addresses, nil)
}
