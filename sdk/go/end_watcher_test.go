package orrery

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
)

type tracingTransport struct{ http.RoundTripper }

func TestAClientThatSharesNoRequestsGetsTheResultOfADeletedJob(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/jobs/wait" {
			w.WriteHeader(http.StatusNotFound)
			return
		}
		fmt.Fprint(w, "event: problem\nid: done\n", `data: {"status":404,"outcome":{"state":"completed","result":7}}`, "\n\n")
		fmt.Fprint(w, "event: problem\nid: unknown\n", `data: {"status":404}`, "\n\n")
	}))
	defer node.Close()
	client := must(NewClient(ClientOptions{URL: node.URL, HTTPClient: &http.Client{Transport: tracingTransport{node.Client().Transport}}}))
	jobs := JobType[any, int]{Name: "test"}
	result, err := jobs.Job(client, "done").Result(t.Context())
	equal(t, result, 7)
	equal(t, err, nil)
	_, err = jobs.Job(client, "unknown").Result(t.Context())
	equal(t, statusOf(err), http.StatusNotFound)
}
