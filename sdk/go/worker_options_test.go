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
		{WorkerOptions{}, job{}, "<nil> false"},
		{WorkerOptions{Strict: true}, job{Strict: true}, "<nil> false"},
		{WorkerOptions{Defaults: "0.10"}, job{}, "600000 true"},
		{WorkerOptions{Defaults: "0.10"}, job{Timeout: time.Second}, "1000 true"},
		{WorkerOptions{Defaults: "0.10"}, job{Timeout: NoTimeout}, "<nil> true"},
		{WorkerOptions{Defaults: "0.10", Timeout: NoTimeout}, job{}, "<nil> true"},
		{WorkerOptions{Defaults: "0.10", Timeout: time.Minute, NoStepsRestartTimeout: true}, job{}, "60000 false"},
	} {
		options, err := c.worker.checked()
		options.Handlers = []Handler{c.job.Handle(func(context.Context, int) (int, error) { return 0, nil })}
		declared := new(Worker).declare(options)
		restarts := strings.HasSuffix(declared["sdk"].(string), " timeout/steps")
		if got := fmt.Sprint(declared["handlers"].([]object)[0]["timeout"], restarts); got != c.want || err != nil {
			t.Errorf("%+v: got %s and the error %v", c, got, err)
		}
	}
	for _, wrong := range []WorkerOptions{{StepsRestartTimeout: true, NoStepsRestartTimeout: true}, {Timeout: -1}} {
		if _, err := wrong.checked(); err == nil {
			t.Errorf("%+v was accepted", wrong)
		}
	}
	if got := (&Retry{NoInherit: true}).fields()["inherit"]; got != false {
		t.Errorf("NoInherit sends %v", got)
	}
}

func TestRemovedChoicesAreRefusedWithTheUpgradePage(t *testing.T) {
	client, _ := scripted()
	handlers := func(notStrict bool) []Handler {
		return []Handler{JobType[int, int]{Name: "test", NotStrict: notStrict}.HandleNoResult(nil)}
	}
	for want, options := range map[string]WorkerOptions{
		`but is "0.9"`:                     {Handlers: handlers(false), Defaults: "0.9"},
		"the option KeepLateResult":        {Handlers: handlers(false), NoDropLateResults: true},
		"the worker has NotStrict":         {Handlers: handlers(false), NotStrict: true},
		`the handler "test" has NotStrict`: {Handlers: handlers(true)},
	} {
		_, err := NewWorker(client, options)
		contains(t, fmt.Sprint(err), want)
		contains(t, fmt.Sprint(err), "docs/upgrades.md")
	}
	t.Setenv("ORRERY_COMPAT", "0.10")
	_, err := NewClient(ClientOptions{URL: "http://node.test"})
	contains(t, fmt.Sprint(err), "ORRERY_COMPAT is set")
}
