package orrery

import (
	"context"
	"reflect"
	"runtime"
	"strings"
)

// caller says where a step or a wait is called.
type caller struct {
	onHandler bool // on the handler's own goroutine
	inStep    bool
	goroutine string // which other one; only known outside of steps
}

var theHandler = caller{onHandler: true}

// callerIn looks for the calls of a handler and of a step on the stack of this goroutine, because code
// inside a step may use the context from outside of it.
func callerIn(ctx context.Context) caller {
	stack := make([]uintptr, 64)
	n := runtime.Callers(0, stack)
	for ; n == len(stack); n = runtime.Callers(0, stack) {
		stack = make([]uintptr, 2*n)
	}
	handler, step := nameOfFunction((*attempt).callHandler), nameOfFunction(callStep)
	from := caller{inStep: stepIn(ctx) != nil}
	for frames, more := runtime.CallersFrames(stack[:n]), true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		from.onHandler, from.inStep = from.onHandler || frame.Function == handler, from.inStep || frame.Function == step
	}
	if !from.onHandler && !from.inStep {
		from.goroutine = goroutineID()
	}
	return from
}

// goroutineID takes it from the first line of a stack trace, such as "goroutine 7 [running]:".
func goroutineID() string {
	trace := make([]byte, 32)
	id, _, _ := strings.Cut(string(trace[:runtime.Stack(trace, false)]), " [")
	return id
}

func nameOfFunction(function any) string {
	return runtime.FuncForPC(reflect.ValueOf(function).Pointer()).Name()
}
