package orrery

import (
	"encoding/json/jsontext"
	"testing"
)

type appended struct{ text string }

func (a appended) AppendText(b []byte) ([]byte, error) { return append(b, a.text...), nil }

// notAppended has the name of that method, but not its signature.
type notAppended struct{ text string }

func (n notAppended) AppendText(more string) string { return n.text + more }

type streamed struct{ text string }

func (s streamed) MarshalJSONTo(encoder *jsontext.Encoder) error {
	return encoder.WriteToken(jsontext.String(s.text))
}

type streamedByPointer struct{ text string }

func (s *streamedByPointer) MarshalJSONTo(encoder *jsontext.Encoder) error {
	return encoder.WriteToken(jsontext.String(s.text))
}

// overruled has a method that encoding/json ignores, because it prefers that of the embedded field.
type overruled struct {
	streamed
	Who string
}

func (overruled) MarshalJSON() ([]byte, error) { return []byte("0"), nil }

func TestEveryMethodThatWritesAValueCounts(t *testing.T) {
	expectEncoded(t, streamed{"a"}, `"a"`)
	expectEncoded(t, appended{"a"}, `"a"`)
	expectEncoded(t, &streamedByPointer{"a"}, `"a"`)
	expectEncoded(t, streamedByPointer{"a"}, "the value would arrive as {}, because orrery.streamedByPointer has no exported fields: send a pointer")
	expectEncoded(t, notAppended{"a"}, "the value would arrive as {}")
	expectEncoded(t, overruled{Who: "ann"}, "Who would be left out, because the embedded orrery.streamed writes all")
	expectEncoded(t, struct {
		appended
		Who string
	}{Who: "ann"}, "Who would be left out, because the embedded orrery.appended writes all")
}

func TestAFieldWithTheOptionEmbedCountsAsEmbedded(t *testing.T) {
	type customer struct{ ID int }
	expectEncoded(t, struct {
		Buyer customer `json:",embed"`
	}{customer{1}}, `{"ID":1}`)
	expectEncoded(t, struct {
		Buyer  customer `json:",embed"`
		Seller customer `json:",embed"`
	}{customer{1}, customer{2}}, `ID would be left out, because two fields have the key "ID"`)
}
