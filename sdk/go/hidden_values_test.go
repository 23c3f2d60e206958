package orrery

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"
	"testing"
)

func TestAHiddenValueDecodesAsNoType(t *testing.T) {
	const hidden = `["(hidden from the scope observe)"]`
	answer := `200 {"id":"j","payload":` + hidden + `,"result":` + hidden + `,"valuesHidden":true}`
	timeline := `200 {"entries":[{"result":` + hidden + `}],"signals":[{"body":` + hidden + `}],"valuesHidden":true}`
	client, _ := scripted(answer, timeline, answer)
	handle := JobType[any, any]{Name: "mail"}.Job(client, "j")
	job, steps := must(handle.Get(t.Context())), must(handle.Timeline(t.Context()))
	targets := []any{
		new(any), new([]any), new([]string), new([]int), new([]byte), new([]struct{}),
		new(string), new(bool), new(float64), new(json.Number), new(map[string]any), new(struct{}),
		new([1]string), new([]json.RawMessage), new(json.RawMessage),
	}
	for _, value := range []json.RawMessage{job.Payload, job.Result, steps.Entries[0].Result, steps.Signals[0].Body} {
		equal(t, string(value), "(hidden from the scope observe)")
		if _, err := decode[any](value); err == nil {
			t.Error("a hidden value was decoded with UseNumber")
		}
		_, err := encode(map[string]any{"copy": value})
		equal(t, strings.Contains(fmt.Sprint(err), "use a key with the scope read"), true)
		for _, target := range targets {
			if json.Unmarshal(value, target) == nil {
				t.Errorf("a hidden value was decoded as %T", target)
			}
		}
	}
	err := client.Do(t.Context(), "GET", "/job/j", nil, new(struct{ Payload []string }))
	equal(t, strings.Contains(fmt.Sprint(err), "use a key with the scope read"), true)
}

func TestAClientWarnsOnceThatHiddenFieldsAreEmpty(t *testing.T) {
	var logged strings.Builder
	before := slog.Default()
	slog.SetDefault(slog.New(slog.NewTextHandler(&logged, nil)))
	t.Cleanup(func() { slog.SetDefault(before) })
	const hidden = `200 {"id":"j","payload":["(hidden from the scope observe)"],"valuesHidden":true}`
	client, _ := scripted(`200 {"id":"j","payload":{"valuesHidden":true}}`, hidden, hidden)
	for _, warnings := range []int{0, 1, 1} {
		must(JobType[any, any]{Name: "mail"}.Job(client, "j").Get(t.Context()))
		equal(t, strings.Count(logged.String(), "empty even if the job has them"), warnings)
	}
}
