//go:build interpreter

package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	"orrery"
)

// This file is the worker in Go for the programs of ../rerun/program.ts.

type statement struct {
	Op, Name, Handler, Carries, Deadline string
	HasUndo, IsCaught, IsParallel        bool
	Body, Otherwise                      []statement
	Branches                             [][]statement
	Task                                 *statement
}

var (
	programJob  = orrery.JobType[[]statement, int]{Name: "program", Strict: true}
	childJob    = orrery.JobType[[]any, int]{Name: "child"}
	takeBackJob = orrery.JobType[int, int]{Name: "undo"}
)

func main() {
	client, err := orrery.NewClient(orrery.ClientOptions{URL: os.Getenv("ORRERY_URL")})
	if err != nil {
		log.Fatal(err)
	}
	takeBack := func(ctx context.Context, done int) (int, error) { return act(ctx, []any{"undo", "", done}) }
	worker, err := orrery.NewWorker(client, orrery.WorkerOptions{
		Concurrency: 50,
		Handlers:    []orrery.Handler{programJob.Handle(runProgram), childJob.Handle(act), takeBackJob.Handle(takeBack)},
	})
	if err == nil {
		err = worker.Start(context.Background())
	}
	if err != nil {
		log.Fatal(err)
	}
	readAnswers()
}

func act(ctx context.Context, asked []any) (int, error) {
	value, err := ask(question{"op": "act", "place": orrery.AttemptOf(ctx).JobID, "key": asked})
	number, _ := value.(float64)
	return int(number), err
}

func runProgram(ctx context.Context, body []statement) (int, error) {
	value, err := item("").block(ctx, body, 0)
	if err != nil {
		orrery.Status(ctx, "error")
	}
	return value, err
}

// item is that of the loop around a statement, or empty.
type item string

// part gives a number, perhaps after a wait.
type part = func() (int, error)

func (i item) key() any {
	if i == "" {
		return nil
	}
	return string(i)
}

func (i item) asked(one statement, value int) []any {
	if one.IsCaught {
		return []any{one.Name, i, value, 1}
	}
	return []any{one.Name, i, value, 0}
}

func (i item) block(ctx context.Context, block []statement, value int) (int, error) {
	for _, one := range block {
		next, err := i.statement(ctx, one, value)
		switch {
		case err == nil:
			value = next
		case one.IsCaught:
			value++
		default:
			return 0, err
		}
	}
	return value, nil
}

func (i item) statement(ctx context.Context, one statement, value int) (int, error) {
	var parts []part
	add := func(i item, block []statement) {
		parts = append(parts, func() (int, error) { return i.block(ctx, block, value) })
	}
	switch one.Op {
	case "step":
		return i.step(ctx, one, value)
	case "call", "each", "sleep":
		_, finish := i.start(ctx, one, value)
		return finish()
	case "signal":
		body, err := orrery.WaitFor[int](ctx, one.Name, nil)
		return value + body, err
	case "status":
		orrery.Status(ctx, fmt.Sprint(one.Name, " ", value))
		return value, nil
	case "submit":
		return value, i.submit(ctx, one, value)
	case "race":
		return i.race(ctx, one, value)
	case "if":
		add(i, [][]statement{one.Otherwise, one.Body}[value%2])
	case "all":
		for _, branch := range one.Branches {
			add(i, branch)
		}
	case "items":
		for at, letter := range "abc" {
			if (value%4|4)>>at&1 == 1 {
				add(item(one.Name+string(letter)), one.Body)
			}
		}
	case "beside":
		_, finish := i.start(ctx, *one.Task, value)
		add(i, one.Body)
		parts = append(parts, finish)
	}
	return sumOf(parts, one.Op == "all" || one.IsParallel)
}

func sumOf(parts []part, isParallel bool) (sum int, err error) {
	for at, work := range parts {
		if isParallel {
			started := inBackground(func() (any, error) { return work() })
			parts[at] = func() (int, error) {
				value, err := started.Get(context.Background())
				return value.(int), err
			}
		}
	}
	for _, finish := range parts {
		value, err := finish()
		if err != nil {
			return 0, err
		}
		sum += value
	}
	return sum, nil
}

func (i item) step(ctx context.Context, one statement, value int) (int, error) {
	options := &orrery.StepOptions[int]{Key: i.key()}
	if one.HasUndo {
		options.Undo = takeBackJob.Undo(nil)
	}
	return orrery.StepWith(ctx, one.Name, func(ctx context.Context) (int, error) {
		output, err := act(ctx, i.asked(one, value))
		if err != nil {
			return 0, err
		}
		return i.block(ctx, one.Body, output)
	}, options)
}

func (i item) submit(ctx context.Context, one statement, value int) error {
	letter := map[string]any{"id": one.Name + "/" + string(i), "value": 0, "time": 0}
	switch one.Carries {
	case "value":
		letter["value"] = value
	case "time":
		letter["time"] = time.Now().UnixMilli()
	}
	_, err := orrery.JobType[any, any]{Name: one.Handler}.SubmitOnCompletion(ctx, letter, nil)
	return err
}

func (i item) start(ctx context.Context, one statement, value int) (orrery.AnyFuture, part) {
	switch one.Op {
	case "call":
		options := &orrery.CallOptions{Name: one.Name, Key: i.key()}
		if one.HasUndo {
			options.Undo = takeBackJob.Undo(nil)
		}
		call := childJob.StartCall(ctx, i.asked(one, value), options)
		return call, func() (int, error) { return call.Get(ctx) }
	case "each":
		items := orrery.Items([][]any{i.asked(one, value)})
		each := childJob.StartCallEach(ctx, items, &orrery.CallEachOptions{Name: one.Name, Key: i.key()})
		return each, func() (int, error) {
			all, err := each.Get(ctx)
			if err == nil {
				for child, err := range all.Children(ctx) {
					return child.Result, err
				}
			}
			return 0, err
		}
	}
	sleep := orrery.StartSleepWith(ctx, orrery.SleepOptions{Name: one.Name, Key: i.key(), For: ms(5)})
	return sleep, func() (int, error) {
		_, err := sleep.Get(ctx)
		return value, err
	}
}

func (i item) race(ctx context.Context, one statement, value int) (int, error) {
	var timer orrery.AnyFuture
	if one.Deadline == "sleep" {
		timer = orrery.StartSleepWith(ctx, orrery.SleepOptions{Name: one.Name, Key: i.key(), For: time.Hour})
	} else {
		timer = orrery.StartWaitFor[int](ctx, one.Name, &orrery.WaitOptions{Key: i.key(), Timeout: time.Hour})
	}
	racer, finish := i.start(ctx, one.Body[0], value)
	if winner, err := orrery.First(ctx, racer, timer); err != nil {
		return 0, err
	} else if winner != 0 {
		return 0, orrery.Permanent(errors.New("too slow"))
	}
	return finish()
}
