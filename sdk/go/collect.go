package orrery

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"time"
)

// Collect adds the payload as an item to a list, which runs as one job. The list takes items until that job starts
// or it is full. A submitted item gets the id and the result of its list's job.
type Collect struct {
	Key  string        // only items with the same key and options share a list, such as those of one user
	Wait time.Duration // the list is due this long after its first item
	Size int           // a list with so many items is due at once; default and maximum: 1,000

	// WholeList says that the payload is a whole list already, and makes an ordinary job of it. The other fields
	// have no effect beside it. For a JobType that collects, see [WholeList].
	WholeList bool

	// RequireKey, in a JobType, refuses items without a Key, which would all share one list.
	RequireKey bool
}

// Collected describes the list of a job whose items were collected.
type Collected struct {
	Key   string `json:"key"`
	Count int    `json:"count"`
	Size  int    `json:"size"` // the most items that it takes
	Open  bool   `json:"open"` // it still takes items
}

// listID matches the ids of collected lists. No other job's id has that form.
var listID = regexp.MustCompile(`^c[\w-]{43}@[^@/]+$`)

func errCommandOnItem(id string) error {
	return fmt.Errorf("orrery: this is the handle of an item, and a command would hit all items of its list %s. "+
		"To command the whole list, use the handle from JobType.Job", id)
}

// HandleList is [JobType.Handle] for a JobType with Collect. run always gets a list: a job from before
// the JobType had Collect is a list of one. An item that doesn't fit P, or that its Validate refuses, fails the job.
func (t JobType[P, R]) HandleList(run func(ctx context.Context, items []P) (R, error)) Handler {
	handler := newHandler(t, readItems[P], run)
	handler.takesLists = true
	return handler
}

// HandleListNoResult is [JobType.HandleList] for a function that returns only an error. The job's result is null.
func (t JobType[P, R]) HandleListNoResult(run func(ctx context.Context, items []P) error) Handler {
	return JobType[P, any](t).HandleList(func(ctx context.Context, items []P) (any, error) {
		return nil, run(ctx, items)
	})
}

// WholeList returns the JobType for submitting whole lists to a handler that collects. Those are ordinary jobs, so
// they can also have an ID or a Delay, and be children, undos, or jobs of flows and schedules.
//
//	job, err := orrery.WholeList(digest).Submit(ctx, client, events, nil)
func WholeList[P, R any](t JobType[P, R]) JobType[[]P, R] {
	t.Collect = &Collect{WholeList: true}
	return JobType[[]P, R](t)
}

func readItems[P any](text string) ([]P, error) {
	texts, err := decode[[]json.RawMessage]([]byte(text))
	if err != nil {
		return nil, err
	}
	items := make([]P, len(texts))
	for i, text := range texts {
		if items[i], err = readPayload[P](string(text)); err != nil {
			return nil, fmt.Errorf("item %d: %w", i, err)
		}
	}
	return items, nil
}

// payloadOf returns the JSON text that the handler reads. For one that collects, that is always a list.
func (h Handler) payloadOf(a *assignment) string {
	if h.takesLists && !a.IsList {
		return "[" + a.Payload + "]"
	}
	return a.Payload
}

// checkCollect refuses a handler whose function and declaration disagree about lists.
func (h Handler) checkCollect() error {
	switch _, isDeclared := h.declaration["collect"]; {
	case isDeclared && !h.takesLists:
		return fmt.Errorf("orrery: the handler %q has Collect, so it gets lists; make it with HandleList", h.name)
	case h.takesLists && !isDeclared:
		return fmt.Errorf("orrery: the handler %q was made with HandleList; set Collect in its JobType", h.name)
	}
	return nil
}

// withDeclared fills in what c lacks, as a node does once a worker has declared the rule. Both may be nil.
func (c *Collect) withDeclared(declared *Collect) *Collect {
	if c == nil || declared == nil {
		return cmp.Or(c, declared)
	}
	return &Collect{
		Key: c.Key, Wait: cmp.Or(c.Wait, declared.Wait), Size: cmp.Or(c.Size, declared.Size),
		RequireKey: c.RequireKey || declared.RequireKey, WholeList: c.WholeList || declared.WholeList,
	}
}

// value returns the option of a submission. A required key that is missing is null, which every node refuses.
func (c *Collect) value() any {
	if c.RequireKey {
		return c.with(object{"key": nil})
	}
	return c.with(object{})
}

// declaration returns the option of a handler.
func (c *Collect) declaration() any {
	if c.RequireKey {
		return c.with(object{"requireKey": true})
	}
	return c.with(object{})
}

// with returns the option as the API takes it: these fields, and over them those that are set.
func (c *Collect) with(fields object) any {
	if c.WholeList {
		return false
	}
	set(fields, "key", c.Key)
	set(fields, "wait", millis(c.Wait))
	set(fields, "size", c.Size)
	return fields
}
