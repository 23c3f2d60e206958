package orrery

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func TestAHiddenValueDecodesAsNoType(t *testing.T) {
	const hidden = `["(hidden from the scope observe)"]`
	answer := `200 {"id":"j","payload":` + hidden + `,"result":` + hidden + `,"valuesHidden":true}`
	client, _ := scripted(answer, answer)
	job := must(JobType[any, any]{Name: "mail"}.Job(client, "j").Get(t.Context()))
	targets := []any{
		new(any), new([]any), new([]string), new([]int), new([]byte), new([]struct{}),
		new(string), new(bool), new(float64), new(json.Number), new(map[string]any), new(struct{}),
	}
	for _, value := range []json.RawMessage{job.Payload, job.Result} {
		for _, target := range targets {
			if json.Unmarshal(value, target) == nil {
				t.Errorf("a hidden value was decoded as %T", target)
			}
		}
	}
	equal(t, strings.Contains(string(must(json.Marshal(job))), `"(hidden from the scope observe)"`), true)
	err := client.Do(t.Context(), "GET", "/job/j", nil, new(struct{ Payload []string }))
	equal(t, strings.Contains(fmt.Sprint(err), "use a key with the scope read"), true)
}
