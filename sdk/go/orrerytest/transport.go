package orrerytest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"orrery"
)

type object = map[string]any

// transport answers requests in memory: with a value as JSON, or with a refusal that isn't retried.
type transport func(*http.Request) (any, error)

func (answer transport) RoundTrip(request *http.Request) (*http.Response, error) {
	defer request.Body.Close()
	response := httptest.NewRecorder()
	body, err := answer(request)
	if err != nil {
		response.WriteHeader(http.StatusBadRequest)
		body = object{"detail": err.Error()}
	}
	if err := json.NewEncoder(response).Encode(body); err != nil {
		return nil, err
	}
	return response.Result(), nil
}

func clientOf(t testing.TB, answer transport) *orrery.Client {
	t.Helper()
	client, err := orrery.NewClient(orrery.ClientOptions{URL: "http://orrerytest.invalid", HTTPClient: &http.Client{Transport: answer}})
	check(t, err)
	return client
}

func needsNode(what string) error {
	return fmt.Errorf("%s needs a real node; start one with `orrery dev`, and test this with orrery.NewClient and orrery.NewWorker", what)
}
