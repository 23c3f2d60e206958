//go:build plain

package main

import "orrery"

func main() {
	go readAnswers()
	runJob.Handle(run)
	limitedJob.Handle(run)
	for {
		next, _ := ask(question{"op": "next"})
		go func() {
			program := next.(string)
			value, err := runJob.Call(orrery.Plain(program, ask), payload{Run: program, At: list{}}, nil)
			if err != nil {
				ask(question{"op": "end", "place": program, "error": reasonOf(err)})
			} else {
				ask(question{"op": "end", "place": program, "value": value})
			}
		}()
	}
}
