package orrery

// These constants have no type of their own, because the fields that take them are strings.

// The values of [Retry].Backoff.
const (
	BackoffExponential = "exponential" // each wait is Factor times the one before; the default
	BackoffFixed       = "fixed"       // each wait is Base
)

// The values of [Retry].Exhausted, which decides about a job that gets no further attempt.
const (
	ExhaustedFail = "fail"
	ExhaustedHold = "hold" // it waits for a person to retry, complete or cancel it, unless NotOn lists its error
)

// The values of [Unique].OnConflict, which decides about a submission while another job has its key.
const (
	OnConflictReject   = "reject"    // a RefusedError with the Status 409; the default of Submit
	OnConflictKeep     = "keep"      // no job is created; the default in a transaction
	OnConflictReplace  = "replace"   // that job gets the new payload and options, unless it has started
	OnConflictQueueOne = "queue-one" // like OnConflictReplace, but if that job has started, one more runs after it
)

// The values of [Schedule].Overlap, which decides about a run that falls due before the last one has ended.
const (
	OverlapSkip           = "skip"            // it is left out; the default
	OverlapSkipUnstarted  = "skip-unstarted"  // it is left out only if the last one hasn't started
	OverlapQueueOne       = "queue-one"       // one such run waits
	OverlapQueueAll       = "queue-all"       // all such runs wait
	OverlapAllow          = "allow"           // it runs beside the last one
	OverlapCancelPrevious = "cancel-previous" // the last one is cancelled
)

// The values of [Dependency].OnFailure, which decides whether a job runs after the one that it depends
// on. [Flow].OnFailure is the default for all dependencies of a flow.
const (
	OnFailureFail       = "fail"       // it runs only if that job has completed; the default
	OnFailureIgnore     = "ignore"     // it runs however that job has ended
	OnFailureCompensate = "compensate" // it runs only if that job has failed or was cancelled; meant for a single Dependency
)
