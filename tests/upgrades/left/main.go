// The workflows of kinds.ts in Go; see handlers.js. The argument is the node's address.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"orrery"
)

const long = 3650 * 24 * time.Hour

type effect struct{ Of, Text string }

var (
	act    = orrery.JobType[effect, string]{Name: "left.act"}
	refuse = orrery.JobType[any, any]{Name: "left.refuse"}
	later  = orrery.SubmitOptions{Queue: "later"}
)

// check and must end the handler at an error, so that the workflows read like those of the other languages.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func note(of, text string) string {
	ledger := must(os.OpenFile("ledger", os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600))
	must(fmt.Fprintln(ledger, of, text))
	check(ledger.Close())
	return text
}

func isOpen(gate string) bool {
	_, err := os.Stat("gates/" + gate)
	return err == nil
}

type parts struct{ context.Context }

func (do parts) act(text string) string { return note(orrery.AttemptOf(do).JobID, text) }

func (do parts) effect(text string) effect { return effect{orrery.AttemptOf(do).JobID, text} }

func (do parts) stepAs(name, text string) string {
	return must(orrery.Step(do, name, func(context.Context) (string, error) { return do.act(text), nil }))
}

func (do parts) step(name string) string { return do.stepAs(name, name) }

func (do parts) send(at int) { do.stepAs("send", fmt.Sprint("send ", at)) }

func (do parts) pay(retry *orrery.Retry) error {
	_, err := orrery.StepWith(do, "pay", func(context.Context) (any, error) {
		if do.act("pay"); !isOpen("paid") {
			return nil, orrery.Named("Declined", errors.New("declined"))
		}
		return nil, nil
	}, &orrery.StepOptions[any]{Retry: retry})
	return err
}

func (do parts) waitFor(signal string) string { return must(orrery.WaitFor[string](do, signal, nil)) }

func (do parts) goIf(isDue bool) {
	if isDue {
		do.waitFor("go")
	}
}

func (do parts) lastCheckpoint() int {
	at, _, err := orrery.LastCheckpoint[int](do)
	return must(at, err)
}

func (do parts) firstRound() int {
	if isOpen("rewritten") {
		return 0
	}
	return do.lastCheckpoint()
}

func (do parts) checkpoint(at int) { check(orrery.Checkpoint(do, at)) }

func (do parts) mail(text string) func(context.Context) (string, error) {
	return func(ctx context.Context) (string, error) { return act.SubmitOnCompletion(ctx, do.effect(text), nil) }
}

var workflows = map[string]func(do parts){
	"sleeps": func(do parts) {
		paid := do.step("pay")
		check(orrery.Sleep(do, "moment", time.Millisecond))
		check(orrery.Sleep(do, "trial", long))
		do.stepAs("mail", "mail "+paid)
	},
	"signal": func(do parts) {
		must(orrery.Step(do, "order", func(ctx context.Context) (string, error) {
			return parts{ctx}.step("reserve") + parts{ctx}.step("pay"), nil
		}))
		do.stepAs("ship", "ship "+do.waitFor("go"))
	},
	"signals-one-name": func(do parts) {
		for at := range 3 {
			do.goIf(at > 0)
			do.step(fmt.Sprint("send ", at))
		}
	},
	"call": func(do parts) {
		quote := must(act.Call(do, do.effect("quote"), nil))
		pack := must(act.Call(do, do.effect("pack"), &orrery.CallOptions{Job: later, Name: "pack"}))
		do.stepAs("ship", "ship "+quote+","+pack)
	},
	"fan-out": func(do parts) {
		do.step("list")
		items := orrery.Items([]effect{do.effect("a"), do.effect("b")})
		var results []string
		options := &orrery.CallEachOptions{Job: later, Concurrency: 1}
		for child, err := range must(act.CallEach(do, items, options)).Children(do) {
			results = append(results, must(child, err).Result)
		}
		do.stepAs("sum", "sum "+strings.Join(results, ","))
	},
	"backoff": func(do parts) {
		do.step("reserve")
		check(do.pay(&orrery.Retry{Attempts: 2, Base: long, Max: long}))
		do.step("ship")
	},
	"caught-error": func(do parts) {
		way := "ship"
		if orrery.ErrorName(do.pay(nil)) == "Declined" {
			way = "remind"
		}
		do.step(way)
		do.step("note")
		do.waitFor("go")
		do.stepAs("close", "close "+way)
	},
	"caught-error-of-child": func(do parts) {
		if _, err := refuse.Call(do, nil, nil); err != nil {
			do.step("remind")
		}
		do.waitFor("go")
		do.step("close")
	},
	"race": func(do parts) {
		first, vote := "none", orrery.StartWaitFor[string](do, "vote", nil)
		if must(orrery.First(do, vote, orrery.StartSleep(do, "moment", time.Millisecond))) == 0 {
			first = must(vote.Get(do))
		}
		do.step("remind")
		do.waitFor("go")
		do.stepAs("count", "count "+first+","+do.waitFor("vote"))
	},
	"undos": func(do parts) {
		for _, part := range []string{"flight", "hotel", "car"} {
			do.goIf(part == "car")
			must(orrery.StepWith(do, part, func(context.Context) (effect, error) {
				return do.effect("undo " + do.act(part)), nil
			}, &orrery.StepOptions[effect]{Undo: act.Undo(nil)}))
		}
		check(errors.New("refused"))
	},
	"submit": func(do parts) {
		must(do.mail("mail")(do))
		do.waitFor("go")
		do.step("close")
	},
	"submit-in-step": func(do parts) {
		must(orrery.Step(do, "order", do.mail("mail")))
		do.waitFor("go")
		do.step("close")
	},
	"one-name": func(do parts) {
		for at := range 4 {
			do.goIf(at == 2)
			do.send(at)
		}
	},
	"checkpoints-one-name": func(do parts) {
		for at := do.firstRound(); at < 4; at++ {
			do.goIf(at == 2)
			do.send(at)
			do.checkpoint(at + 1)
		}
	},
	"checkpoints-one-name-skipped-wait": func(do parts) {
		for at := do.firstRound(); at < 4; at++ {
			do.send(at)
			do.checkpoint(at + 1)
			do.goIf(at == 1)
		}
	},
	"checkpoints-first-round": func(do parts) {
		for at := do.firstRound(); at < 4; at++ {
			do.send(at)
			do.checkpoint(at + 1)
			do.waitFor("go")
		}
	},
	"checkpoints-last-round": func(do parts) {
		for at := do.firstRound(); at < 4; at++ {
			do.goIf(at == 3)
			do.send(at)
			do.checkpoint(at + 1)
		}
	},
	"checkpoints-names-by-item": func(do parts) {
		for at := do.firstRound(); at < 4; at++ {
			do.step(fmt.Sprint("send ", at))
			do.goIf(at == 1)
			do.checkpoint(at + 1)
		}
	},
	"checkpoints-submit": func(do parts) {
		for at := do.lastCheckpoint(); at < 4; at++ {
			if mail := do.mail(fmt.Sprint("mail ", at)); isOpen("rewritten") {
				must(orrery.StepWith(do, "mail", mail, &orrery.StepOptions[string]{Key: at}))
			} else {
				must(mail(do))
			}
			do.checkpoint(at + 1)
			if at == 1 {
				check(orrery.SleepWith(do, orrery.SleepOptions{Name: "rest", Key: at, For: long}))
			}
		}
	},
	"checkpoint-as-flag": func(do parts) {
		isCharged := do.lastCheckpoint() == 1
		do.step("load")
		if !isCharged {
			do.act("charge")
			do.checkpoint(1)
		}
		do.waitFor("go")
		do.step("ship")
	},
}

func main() {
	handlers := []orrery.Handler{
		act.Handle(func(_ context.Context, one effect) (string, error) { return note(one.Of, one.Text), nil }),
		refuse.Handle(func(context.Context, any) (any, error) { return nil, orrery.Permanent(errors.New("refused")) }),
	}
	for kind, run := range workflows {
		job := orrery.JobType[any, any]{Name: "left." + kind, Retry: &orrery.Retry{Attempts: 1}}
		handlers = append(handlers, job.Handle(func(ctx context.Context, _ any) (any, error) {
			run(parts{ctx})
			return nil, nil
		}))
	}
	client := must(orrery.NewClient(orrery.ClientOptions{URL: os.Args[1]}))
	check(must(orrery.NewWorker(client, orrery.WorkerOptions{Handlers: handlers})).Start(context.Background()))
	select {}
}
