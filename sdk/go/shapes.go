package orrery

import (
	"cmp"
	"encoding"
	"encoding/json"
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"
)

// shape is how encoding/json treats a type.
type shape struct {
	writesItself        bool
	pointerWritesItself bool
	isOpaque            bool // a struct whose fields are all unexported
	advice              string
	fields              []jsonField
	promotion           []jsonField // if the method that writes it is an embedded field's: that field, and those it drops
}

// jsonField is a field that is meant to be written.
type jsonField struct {
	reflect.StructField
	key        string
	isTagged   bool // its key is from its tag
	omitsZero  bool
	whyDropped string // empty if it is written
}

var (
	shapes   sync.Map // by reflect.Type
	timeType = reflect.TypeFor[time.Time]()
)

// writer finds one of the methods with which a type can write itself.
type writer func(reflect.Type) (reflect.Method, bool)

// writers are in the order in which encoding/json prefers them. With constant names, the linker can still
// drop a program's unused methods.
var writers = []writer{
	// Its interface is in encoding/json/v2, which a program with GOEXPERIMENT=nojsonv2 can't import.
	func(t reflect.Type) (reflect.Method, bool) { return t.MethodByName("MarshalJSONTo") },
	func(t reflect.Type) (reflect.Method, bool) {
		method, _ := t.MethodByName("MarshalJSON")
		return method, t.Implements(reflect.TypeFor[json.Marshaler]())
	},
	func(t reflect.Type) (reflect.Method, bool) {
		method, _ := t.MethodByName("AppendText")
		return method, t.Implements(reflect.TypeFor[encoding.TextAppender]())
	},
	func(t reflect.Type) (reflect.Method, bool) {
		method, _ := t.MethodByName("MarshalText")
		return method, t.Implements(reflect.TypeFor[encoding.TextMarshaler]())
	},
}

func (w writer) isIn(t reflect.Type) bool {
	_, ok := w(t)
	return ok
}

// writerOf returns nil if t doesn't write itself.
func writerOf(t reflect.Type) writer {
	for _, w := range writers {
		if w.isIn(t) {
			return w
		}
	}
	return nil
}

func shapeOf(t reflect.Type) *shape {
	if known, ok := shapes.Load(t); ok {
		return known.(*shape)
	}
	s := &shape{writesItself: writerOf(t) != nil, pointerWritesItself: writerOf(reflect.PointerTo(t)) != nil}
	if t.Kind() == reflect.Struct {
		all, hasExported := fieldsOf(t, nil, nil)
		s.isOpaque = !hasExported && t.NumField() > 0 && t.PkgPath() != "sync" // a lock that is held is no data
		s.fields, s.promotion = withoutHidden(all), promotionOf(t, all)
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

// fieldsOf includes the fields of embedded structs, which JSON has in their place. t is at index, within outer.
func fieldsOf(t reflect.Type, index []int, outer []reflect.Type) (fields []jsonField, hasExported bool) {
	if slices.Contains(outer, t) {
		return nil, false
	}
	for i := range t.NumField() {
		field := t.Field(i)
		field.Index = append(slices.Clone(index), i)
		tag, inner := field.Tag.Get("json"), field.Type
		if inner.Kind() == reflect.Pointer {
			inner = inner.Elem()
		}
		name, options, _ := strings.Cut(tag, ",")
		asksToEmbed := field.IsExported() && slices.Contains(strings.Split(options, ","), "embed")
		isEmbedded := (field.Anonymous || asksToEmbed) && inner.Kind() == reflect.Struct
		if isEmbedded && name == "" {
			promoted, has := fieldsOf(inner, field.Index, append(outer, t))
			fields, hasExported = append(fields, promoted...), hasExported || has
		} else if field.IsExported() || isEmbedded {
			hasExported = true
			if tag != "-" {
				fields = append(fields, jsonField{
					StructField: field, key: cmp.Or(name, field.Name), isTagged: name != "", omitsZero: strings.Contains(options, "omitzero"),
				})
			}
		}
	}
	return fields, hasExported
}

// withoutHidden applies JSON's rules to fields of the same key: the least nested one wins, then one with
// a tag. If several are left, JSON writes none of them.
func withoutHidden(all []jsonField) (fields []jsonField) {
	rank := func(field jsonField) int {
		if field.isTagged {
			return 2 * len(field.Index)
		}
		return 2*len(field.Index) + 1
	}
	for _, field := range all {
		isHidden := false
		for _, other := range all {
			if other.key == field.key && !slices.Equal(other.Index, field.Index) {
				isHidden = isHidden || rank(other) < rank(field)
				if rank(other) == rank(field) {
					field.whyDropped = fmt.Sprintf("would be left out, because two fields have the key %q: give one another key in its tag", field.key)
				}
			}
		}
		if !isHidden {
			fields = append(fields, field)
		}
	}
	return fields
}

// promotionOf returns nil unless t is written by a method that it has from an embedded field.
func promotionOf(t reflect.Type, all []jsonField) []jsonField {
	w := writerOf(reflect.PointerTo(t))
	if w == nil {
		return nil
	}
	for i := range t.NumField() {
		embedded := t.Field(i)
		hasMethod := w.isIn(embedded.Type) || w.isIn(reflect.PointerTo(embedded.Type))
		if !embedded.Anonymous || !hasMethod || !w.isPromoted(t) {
			continue
		}
		fields := []jsonField{{StructField: embedded}}
		for _, field := range all {
			if field.Index[0] != i {
				field.whyDropped = fmt.Sprintf("would be left out, because the embedded %s writes all of %s: give that field a name", embedded.Type, t)
				fields = append(fields, field)
			}
		}
		return fields
	}
	return nil
}

// isPromoted tells whether the compiler has written this method of t, which reflect can't say.
func (w writer) isPromoted(t reflect.Type) bool {
	method, ok := w(t)
	if !ok {
		method, _ = w(reflect.PointerTo(t))
	}
	function := runtime.FuncForPC(method.Func.Pointer())
	if function == nil {
		return false
	}
	file, _ := function.FileLine(function.Entry())
	return file == "<autogenerated>"
}
