package orrery

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestDefaultsGiveWayToExplicitOptions(t *testing.T) {
	type job = JobType[int, int]
	for _, c := range []struct {
		worker WorkerOptions
		job    job
		want   string
	}{
		{WorkerOptions{}, job{}, "false <nil>"},
		{WorkerOptions{Defaults: "0.8"}, job{}, "true 600000"},
		{WorkerOptions{Defaults: "0.9"}, job{}, "true 600000"},
		{WorkerOptions{Defaults: "0.8"}, job{Timeout: time.Second}, "true 1000"},
		{WorkerOptions{Defaults: "0.8"}, job{NotStrict: true, Timeout: NoTimeout}, "false <nil>"},
		{WorkerOptions{Defaults: "0.8", NotStrict: true, Timeout: NoTimeout}, job{}, "false <nil>"},
		{WorkerOptions{Defaults: "0.8", Timeout: time.Minute}, job{}, "true 60000"},
	} {
		options, err := c.worker.withDefaults()
		handler := c.job.Handle(func(context.Context, int) (int, error) { return 0, nil })
		options.Handlers = []Handler{handler}
		worker := &Worker{strict: options.Strict}
		declared := worker.declare(options)["handlers"].([]object)[0]
		if got := fmt.Sprint(worker.isStrict(handler), declared["timeout"]); got != c.want || err != nil {
			t.Errorf("%+v: got %s and the error %v", c, got, err)
		}
	}
	for _, wrong := range []WorkerOptions{{Defaults: "latest"}, {Strict: true, NotStrict: true}, {StepsRestartTimeout: true, NoStepsRestartTimeout: true}, {DropLateResults: true, NoDropLateResults: true}, {Timeout: -1}} {
		if _, err := wrong.withDefaults(); err == nil {
			t.Errorf("%+v was accepted", wrong)
		}
	}
	if _, err := (WorkerOptions{Defaults: "0.1"}).withDefaults(); !strings.Contains(fmt.Sprint(err), "put it in quotes") {
		t.Errorf("0.1 got %v", err)
	}
	if got := (&Retry{NoInherit: true}).fields()["inherit"]; got != false {
		t.Errorf("NoInherit sends %v", got)
	}
}
