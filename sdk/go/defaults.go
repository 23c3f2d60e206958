package orrery

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"time"
)

// NoTimeout is the Timeout of a [JobType] or a worker that declines the default one. A single job can't have it.
const NoTimeout = -time.Millisecond

// defaultsTables has the options that [WorkerOptions].Defaults stands for. A released entry never changes.
var defaultsTables = map[string]WorkerOptions{
	"0.8":  {Strict: true, Timeout: 10 * time.Minute},
	"0.9":  {Strict: true, Timeout: 10 * time.Minute, StepsRestartTimeout: true},
	"0.10": {Strict: true, Timeout: 10 * time.Minute, StepsRestartTimeout: true},
}

// withDefaults fills in the options that Defaults stands for, where they aren't set.
func (o WorkerOptions) withDefaults() (WorkerOptions, error) {
	table, isKnown := defaultsTables[o.Defaults]
	if !isKnown && o.Defaults != "" {
		return o, fmt.Errorf(`orrery: Defaults must be "0.8", "0.9", "0.10" or empty, but is %q%s`,
			o.Defaults, numberHint(o.Defaults))
	}
	if o.Strict && o.NotStrict {
		return o, errors.New("orrery: the worker has both Strict and NotStrict; set only one")
	}
	if o.StepsRestartTimeout && o.NoStepsRestartTimeout {
		return o, errors.New("orrery: the worker has both StepsRestartTimeout and NoStepsRestartTimeout; set only one")
	}
	if o.DropLateResults && o.NoDropLateResults {
		return o, errors.New("orrery: the worker has both DropLateResults and NoDropLateResults; set only one")
	}
	if o.Timeout < 0 && o.Timeout != NoTimeout {
		return o, fmt.Errorf("orrery: the worker's Timeout must be above zero or NoTimeout, but is %v", o.Timeout)
	}
	o.Strict = o.Strict || table.Strict && !o.NotStrict
	o.Timeout = cmp.Or(o.Timeout, table.Timeout)
	o.StepsRestartTimeout = o.StepsRestartTimeout || table.StepsRestartTimeout && !o.NoStepsRestartTimeout
	return o, nil
}

// sdk names the worker's Defaults and StepsRestartTimeout too, because older nodes would refuse fields for them.
func (o WorkerOptions) sdk() string {
	sdk := "orrery-go/" + Version
	if o.Defaults != "" {
		sdk += " defaults/" + o.Defaults
	}
	if o.StepsRestartTimeout {
		sdk += " timeout/steps"
	}
	return sdk
}

// declaredWith returns the handler's declaration for a worker that has this Timeout.
func (h Handler) declaredWith(timeout time.Duration) object {
	declaration := maps.Clone(h.declaration)
	if _, hasOwn := declaration["timeout"]; !hasOwn {
		set(declaration, "timeout", millis(timeout))
	}
	if declaration["timeout"] == millis(NoTimeout) {
		delete(declaration, "timeout")
	}
	return declaration
}
