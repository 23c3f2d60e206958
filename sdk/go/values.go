package orrery

import (
	"context"
	"encoding"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"sync"
	"time"
	"unicode/utf8"
)

// This file finds the values that encoding/json would change without an error. One that is passed to a
// call is refused. One that is returned comes after the work, so it is stored, with a line in the log.

const (
	lossesNamedMax = 5
	searchDepthMax = 10_000 // encoding/json reads nothing deeper
	notUTF8        = "has text that is not UTF-8: use []byte for binary data, or strings.ToValidUTF8"
)

// encodeValue is encode for a user's value. If the error is a loss, it returns the text too.
func encodeValue(value any) ([]byte, error) {
	search := lossSearch{wanted: 1}
	text, err := search.encode(value)
	if len(search.found) > 0 {
		return text, search.found[0]
	}
	return text, err
}

// storable returns a value that a handler passes on as JSON text, also with an error that is a loss.
func storable(what string, value any) (string, error) {
	text, err := encodeValue(value)
	return string(text), unstorable(what, err)
}

// storableResult returns what a handler or a step has returned as JSON text, and logs its losses.
func storableResult(ctx context.Context, what string, value any) (string, error) {
	a, _ := ctx.Value(attemptKey{}).(*attempt)
	if a == nil { // middleware has replaced the context, so there is no log
		return storable(what, value)
	}
	search := lossSearch{wanted: lossesNamedMax, logged: &a.worker.lossyTypes}
	text, err := search.encode(value)
	if len(search.found) > 0 {
		losses := make([]string, len(search.found))
		for i, found := range search.found {
			losses[i] = found.Error()
		}
		a.worker.queueLogLine(a, what+" is stored without some of its data: "+strings.Join(losses, "; "))
	}
	return string(text), unstorable(what, err)
}

// unstorable is permanent, because another attempt wouldn't mend the value.
func unstorable(what string, err error) error {
	if err == nil {
		return nil
	}
	return Permanent(fmt.Errorf("%s can't be stored as JSON: %w", what, err))
}

// unlessRepeated drops a loss in a call that an earlier attempt has made, perhaps under version 0.3.0,
// which refused none.
func unlessRepeated(err error, isRepeated bool) error {
	if isRepeated && asError[*loss](err) != nil {
		return nil
	}
	return err
}

// loss is a part of a value that wouldn't arrive as it is.
type loss struct{ path, why string }

func (l *loss) Error() string {
	if l.path == "" {
		return "the value " + l.why
	}
	return strings.TrimPrefix(l.path, ".") + " " + l.why
}

// lossSearch visits what encoding/json writes of one value.
type lossSearch struct {
	wanted int
	logged *sync.Map // if set: the types without exported fields that were found beside other data
	found  []*loss
	err    error // why the value must not be written at all
}

// place is where in the value a search is.
type place struct {
	depth        int
	isBesideData bool
}

func (p place) among(parts int) place { return place{p.depth + 1, p.isBesideData || parts > 1} }

func (s *lossSearch) encode(value any) ([]byte, error) {
	text, err := encode(value) // also refuses cycles
	if err != nil {
		return nil, err
	}
	s.visit(reflect.ValueOf(value), place{})
	if s.err != nil {
		s.found = nil
		return nil, s.err
	}
	if !utf8.Valid(text) { // from a json.RawMessage or a method MarshalJSON
		s.add("", notUTF8)
	}
	return text, nil
}

func (s *lossSearch) isOver() bool { return s.err != nil || len(s.found) >= s.wanted }

func (s *lossSearch) add(path, why string) { s.found = append(s.found, &loss{path, why}) }

// visitPart returns the losses in v, for the caller to complete their paths.
func (s *lossSearch) visitPart(v reflect.Value, at place) []*loss {
	before := len(s.found)
	s.visit(v, at)
	return s.found[before:]
}

func (s *lossSearch) visit(v reflect.Value, at place) {
	if at.depth > searchDepthMax {
		s.wanted = 0
	}
	if v.Kind() == reflect.Interface {
		v = v.Elem()
	}
	if s.isOver() || !v.IsValid() || isScalar(v.Kind()) {
		return
	}
	if v.Kind() == reflect.Pointer {
		s.visit(v.Elem(), at.among(1))
		return
	}
	switch shape := shapeOf(v.Type()); {
	case v.Type() == timeType && v.CanInterface():
		if _, offset := v.Interface().(time.Time).Zone(); offset%60 != 0 {
			s.add("", "is a time whose zone has an offset with seconds, which JSON drops: send its UTC()")
		}
	case shape.writesItself || shape.pointerWritesItself && v.CanAddr():
		s.visitFields(v, shape.promotion, at)
	case shape.isOpaque:
		if !v.IsZero() && !(at.isBesideData && s.wasLogged(v.Type())) {
			s.add("", fmt.Sprintf("would arrive as {}, because %s has no exported fields: %s", v.Type(), shape.advice))
		}
	case v.Kind() == reflect.Struct:
		s.visitFields(v, shape.fields, at)
	default:
		s.visitContents(v, at)
	}
}

// wasLogged is false only once for each type: libraries put such structs into all that they return.
func (s *lossSearch) wasLogged(t reflect.Type) bool {
	if s.logged == nil {
		return false
	}
	_, was := s.logged.LoadOrStore(t, true)
	return was
}

func (s *lossSearch) visitFields(v reflect.Value, fields []jsonField, at place) {
	for _, field := range fields {
		part, err := v.FieldByIndexErr(field.Index)
		switch {
		case s.isOver() || err != nil || field.omitsZero && saysItIsZero(part): // err: it is in a nil embedded pointer
		case field.whyDropped == "":
			for _, found := range s.visitPart(part, at.among(len(fields))) {
				found.path = "." + field.Name + found.path
			}
		case !part.IsZero():
			s.add("."+field.Name, field.whyDropped)
		}
	}
}

func (s *lossSearch) visitContents(v reflect.Value, at place) {
	switch v.Kind() {
	case reflect.String:
		if !utf8.ValidString(v.String()) {
			s.add("", notUTF8)
		}
	case reflect.Map:
		if v.Len() > 0 && !isKeyType(v.Type().Key()) {
			s.err = &json.UnsupportedTypeError{Type: v.Type()}
		}
		for entry := v.MapRange(); !s.isOver() && entry.Next(); {
			key := entry.Key()
			for _, found := range s.visitPart(key, at.among(1)) {
				found.path, found.why = "", "has a key that "+found.why
			}
			for _, found := range s.visitPart(entry.Value(), at.among(v.Len())) {
				found.path = "." + cut(fmt.Sprint(key), 40) + found.path
			}
		}
	case reflect.Slice, reflect.Array:
		if isScalar(v.Type().Elem().Kind()) {
			return
		}
		for i := 0; !s.isOver() && i < v.Len(); i++ {
			for _, found := range s.visitPart(v.Index(i), at.among(1)) {
				found.path = fmt.Sprintf("[%d]%s", i, found.path)
			}
		}
	}
}

func isScalar(kind reflect.Kind) bool { return kind >= reflect.Bool && kind <= reflect.Float64 }

// isKeyType is false for floats, pointers and interfaces without MarshalText. encoding/json writes them as keys, but
// two of them may get the same text, as 1 and "1" do.
func isKeyType(t reflect.Type) bool {
	kind := t.Kind()
	return kind == reflect.String || kind >= reflect.Int && kind <= reflect.Uintptr || t.Implements(reflect.TypeFor[encoding.TextMarshaler]())
}

func saysItIsZero(v reflect.Value) bool {
	if v.IsZero() || !v.CanInterface() || v.Kind() == reflect.Interface {
		return v.IsZero()
	}
	zeroer, ok := v.Interface().(interface{ IsZero() bool })
	return ok && zeroer.IsZero()
}
