package orrery

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// keyedName matches the stored name of a step or a wait with a key.
var keyedName = regexp.MustCompile(`(?s)^(.*?) \[key (.*)\]$`)

// withKey returns the name under which a step or a wait is stored, and the text of its option Key.
func withKey(name string, option any) (stored, key string, err error) {
	if option == nil || name == "" {
		return name, "", nil
	}
	if key, err = keyText(option); err != nil {
		return name, "", err
	}
	stored = keyed(name, key)
	if over := chars(stored) - stepNameMax; over > 0 {
		return name, "", fmt.Errorf("its name and Key are %d characters too long: use a shorter key, such as an id or a hash", over)
	}
	return stored, key, nil
}

func keyed(name, key string) string { return name + " [key " + key + "]" }

func keyText(option any) (string, error) {
	value := reflect.ValueOf(option)
	printer, canPrint := option.(fmt.Stringer)
	switch {
	case value.CanInt():
		return strconv.FormatInt(value.Int(), 10), nil
	case value.CanUint():
		return strconv.FormatUint(value.Uint(), 10), nil
	case canPrint && value.Type().AssignableTo(reflect.TypeFor[[16]byte]()):
		return keyText(printer.String())
	case value.Kind() != reflect.String:
		return "", fmt.Errorf("its Key must be a string, an integer or a UUID, but is a %T", option)
	case value.Len() == 0 || !utf8.ValidString(value.String()):
		return "", errors.New("its Key must be UTF-8 and not empty")
	}
	return value.String(), nil
}

// splitKey takes a stored name apart. key is "" if it has none.
func splitKey(stored string) (name, key string) {
	if !strings.HasSuffix(stored, "]") {
		return stored, ""
	}
	if parts := keyedName.FindStringSubmatch(stored); parts != nil {
		return parts[1], parts[2]
	}
	return stored, ""
}

// use is one use of a step or a wait.
type use struct {
	kind string // "step", or that of a wait
	name string // as it is stored, with the key
	key  string
	turn int
}

func (u use) id() string { return u.kind + ":" + strconv.Itoa(u.turn) + ":" + u.name }

func storedUse(kind, name string, turn int) use {
	_, key := splitKey(name)
	return use{kind: kind, name: name, key: key, turn: turn}
}

func useOfID(id string) use {
	kind, rest, _ := strings.Cut(id, ":")
	digits, name, _ := strings.Cut(rest, ":")
	turn, _ := strconv.Atoi(digits)
	return storedUse(kind, name, turn)
}

// change is what an operator accepts so that replays need not fit the uses of this kind and name.
func (u use) change() string {
	name, _ := splitKey(u.name)
	return u.kind + ":" + name
}

func (u use) String() string {
	if u.kind == "each" {
		return fmt.Sprintf("the fan-out %q", u.name)
	}
	return fmt.Sprintf("the %s %q", u.kind, u.name)
}

const giveKey = "Give it a Key, such as the id of its item"

// checkIdentity returns a mismatch if a replay could take this use for another. The caller holds a.mu.
func (a *attempt) checkIdentity(u use, outer *runningStep) error {
	if u.key != "" && u.turn > 1 {
		return brokenRule("%v is used twice. Give each use its own Key; to try a step again, give it Retry", u)
	}
	if u.key != "" {
		return nil
	}
	// The rules that nobody can accept come first, so that nobody accepts a repeated name in vain.
	return cmp.Or(a.checkNeedsNoKey(u, outer), a.checkRepetition(u))
}

func (a *attempt) checkNeedsNoKey(u use, outer *runningStep) error {
	if outer == nil && a.hasReadCheckpoint {
		remedy := giveKey
		if u.kind == "signal" {
			remedy += ", and KeylessSignals if its senders use no keys"
		}
		return brokenRule("%v has no key, but its handler has read the checkpoint, and may skip work. %s%s", u, remedy, a.wayPast("checkpoint"))
	}
	for ; outer != nil; outer = outer.outer {
		if outer.itemKey != "" {
			return brokenRule("%v has no key, but is inside %v, which has one. %s", u, outer.use(), giveKey)
		}
		if outer.resumesAt != "" {
			return brokenRule("%v has no key, but is inside %v, which has read its %s, and may skip work. %s%s",
				u, outer.use(), outer.resumesAt, giveKey, a.wayPast(outer.resumesAt))
		}
	}
	return nil
}

// checkRepetition lets a step's name be used again only in a job for which an operator has accepted that. It is a
// change of its own kind, so that replays must still reach the stored uses.
func (a *attempt) checkRepetition(u use) error {
	if u.kind != "step" {
		return nil
	}
	uses, change := a.steps.usesOf(u.name), "repeated:"+u.name
	switch {
	case uses.running:
		return brokenRule("%v is used again without a key while it is still running. %s, or another name", u, giveKey)
	case uses.hasGapAt(u.turn):
		return brokenRule("%v was used again without a key after it had failed, so its stored results may be those of other items. "+
			"Rerun the job from the step around it, or finish it on a worker of 0.10.0. See %s", u, storedWorkflowsPage)
	case u.turn == 1 || a.accepts(change):
		return nil
	case !a.isLoose():
		return brokenRule("%v is used twice without a key. %s, or another name", u, giveKey)
	}
	return &mismatch{change: change, message: fmt.Sprintf("%v is used twice without a key. %s, or another name. "+
		"To finish a job that has stored it without a key, keep that job's code, and accept the change. Each use then gets the "+
		"stored result with its number, which is right only if the order is the same. See %s", u, giveKey, storedWorkflowsPage)}
}

// isLoose tells whether the job's history shows that a handler which wasn't strict may have begun it.
func (a *attempt) isLoose() bool {
	return a.Waits != nil && a.Waits.IsLoose || slices.ContainsFunc(a.Steps, func(step storedStep) bool { return step.Turn > 1 })
}
