package orrery

import "strings"

// items follows the keys of an attempt's waits and outer steps, to tell the items of a loop apart. The attempt's
// mutex guards it.
type items struct {
	firstUses map[string]itemUse          // by key
	keys      map[useName]map[string]bool // with which each name was used
	names     map[useName]int             // the number of each name's first use
	// For each key that the handler has come back to: the number of the first use of the name with which it did.
	returns map[string]int
	lastKey string // if its use was on the handler's goroutine
}

// useName is the kind of a use, and its name without the key.
type useName struct{ kind, name string }

type itemUse struct {
	useName
	number int // as in stepErrors.uses
}

func (u use) withoutKey() useName {
	return useName{u.kind, strings.TrimSuffix(u.name, keyed("", u.key))}
}

func (i *items) noteUse(u use, number int, from caller) {
	if u.key == "" {
		return
	}
	if i.keys == nil {
		i.firstUses, i.keys = map[string]itemUse{}, map[useName]map[string]bool{}
		i.names, i.returns = map[useName]int{}, map[string]int{}
	}
	name := u.withoutKey()
	if i.keys[name] == nil {
		i.keys[name], i.names[name] = map[string]bool{}, number
	}
	if _, isKnown := i.firstUses[u.key]; !isKnown {
		i.firstUses[u.key] = itemUse{name, number}
	} else if from.onHandler && u.key != i.lastKey && !i.keys[name][u.key] {
		i.returns[u.key] = max(i.returns[u.key], i.names[name])
	}
	i.keys[name][u.key] = true
	if i.lastKey = ""; from.onHandler {
		i.lastKey = u.key
	}
}

// hasOtherKey tells whether the kind and name of u were used with another key.
func (i *items) hasOtherKey(u use) bool {
	keys := i.keys[u.withoutKey()]
	return len(keys) > 1 || len(keys) == 1 && !keys[u.key]
}

// isOtherItem tells whether later work belongs to another item than the failed step, and so doesn't build on its
// error: both are in goroutines, or its key begins the next round of a loop. Coming back to a key with a new name
// is a clean-up.
func (i *items) isOtherItem(f *failedStep, key string, from caller) bool {
	if f.itemKey == "" || key == "" || key == f.itemKey {
		return false
	}
	first := i.firstUses[key]
	isRound := first.number > f.uses && i.keys[first.useName][f.itemKey] && i.returns[key] <= f.uses
	return isRound || !f.from.onHandler && !from.onHandler
}
