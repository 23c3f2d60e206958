package orrery

import (
	"regexp"
	"strings"
	"sync"
	"time"
)

// The IdempotencyKey of an error is all that reaches the next call, which may be in another process. So
// it has the generated id, and says whether an attempt may have arrived. If so, the next call is a
// repetition, as old as the time in the id.
var errorKeyForm = regexp.MustCompile(`^orrery-(job|new)-([` + idDigits + `]{26})$`)

// Likewise for a signal of a unique key. One that is "unsent" can't have arrived.
var signalKeyForm = regexp.MustCompile(`^orrery-(?:signal|(unsent))-([` + idDigits + `]{26})$`)

// doubtfulIDs are the latest generated ids that unknown outcomes have shown. The form of a bare id doesn't
// tell who has chosen it, so only its own process knows that it is in doubt.
var doubtfulIDs struct {
	all sync.Map
	sync.Mutex
	oldestFirst []string
}

const doubtfulIDsMax = 100_000

// A node allows for so much more than the age that it is told.
const clockSlack = 30 * time.Second

// keyOfError returns the key for a job with this generated id.
func keyOfError(id string, age retryAge) string {
	if age.since.IsZero() {
		return "orrery-new-" + id
	}
	return "orrery-job-" + id
}

// readKeyOfError returns what such a key stands for. For any other key, the id is "".
func readKeyOfError(key string) (id string, age retryAge) {
	found := errorKeyForm.FindStringSubmatch(key)
	if found == nil {
		return "", age
	}
	if id = found[2]; found[1] == "new" {
		return id, age
	}
	return id, ageOfID(id)
}

// keyOfUnsentSignal returns the key that sends a signal as key does, but not as a repetition.
func keyOfUnsentSignal(key string) string {
	return signalKeyForm.ReplaceAllString(key, "orrery-unsent-$2")
}

// readKeyOfSignal returns how to send a signal that has this IdempotencyKey.
func readKeyOfSignal(given string) (key string, age retryAge) {
	found := signalKeyForm.FindStringSubmatch(given)
	if found == nil {
		return given, age
	}
	if found[1] == "" {
		age = ageOfID(found[2])
	}
	return "orrery-signal-" + found[2], age // by this beginning, the node deletes its receipt with a purged job
}

// noteDoubtful makes later submissions with this generated id repetitions.
func noteDoubtful(id string) {
	doubtfulIDs.Lock()
	defer doubtfulIDs.Unlock()
	doubtfulIDs.all.Store(id, nil)
	if doubtfulIDs.oldestFirst = append(doubtfulIDs.oldestFirst, id); len(doubtfulIDs.oldestFirst) > doubtfulIDsMax {
		doubtfulIDs.all.Delete(doubtfulIDs.oldestFirst[0])
		doubtfulIDs.oldestFirst = doubtfulIDs.oldestFirst[1:]
	}
}

// ageOfGivenID is for a submission to which the program has given this id, or "".
func ageOfGivenID(id string) retryAge {
	if _, isDoubtful := doubtfulIDs.all.Load(id); isDoubtful {
		return ageOfID(id)
	}
	return retryAge{}
}

func ageOfID(id string) retryAge {
	var ms int64
	for _, digit := range id[:9] {
		ms = 32*ms + int64(strings.IndexRune(idDigits, digit))
	}
	if time.Until(time.UnixMilli(ms)) > clockSlack {
		ms = 0 // an id from the future is of another clock, and may have any age
	}
	return retryAge{time.UnixMilli(ms)}
}
