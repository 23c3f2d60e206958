package orrery

import (
	"cmp"
	"fmt"
	"maps"
	"time"
)

// SubmitOptions are the optional fields of a job. A zero value means the default.
type SubmitOptions struct {
	ID             string            // your own id for the job
	Queue          string            // default: the JobType's queue
	Priority       int               // 0 to 9; 9 runs first. To override a default with 0, see Extra
	RunAt          time.Time         // when the job is due; excludes Delay
	Delay          time.Duration     // how long from now the job is due; a negative one means now
	Retry          *Retry            // default: the handler's
	Timeout        time.Duration     // the longest that one attempt may run; default: the handler's
	IdleTimeout    time.Duration     // the longest that it may store no progress; default: the handler's
	Expires        time.Duration     // cancels the job if it hasn't started this long after it was due
	AtMostOnce     bool              // an attempt that was lost is not repeated
	AtLeastOnce    bool              // the default, unless the handler declares AtMostOnce
	Tags           []string          // for finding the job
	ConcurrencyKey string            // a tenant, for example: the keys of a queue take turns
	Metadata       map[string]string // your own texts, such as a request's id; jobs that it creates inherit them
	SLA            *SLA
	Retention      *Retention
	Unique         *Unique
	Debounce       *Debounce
	Throttle       *Throttle
	Collect        *Collect // its zero fields come from the handler's

	// MaxPostponements fails the job if its handler postpones it more often than this.
	// Default: the handler's limit, or none.
	MaxPostponements int

	// NoConcurrencyKey keeps a job that a handler creates from getting the key of its parent.
	// It has no effect beside a ConcurrencyKey.
	NoConcurrencyKey bool

	// IdempotencyKey lets you repeat JobType.Submit without getting a second job. The client's own
	// retries need none.
	IdempotencyKey string

	// Key names a call of JobType.SubmitOnCompletion, so that the job's id doesn't depend on the
	// order of the calls.
	Key string

	// Extra has further fields of POST /job, and values that can't be said above, such as a "priority" of 0.
	Extra map[string]any

	Signal *Signal // for the job of the Unique key, which is created if there is none; only with a client
}

// Retry says how often and when a failed job runs again. A zero value means the default.
type Retry struct {
	Attempts int           // including the first
	Backoff  string        // BackoffExponential (default) or BackoffFixed
	Base     time.Duration // the first wait
	Factor   float64       // by which each wait grows
	Max      time.Duration // the longest wait
	Jitter   *float64      // the random share of a wait, from 0 to 1
	On       []string      // retries only errors of these names, or that wrap such errors; see Named
	NotOn    []string      // never retries errors of these names, or that wrap such errors

	// Exhausted is ExhaustedFail or ExhaustedHold; the default is its handler's, or ExhaustedFail. Not for a step.
	Exhausted string

	// In a job's own Retry, a zero value means its handler's rule, unless it has NoInherit and not Inherit.
	Inherit, NoInherit bool
}

// SLA has deadlines that count from when the job is due. A missed one raises an alert. Zero means none.
type SLA struct {
	StartWithin   time.Duration
	FinishWithin  time.Duration // in any state
	SucceedWithin time.Duration
	// CancelAfter cancels the job if it has not ended by then, whatever it is doing.
	CancelAfter time.Duration
}

// unitlessDeadline is a CancelAfter that was surely written without a unit. It can't be sent.
type unitlessDeadline time.Duration

func (d unitlessDeadline) MarshalJSON() ([]byte, error) {
	return nil, fmt.Errorf("SLA.CancelAfter is %v, which is less than a millisecond: give it a unit, as in %d * time.Second", time.Duration(d), int64(d))
}

// Retention says how long a job is kept after its end. Zero means the default.
type Retention struct {
	Completed time.Duration
	Failed    time.Duration // also after a cancellation
}

// NotKept is the [Retention] of a job that is deleted at its end. Its id is free at once.
const NotKept time.Duration = -1

// Unique allows one job per key at a time.
type Unique struct {
	Key        string
	Window     time.Duration // keeps the key for this long instead of until the job finishes
	OnConflict string        // OnConflictReject (default), or another OnConflict constant
	Shared     bool          // a job of another type may stand for this one, or be replaced by it; otherwise that is refused
}

// Debounce runs the last submission of a key once none has come for Wait.
type Debounce struct {
	Key     string
	Wait    time.Duration
	MaxWait time.Duration
	Shared  bool // as in [Unique]
}

// Throttle starts at most one job of a key per period.
type Throttle struct {
	Key    string
	Every  time.Duration
	Shared bool // as in [Unique]
}

// Schedule submits a job at every time that its rule names. Set one of Cron, Every and RRule.
type Schedule struct {
	ID       string // default: the job's name
	Cron     string
	Every    time.Duration
	RRule    string
	Timezone string         // default: UTC
	Overlap  string         // OverlapSkip (default), or another Overlap constant
	Payload  any            // the payload of its jobs
	Paused   bool           // switches the schedule of a JobType off, until it is declared without this again
	Options  *SubmitOptions // of the jobs of a JobType's schedule: those of JobType.Defaults, except Queue
	Extra    map[string]any // further fields of a schedule, such as "misfire" and "exclude"
}

func (o SubmitOptions) fields() object {
	fields := object{}
	maps.Copy(fields, o.Extra)
	set(fields, "id", o.ID)
	set(fields, "queue", o.Queue)
	set(fields, "priority", o.Priority)
	setTime(fields, "runAt", o.RunAt)
	set(fields, "delay", max(0, millis(o.Delay)))
	set(fields, "timeout", millis(o.Timeout))
	set(fields, "idleTimeout", millis(o.IdleTimeout))
	set(fields, "expires", millis(o.Expires))
	set(fields, "concurrencyKey", o.ConcurrencyKey)
	set(fields, "maxPostponements", o.MaxPostponements)
	set(fields, "key", o.Key)
	if o.Retry != nil {
		fields["retry"] = o.Retry.fields()
	}
	if o.AtMostOnce {
		fields["delivery"] = "at-most-once"
	}
	if o.AtLeastOnce {
		fields["delivery"] = "at-least-once"
	}
	if o.AtLeastOnce && o.AtMostOnce {
		fields["delivery"] = "both AtLeastOnce and AtMostOnce" // for the node to refuse
	}
	if len(o.Metadata) > 0 {
		fields["metadata"] = o.Metadata
	}
	if o.SLA != nil {
		sla := object{}
		set(sla, "startWithin", millis(o.SLA.StartWithin))
		set(sla, "finishWithin", millis(o.SLA.FinishWithin))
		set(sla, "succeedWithin", millis(o.SLA.SucceedWithin))
		set(sla, "cancelAfter", millis(o.SLA.CancelAfter))
		if span := o.SLA.CancelAfter; span > 0 && span < time.Millisecond {
			sla["cancelAfter"] = unitlessDeadline(span)
		}
		fields["sla"] = sla
	}
	if o.Retention != nil {
		fields["retention"] = o.Retention.fields()
	}
	if len(o.Tags) > 0 {
		fields["tags"] = o.Tags
	}
	if o.Unique != nil {
		unique := object{"key": o.Unique.Key}
		set(unique, "window", millis(o.Unique.Window))
		set(unique, "onConflict", o.Unique.OnConflict)
		set(unique, "shared", o.Unique.Shared)
		fields["unique"] = unique
	}
	if o.Signal != nil {
		fields["signal"] = object{"name": o.Signal.Name, "body": o.Signal.Body}
	}
	if o.Debounce != nil {
		debounce := object{"key": o.Debounce.Key, "wait": millis(o.Debounce.Wait)}
		set(debounce, "maxWait", millis(o.Debounce.MaxWait))
		set(debounce, "shared", o.Debounce.Shared)
		fields["debounce"] = debounce
	}
	if o.Throttle != nil {
		throttle := object{"key": o.Throttle.Key, "every": millis(o.Throttle.Every)}
		set(throttle, "shared", o.Throttle.Shared)
		fields["throttle"] = throttle
	}
	if o.Collect != nil {
		fields["collect"] = o.Collect.value()
	}
	return fields
}

// withDefaults fills in what o lacks, as a node does with the options that a worker has declared.
func (o SubmitOptions) withDefaults(defaults SubmitOptions) SubmitOptions {
	// These reach a job when it starts. As its own, they would override its handler's rules.
	extra := defaults.fields()
	delete(extra, "retry")
	delete(extra, "timeout")
	delete(extra, "idleTimeout")
	delete(extra, "delivery")
	if o.sendsSignal() { // A node then takes these only from the worker's declaration.
		delete(extra, "expires")
		delete(extra, "priority")
		delete(extra, "sla")
	}
	if o.NoConcurrencyKey {
		delete(extra, "concurrencyKey")
	}
	maps.Copy(extra, o.Extra)
	o.Extra = extra // which the other fields override
	if own, other := o.SLA, defaults.SLA; own != nil && other != nil {
		o.SLA = &SLA{
			StartWithin:   cmp.Or(own.StartWithin, other.StartWithin),
			FinishWithin:  cmp.Or(own.FinishWithin, other.FinishWithin),
			SucceedWithin: cmp.Or(own.SucceedWithin, other.SucceedWithin),
			CancelAfter:   cmp.Or(own.CancelAfter, other.CancelAfter),
		}
	}
	if own, other := o.Retention, defaults.Retention; own != nil && other != nil {
		o.Retention = &Retention{Completed: cmp.Or(own.Completed, other.Completed), Failed: cmp.Or(own.Failed, other.Failed)}
	}
	if own := o.Metadata; len(own) > 0 && len(defaults.Metadata) > 0 {
		o.Metadata = maps.Clone(defaults.Metadata)
		maps.Copy(o.Metadata, own)
	}
	return o
}

// sharesKey tells whether the job is deduplicated by a key.
func (o SubmitOptions) sharesKey() bool {
	return o.Unique != nil || o.Debounce != nil || o.Throttle != nil || o.sendsSignal()
}

// isRepeatable tells whether a second submission can't replace a later one or add a job.
func (o SubmitOptions) isRepeatable() bool {
	if o.sendsSignal() {
		return true // it always has an idempotency key
	}
	if o.Unique != nil {
		conflict := o.Unique.OnConflict
		return conflict == "" || conflict == OnConflictReject || conflict == OnConflictKeep
	}
	return !o.sharesKey()
}

func (r *Retention) fields() object {
	fields := object{}
	for name, kept := range map[string]time.Duration{"completed": r.Completed, "failed": r.Failed} {
		if kept == NotKept {
			fields[name] = 0
		} else {
			set(fields, name, millis(kept))
		}
	}
	return fields
}

func (r *Retry) fields() object {
	fields := object{}
	set(fields, "attempts", r.Attempts)
	set(fields, "backoff", r.Backoff)
	set(fields, "base", millis(r.Base))
	set(fields, "factor", r.Factor)
	set(fields, "max", millis(r.Max))
	set(fields, "jitter", r.Jitter)
	set(fields, "exhausted", r.Exhausted)
	if r.Inherit || r.NoInherit {
		fields["inherit"] = r.Inherit
	}
	if len(r.On) > 0 {
		fields["on"] = r.On
	}
	if len(r.NotOn) > 0 {
		fields["notOn"] = r.NotOn
	}
	return fields
}

func (s *Schedule) fields() object {
	fields := object{}
	if s.Options != nil {
		fields = s.Options.fields()
	}
	maps.Copy(fields, s.Extra)
	set(fields, "id", s.ID)
	set(fields, "cron", s.Cron)
	set(fields, "every", millis(s.Every))
	set(fields, "rrule", s.RRule)
	set(fields, "timezone", s.Timezone)
	set(fields, "overlap", s.Overlap)
	set(fields, "paused", s.Paused)
	if s.Payload != nil {
		fields["payload"] = s.Payload
	}
	return fields
}
