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
		{WorkerOptions{}, job{}, "<nil> <nil> []"},
		{WorkerOptions{Strict: true}, job{Strict: true}, "<nil> <nil> []"},
		{WorkerOptions{Defaults: "0.10"}, job{}, "<nil> <nil> [defaults/0.10 idle/600000]"},
		{WorkerOptions{Defaults: "0.10", IdleTimeout: NoTimeout}, job{}, "<nil> <nil> [defaults/0.10]"},
		{WorkerOptions{IdleTimeout: time.Second}, job{Timeout: time.Minute}, "60000 <nil> [idle/1000]"},
		{WorkerOptions{IdleTimeout: time.Second}, job{Timeout: NoTimeout}, "<nil> <nil> [idle-partly/1000]"},
		{WorkerOptions{IdleTimeout: time.Second}, job{IdleTimeout: NoTimeout}, "<nil> <nil> [idle-partly/1000]"},
		{WorkerOptions{Timeout: time.Minute}, job{IdleTimeout: time.Second}, "60000 1000 []"},
	} {
		options, err := c.worker.checked()
		options.Handlers = []Handler{c.job.Handle(func(context.Context, int) (int, error) { return 0, nil })}
		declared := new(Worker).declare(options)
		handler, words := declared["handlers"].([]object)[0], strings.Fields(declared["sdk"].(string))[1:]
		if got := fmt.Sprint(handler["timeout"], handler["idleTimeout"], words); got != c.want || err != nil {
			t.Errorf("%+v: got %s and the error %v", c, got, err)
		}
	}
	for _, wrong := range []WorkerOptions{{IdleTimeout: -1}, {Timeout: -1}} {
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
		"write IdleTimeout: 1m0s instead":  {Handlers: handlers(false), Defaults: "0.10", Timeout: time.Minute},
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
