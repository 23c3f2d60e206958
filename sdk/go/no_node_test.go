package orrery

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestForeignJSONIsNoAnswerWhateverFollowsTheFirstWord(t *testing.T) {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		must(io.WriteString(w, `{"status":"ok"}`))
	}))
	defer proxy.Close()
	client := must(NewClient(ClientOptions{URL: proxy.URL}))
	for _, path := range []string{"/calendar/a", "/webhook", "/replays?name=a", "/sign-out", "/openapi.json"} {
		err := client.Do(t.Context(), http.MethodPost, path, nil, nil)
		if _, ok := errors.AsType[*UnreachableError](err); !ok {
			t.Errorf("%s: %v", path, err)
		}
	}
}
