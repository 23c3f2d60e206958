package orrery

import (
	"errors"
	"strings"
	"testing"
)

func TestAdviceNamesTheNewestVersionThatAnOptionNeeds(t *testing.T) {
	refusal := &RefusedError{Status: 400}
	for _, option := range []string{"priority", "schedule.maxPostponements", "tags"} {
		refusal.Fields = append(refusal.Fields, FieldError{Path: "worker.handlers[0]." + option, Message: "unknown field"})
	}
	err := withUpgradeAdvice(refusal)
	contains(t, err.Error(), "MaxPostponements needs nodes of 0.8.0 or later")
	equal(t, errors.Is(err, refusal), true)
}

func TestAnOlderNodesRefusalOfCancelAfterNamesTheVersion(t *testing.T) {
	field := FieldError{Path: "worker.handlers[0].sla.cancelAfter", Message: "unknown field"}
	declared := withUpgradeAdvice(&RefusedError{Status: 400, Fields: []FieldError{field}}).Error()
	used := withVersionAdvice(verdict{Message: "sla.cancelAfter: unknown field"}).Message
	if !strings.Contains(declared, "SLA.CancelAfter needs nodes of 0.10.0") || !strings.Contains(used, "0.10.0") {
		t.Fatal(declared, used)
	}
}
