package orrery

import (
	"encoding/json"
	"time"
)

// The messages of POST /work, as spec/worker-protocol.md describes them. Users' values are JSON text
// inside strings.

// revision is that of the protocol. Nodes before 0.10.0 give their attempts a lower one, or none.
const revision = 7

type workRequest struct {
	Poll      *poll             `json:"poll,omitempty"`
	Heartbeat *heartbeat        `json:"heartbeat,omitempty"`
	Reports   []json.RawMessage `json:"reports,omitempty"`
	Worker    json.RawMessage   `json:"worker"`

	onVerdicts  func([]verdict) // gets those that the node sends ahead of the attempts; may be nil
	onTransfer  func()          // as in request
	slowRequest string          // likewise
}

type poll struct {
	Number int64 `json:"number"`
	Free   int   `json:"free"`
	WaitMs int64 `json:"waitMs,omitempty"`
}

type heartbeat struct {
	Held         []string `json:"held"`
	FinishedPoll int64    `json:"finishedPoll"`
	State        string   `json:"state,omitempty"`
}

type workAnswer struct {
	Attempts    []*assignment `json:"attempts"`
	Verdicts    []verdict     `json:"verdicts"`
	Stop        []stopOrder   `json:"stop"`
	HeartbeatMs int64         `json:"heartbeatMs"`
	PollWaitMs  int64         `json:"pollWaitMs"`
	Instance    string        `json:"instance"` // the node's process
	WaitedMs    float64       `json:"waitedMs"`
	Declaration string        `json:"declaration"` // the digest to send in its place, or ""

	turn      int64         // of the connection
	linkTime  time.Duration // how long it took, without WaitedMs
	renewedAt time.Time     // when a check renewed the leases of its attempts, if one did
}

// assignment is an attempt as a node hands it out.
type assignment struct {
	Token            string            `json:"token"`
	JobID            string            `json:"jobId"`
	Name             string            `json:"name"`
	Queue            string            `json:"queue"`
	Payload          string            `json:"payload"`
	IsList           bool              `json:"isList"` // the payload is a list of items
	Attempt          int               `json:"attempt"`
	MaxAttempts      int               `json:"maxAttempts"`
	IdempotencyKey   string            `json:"idempotencyKey"`
	Fence            int64             `json:"fence"`
	ScheduledForMs   int64             `json:"scheduledForMs"`
	TimeoutMs        int64             `json:"timeoutMs"`
	CancelInMs       int64             `json:"cancelInMs"`    // the time that its SLA.CancelAfter leaves it; 0 without one
	IdleTimeoutMs    int64             `json:"idleTimeoutMs"` // only the job's own
	Checkpoint       string            `json:"checkpoint"`
	CheckpointFinal  bool              `json:"checkpointFinal"` // set by a handler that wasn't strict; the note is then an earlier checkpoint's
	CheckpointNote   string            `json:"checkpointNote"`
	Revision         int               `json:"revision"`
	Steps            []storedStep      `json:"steps"`
	Waits            *storedWaits      `json:"waits"`
	Parents          string            `json:"parents"`
	Traceparent      string            `json:"traceparent"`
	ConcurrencyKey   string            `json:"concurrencyKey"`
	Tags             []string          `json:"tags"`
	Metadata         map[string]string `json:"metadata"`
	CreatedAtMs      int64             `json:"createdAtMs"` // 0: ScheduledForMs
	Begun            []stepUse         `json:"begun"`       // in an earlier attempt; some may be stored since
	StepKeys         []keptKey         `json:"stepKeys"`
	OtherStepsKey    string            `json:"otherStepsKey"`
	TakesSubmitOrder bool              `json:"takesSubmitOrder"`
	RestoresStatus   bool              `json:"restoresStatus"`
	InitialStatus    string            `json:"initialStatus"`
}

type stepUse struct {
	Name string `json:"name"`
	Turn int    `json:"turn"`
}

// keptKey takes the place of the attempt's idempotency key for one step.
type keptKey struct {
	stepUse
	IdempotencyKey string `json:"idempotencyKey"`
}

// begunStep is a try that isn't stored.
type begunStep struct {
	callOrder
	Name  string      `json:"name"`
	Turn  int         `json:"turn"`
	Try   int         `json:"try"`
	RunMs int64       `json:"runMs"`
	AgoMs *int64      `json:"agoMs,omitempty"`
	Error *begunError `json:"error,omitempty"`
}

type begunError struct {
	Name    string `json:"name"`
	Message string `json:"message"`
}

// storedStep is one try of a step.
type storedStep struct {
	Name        string       `json:"name"`
	Turn        int          `json:"turn"`
	Result      string       `json:"result"`
	Submitted   []*call      `json:"submitted"`
	SubmitOrder []any        `json:"submitOrder"`
	Inner       []stepKey    `json:"inner"`
	Nested      bool         `json:"nested"`
	Error       *ErrorReport `json:"error"`
	Try         int          `json:"try"`
	Retryable   bool         `json:"retryable"`
	BackoffMs   *int64       `json:"backoffMs"`
	Again       bool         `json:"again"`
	Status      string       `json:"status"`
	Emitted     int          `json:"emitted"`

	position    int
	backoffTurn int // the turn of the wait that follows it
	failures    int // how many tries in a row, up to this one, were followed by a backoff
}

type storedWaits struct {
	Ended      []*waitOutcome `json:"ended"`
	Open       []waitOutcome  `json:"open"` // only ID and the checks
	ResumeAt   *int           `json:"resumeAt"`
	EmptyBelow *int           `json:"emptyBelow"`
	NotBegun   []string       `json:"notBegun"`
	Signals    int            `json:"signals"`
	Cursors    []storedCursor `json:"cursors"`
	Accepted   []string       `json:"accepted"`
	IsLoose    bool           `json:"isLoose"` // a handler that wasn't strict may have begun the job
}

type storedCursor struct {
	Name  string `json:"name"`
	Turn  int    `json:"turn"`
	Value string `json:"value"`
}

type waitOutcome struct {
	ID           string       `json:"id"`
	Check        string       `json:"check"`
	PayloadCheck string       `json:"payloadCheck"` // of a call, unless an older node has stored it
	SignalKey    *string      `json:"signalKey"`    // goes back to the node with an unread signal
	ByKey        bool         `json:"byKey"`        // likewise, also if the job completes
	Result       string       `json:"result"`
	Error        *ErrorReport `json:"error"`
	Position     int          `json:"position"`
}

// newWait has the fields of all kinds of waits.
type newWait struct {
	callOrder
	Kind        string `json:"kind"`
	Name        string `json:"name"`
	Turn        int    `json:"turn"`
	Check       string `json:"check,omitempty"`
	DelayMs     *int64 `json:"delayMs,omitempty"`
	UntilMs     *int64 `json:"untilMs,omitempty"`
	Signal      string `json:"signal,omitempty"`
	Request     string `json:"request,omitempty"`
	Payload     string `json:"payload,omitempty"`
	Detached    bool   `json:"detached,omitempty"`
	Total       *int   `json:"total,omitempty"`
	Concurrency int    `json:"concurrency,omitempty"`
	MaxFailures int    `json:"maxFailures,omitempty"`
	Undo        string `json:"undo,omitempty"`
	StepsSince  int    `json:"stepsSince,omitempty"`

	key          string // which Name includes
	takesKeyless bool   // reported in Awaited
}

type fanOutResult struct {
	Batch   string `json:"batch"`
	Total   int    `json:"total"`
	Failed  int    `json:"failed"`
	Skipped int    `json:"skipped"`
	Revoked int    `json:"revoked"`

	MaxFailures int `json:"maxFailures"` // the one with which it began; 0 for none
}

type itemOutcome struct {
	Index  int          `json:"index"`
	JobID  string       `json:"jobId"`
	State  State        `json:"state"`
	Result string       `json:"result"`
	Error  *ErrorReport `json:"error"`
}

// stepKey is the nth use of a step's name. In JSON it is [name, turn].
type stepKey struct {
	name string
	turn int
}

func (k stepKey) MarshalJSON() ([]byte, error) {
	return encode([]any{k.name, k.turn})
}

func (k *stepKey) UnmarshalJSON(text []byte) error {
	return json.Unmarshal(text, &[]any{&k.name, &k.turn})
}

// stepTry is one try of a use. In JSON it is [name, turn, try].
type stepTry struct {
	stepKey
	try int
}

func (t stepTry) MarshalJSON() ([]byte, error) {
	return encode([]any{t.name, t.turn, t.try})
}

// takenSignal is a signal that a wait has taken from the mailbox.
type takenSignal struct {
	Name      string  `json:"name"`
	Body      string  `json:"body"`
	SignalKey *string `json:"signalKey,omitempty"`
	ByKey     bool    `json:"byKey,omitempty"`
	position  int
}

// streamEntry is a chunk, or takes back the chunks of its step.
type streamEntry struct {
	Name    string `json:"name"`
	Turn    int    `json:"turn"`
	Value   string `json:"value,omitempty"`
	Discard bool   `json:"discard,omitempty"`
}

// call is one SubmitOnCompletion.
type call struct {
	Request  string `json:"request"`
	Payload  string `json:"payload"`
	Step     []any  `json:"step,omitempty"`
	Number   int    `json:"number,omitempty"`
	Restored bool   `json:"restored,omitempty"`
}

// reportBody has the fields of all kinds of reports.
type reportBody struct {
	Token        string        `json:"token"`
	Kind         string        `json:"kind"`
	Seq          int64         `json:"seq"`
	Percent      *float64      `json:"percent,omitempty"`
	Lines        []string      `json:"lines,omitempty"`
	Value        string        `json:"value,omitempty"`
	BeforeError  *string       `json:"beforeError,omitempty"`
	Name         string        `json:"name,omitempty"`
	Turn         int           `json:"turn,omitempty"`
	Result       string        `json:"result,omitempty"`
	Submitted    []any         `json:"submitted,omitempty"`
	SubmitOrder  []any         `json:"submitOrder,omitempty"`
	Inner        []stepKey     `json:"inner,omitempty"`
	Nested       bool          `json:"nested,omitempty"`
	Dropped      bool          `json:"dropped,omitempty"`
	Call         *call         `json:"call,omitempty"`
	Error        *ErrorReport  `json:"error,omitempty"`
	Retryable    *bool         `json:"retryable,omitempty"`
	RetryAfterMs *int64        `json:"retryAfterMs,omitempty"`
	RunMs        *int64        `json:"runMs,omitempty"`
	AgoMs        *int64        `json:"agoMs,omitempty"`
	Steps        []begunStep   `json:"steps,omitempty"`
	DelayMs      *int64        `json:"delayMs,omitempty"`
	UntilMs      *int64        `json:"untilMs,omitempty"`
	Pause        string        `json:"pause,omitempty"`
	Begun        *bool         `json:"begun,omitempty"`
	Position     *int          `json:"position,omitempty"`
	Known        *int          `json:"known,omitempty"`
	Begin        []*newWait    `json:"begin,omitzero"`
	Awaited      []string      `json:"awaited,omitzero"`
	Request      string        `json:"request,omitempty"`
	Payloads     []string      `json:"payloads,omitempty"`
	Batch        string        `json:"batch,omitempty"`
	Page         *int          `json:"page,omitempty"`
	After        any           `json:"after,omitempty"` // a number of outcomes, or as in callOrder
	Revision     int           `json:"revision,omitempty"`
	Try          int           `json:"try,omitempty"`
	BackoffMs    *int64        `json:"backoffMs,omitempty"`
	Rerun        []any         `json:"rerun,omitempty"` // tries of steps, and ids of sleeps
	Note         string        `json:"note,omitempty"`
	Payload      string        `json:"payload,omitempty"`
	Unread       []takenSignal `json:"unread,omitempty"`
	Status       string        `json:"status,omitempty"`
	Outer        *stepKey      `json:"outer,omitempty"`
	AfterError   bool          `json:"afterError,omitempty"`
	First        int           `json:"first,omitempty"`
	Entries      []streamEntry `json:"entries,omitempty"`
	Emitted      int           `json:"emitted,omitempty"`

	failure error   // of an end that fails the attempt
	run     *tryRun // the one that a step's report stores
}

// allowsRetry tells whether this is a failed end after which the job may run again.
func (r reportBody) allowsRetry() bool {
	return r.Kind == "failed" && (r.Retryable == nil || *r.Retryable)
}

type verdict struct {
	Verdict   string `json:"verdict"`
	Message   string `json:"message"`
	ID        string `json:"id"`
	Retryable bool   `json:"retryable"`

	RecoveredAttempts int64 `json:"recoveredAttempts"` // the stored step has raised the attempt's MaxAttempts by so many

	State State        `json:"state"` // of the job after an end
	Held  bool         `json:"held"`  // it waits for a person instead of failing
	Error *ErrorReport `json:"error"` // a failure that the node has recorded instead of that end

	Begun    bool           `json:"begun"`
	Ended    []*waitOutcome `json:"ended"`
	Signals  int            `json:"signals"`
	AskInMs  int64          `json:"askInMs"`
	Outcomes []itemOutcome  `json:"outcomes"`
}

const (
	verdictOK      = "ok"
	verdictRetry   = "retry"
	verdictStale   = "stale"
	verdictRefused = "refused"
)

type stopOrder struct {
	Token    string `json:"token"`
	Reason   string `json:"reason"`
	Deadline bool   `json:"deadline"` // the job's SLA.CancelAfter has cancelled it
}
