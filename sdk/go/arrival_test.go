package orrery

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

func TestASubmissionHasADeadlineByTheNodesClockOnceThatHasRefusedOurs(t *testing.T) {
	const late, accepted = `503 {"type":"urn:orrery:problem:late-request"%s}`, `202 {"id":"j"}`
	synctest.Test(t, func(t *testing.T) {
		own := fmt.Sprint(time.Now().UnixMilli() + 120_000)
		for told, want := range map[string][]string{
			`,"nodeTime":2000000000000`: {own, "2000000120000", "2000000120000"},
			"":                          {own, "", own},
		} {
			client, api := scripted(fmt.Sprintf(late, told), accepted, accepted)
			client.attempts = 1
			must(testJob.Submit(t.Context(), client, nil, nil))
			must(testJob.Submit(t.Context(), client, nil, nil))
			for i, header := range want {
				equal(t, api.requests[i].Header.Get("Arrive-By"), header)
			}
		}
	})
}
