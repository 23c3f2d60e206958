package orrery

import (
	"fmt"
	"testing"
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
