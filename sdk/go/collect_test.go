package orrery

import (
	"context"
	"fmt"
	"testing"
	"time"
)

func TestAWorkerRefusesAHandlerThatDisagreesAboutLists(t *testing.T) {
	plain := JobType[int, NoResult]{Name: "digest"}
	collecting := JobType[int, NoResult]{Name: "digest", Collect: &Collect{Wait: time.Second}}
	byDefaults := JobType[int, NoResult]{Name: "digest", Defaults: &SubmitOptions{Collect: collecting.Collect}}
	takesOne := func(context.Context, int) error { return nil }
	client, _ := NewClient(ClientOptions{})
	for _, c := range []struct {
		handler Handler
		want    string
	}{
		{collecting.HandleNoResult(takesOne), "make it with HandleList"},
		{byDefaults.HandleNoResult(takesOne), "make it with HandleList"},
		{plain.HandleListNoResult(func(context.Context, []int) error { return nil }), "set Collect in its JobType"},
	} {
		_, err := NewWorker(client, WorkerOptions{Handlers: []Handler{c.handler}})
		contains(t, fmt.Sprint(err), c.want)
	}
}

func TestATransactionGetsTheItemWithItsRule(t *testing.T) {
	digest := JobType[int, NoResult]{Name: "digest", Collect: &Collect{Wait: time.Second, Size: 100}}
	keyed := JobType[int, NoResult]{Name: "digest", Collect: &Collect{Wait: time.Second, RequireKey: true}}
	own := &SubmitOptions{Collect: &Collect{Key: "ann", Size: 5}}
	for want, job := range map[string]JobRequest{
		`7 {"collect":{"size":100,"wait":1000}}`:           digest.Request(7, nil),
		`7 {"collect":{"key":"ann","size":5,"wait":1000}}`: digest.Request(7, own),
		`7 {"collect":{"key":null,"wait":1000}}`:           keyed.Request(7, &SubmitOptions{Collect: &Collect{Key: ""}}),
		`8 {"collect":{"key":"ann","size":5,"wait":1000}}`: keyed.Request(8, own),
		`[7] {"collect":false}`:                            WholeList(digest).Request([]int{7}, nil),
	} {
		_, args, err := job.SQL("")
		if got := fmt.Sprintf("%s %s", args[1], args[3]); err != nil || got != want {
			t.Errorf("got %s and %v, want %s", got, err, want)
		}
	}
}
