// Package drain has what the benchmark's programs share.
package drain

import (
	"encoding/json"
	"io"
	"log"
	"os"
	"strconv"
	"sync/atomic"
)

// Payload is the payload of every job.
type Payload struct {
	Filler string `json:"filler"`
}

// Check ends the program after an error.
func Check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// Number returns an argument of the command line.
func Number(position int) int {
	number, err := strconv.Atoi(os.Args[position])
	Check(err)
	return number
}

// Say prints one line for the benchmark.
func Say(ok any) {
	Check(json.NewEncoder(os.Stdout).Encode(map[string]any{"ok": ok}))
}

// Counter returns a function that prints a line at its calls number warmUp and total.
func Counter(warmUp, total int) func() {
	var calls atomic.Int64
	return func() {
		if call := int(calls.Add(1)); call == warmUp || call == total {
			Say(call)
		}
	}
}

// AwaitEndOfInput returns when the benchmark is done with the program.
func AwaitEndOfInput() {
	_, err := io.Copy(io.Discard, os.Stdin)
	Check(err)
}
