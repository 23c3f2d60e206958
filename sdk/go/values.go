package orrery

import (
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode/utf8"
)

// This file refuses the values that encoding/json would change without an error.

// encodeValue is encode for a user's value.
func encodeValue(value any) ([]byte, error) {
	text, err := encode(value) // also refuses cycles, on which findLoss would never end
	if err != nil {
		return nil, err
	}
	if found := findLoss(reflect.ValueOf(value)); found != nil {
		return nil, found
	}
	if !utf8.Valid(text) { // from a json.RawMessage or a method MarshalJSON
		return nil, errors.New("the value " + notUTF8)
	}
	return text, nil
}

const notUTF8 = "has text that is not UTF-8: use []byte for binary data, or strings.ToValidUTF8"

// loss is a part of a value that wouldn't arrive as it is.
type loss struct{ path, why string }

func (l *loss) Error() string {
	if l.path == "" {
		return "the value " + l.why
	}
	return strings.TrimPrefix(l.path, ".") + " " + l.why
}

func (l *loss) within(path string) *loss { return &loss{path + l.path, l.why} }

// findLoss visits what encoding/json writes of v.
func findLoss(v reflect.Value) *loss {
	if v.Kind() == reflect.Interface {
		v = v.Elem()
	}
	if v.Kind() == reflect.Pointer {
		return findLoss(v.Elem())
	}
	if !v.IsValid() || isScalar(v.Kind()) {
		return nil
	}
	shape := shapeOf(v.Type())
	switch {
	case v.Type() == timeType && v.CanInterface():
		if _, offset := v.Interface().(time.Time).Zone(); offset%60 != 0 {
			return &loss{why: "is a time whose zone has an offset with seconds, which JSON drops: send its UTC()"}
		}
		return nil
	case shape.writesItself || shape.pointerWritesItself && v.CanAddr():
		return nil
	case shape.isOpaque && !v.IsZero():
		return &loss{why: fmt.Sprintf("would arrive as {}, because %s has no exported fields: %s", v.Type(), shape.advice)}
	}
	return findLossInParts(v, shape)
}

func findLossInParts(v reflect.Value, shape *shape) *loss {
	switch v.Kind() {
	case reflect.String:
		if !utf8.ValidString(v.String()) {
			return &loss{why: notUTF8}
		}
	case reflect.Struct:
		for _, field := range shape.fields {
			part, err := v.FieldByIndexErr(field.Index)
			if err != nil || field.omitsZero && saysItIsZero(part) { // err: it is in a nil embedded pointer
				continue
			}
			if found := findLoss(part); found != nil {
				return found.within("." + field.Name)
			}
		}
	case reflect.Map:
		for entry := v.MapRange(); entry.Next(); {
			key := entry.Key()
			if found := findLoss(key); found != nil {
				return &loss{why: "has a key that " + found.why}
			}
			if found := findLoss(entry.Value()); found != nil {
				return found.within("." + cut(fmt.Sprint(key), 40))
			}
		}
	case reflect.Slice, reflect.Array:
		if isScalar(v.Type().Elem().Kind()) {
			return nil
		}
		for i := range v.Len() {
			if found := findLoss(v.Index(i)); found != nil {
				return found.within(fmt.Sprintf("[%d]", i))
			}
		}
	}
	return nil
}

func isScalar(kind reflect.Kind) bool { return kind >= reflect.Bool && kind <= reflect.Float64 }

func saysItIsZero(v reflect.Value) bool {
	if v.IsZero() || !v.CanInterface() || v.Kind() == reflect.Interface {
		return v.IsZero()
	}
	zeroer, ok := v.Interface().(interface{ IsZero() bool })
	return ok && zeroer.IsZero()
}

// shape is how encoding/json treats a type.
type shape struct {
	writesItself        bool
	pointerWritesItself bool
	isOpaque            bool // a struct whose fields are all unexported
	advice              string
	fields              []writtenField
}

type writtenField struct {
	reflect.StructField
	omitsZero bool
}

var (
	shapes   sync.Map // by reflect.Type
	timeType = reflect.TypeFor[time.Time]()
)

func shapeOf(t reflect.Type) *shape {
	if known, ok := shapes.Load(t); ok {
		return known.(*shape)
	}
	s := &shape{writesItself: writesItself(t), pointerWritesItself: writesItself(reflect.PointerTo(t))}
	if t.Kind() == reflect.Struct {
		s.fields, s.isOpaque = writtenFieldsOf(t)
	}
	switch {
	case s.pointerWritesItself:
		s.advice = "send a pointer to it, which has a method that writes it"
	case reflect.PointerTo(t).Implements(reflect.TypeFor[error]()):
		s.advice = "send the text of an error, which its method Error returns"
	default:
		s.advice = "export them, or add the methods MarshalJSON and UnmarshalJSON"
	}
	shapes.Store(t, s)
	return s
}

func writesItself(t reflect.Type) bool {
	return t.Implements(reflect.TypeFor[json.Marshaler]()) || t.Implements(reflect.TypeFor[encoding.TextMarshaler]())
}

// writtenFieldsOf includes the fields of embedded structs, which JSON has in their place.
func writtenFieldsOf(t reflect.Type) (fields []writtenField, isOpaque bool) {
	isOpaque = t.NumField() > 0 && t.PkgPath() != "sync" // a lock that is held is no data
	var whole []int                                      // the index of the last field that isn't replaced by its own fields
	for _, field := range reflect.VisibleFields(t) {
		if whole != nil && len(field.Index) > len(whole) && slices.Equal(field.Index[:len(whole)], whole) {
			continue
		}
		tag, inner := field.Tag.Get("json"), field.Type
		if inner.Kind() == reflect.Pointer {
			inner = inner.Elem()
		}
		name, options, _ := strings.Cut(tag, ",")
		isEmbedded := field.Anonymous && inner.Kind() == reflect.Struct
		if isEmbedded && name == "" {
			continue
		}
		whole = field.Index
		if field.IsExported() || isEmbedded {
			isOpaque = false
			if tag != "-" {
				fields = append(fields, writtenField{field, strings.Contains(options, "omitzero")})
			}
		}
	}
	return fields, isOpaque
}
