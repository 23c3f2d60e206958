package workflows

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"net/netip"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"orrery"
)

// record has the kinds of fields that applications send.
type record struct {
	audit
	Text    string
	Int     int64
	Uint    uint64 `json:",string"`
	Float   float64
	Small   float32
	Number  json.Number `json:",omitempty"`
	Big     *big.Int
	Bytes   []byte
	Raw     json.RawMessage `json:",omitempty"`
	At      time.Time
	Address netip.Addr
	ByID    map[int64]string
	ByName  map[string]*record
	Parts   []record
	Any     any
	Nothing struct{}
}

type audit struct{ By string }

type sealed struct{ cents int }

// maker makes random values. flaws counts the parts that JSON can't carry.
type maker struct {
	*rand.Rand
	flawChance float64
	flaws      int
}

func pick[T any](m *maker, values ...T) T { return values[m.IntN(len(values))] }

// pickOr returns good, or now and then one of bad.
func pickOr[T any](m *maker, good T, bad ...T) T {
	if m.Float64() >= m.flawChance {
		return good
	}
	m.flaws++
	return pick(m, bad...)
}

func (m *maker) text() (text string) {
	for range m.IntN(4) {
		text += pick(m, "a", "\x00", "\"\\", "\n\r\t", "<&>", "\u2028", "\ufffd", "ü", "💥", `\u0000`, "__proto__", "payload", "7", " ")
	}
	return pickOr(m, text, text+"\xff", "\xed\xa0\x80", "ü"[:1]+text)
}

func (m *maker) number() json.Number {
	return json.Number(pick(m, "1.10", "-0.0", "1e400", "1E-400", "0.1234567890123456789012", fmt.Sprint(m.Uint64(), "1"), "7"))
}

// any makes what an `any` is read as.
func (m *maker) any(depth int) any {
	switch kind := m.IntN(6); {
	case m.Float64() < m.flawChance:
		m.flaws++
		var count atomic.Int64
		count.Add(1)
		return pick[any](m, errDeclined, fmt.Errorf("a: %w", errDeclined), sealed{1}, &sealed{1}, *big.NewInt(5), &count,
			map[float64]int{1: 1}, map[bool]int{true: 1}, map[string]big.Int{"a": *big.NewInt(5)}, complex(1, 1), make(chan int))
	case kind == 0 && depth > 0:
		return []any{m.any(depth - 1), m.any(depth - 1)}
	case kind == 1 && depth > 0:
		return map[string]any{m.text(): m.any(depth - 1)}
	case kind == 2:
		return m.text()
	default:
		return pick[any](m, nil, true, m.number())
	}
}

func (m *maker) record(depth int) record {
	zone := pickOr(m, time.FixedZone("", pick(m, 0, 5*3600+2700, -12*3600)), time.FixedZone("LMT", 3208))
	r := record{
		audit:   audit{m.text()},
		Text:    m.text(),
		Int:     pick(m, m.Int64(), math.MinInt64, 1<<53+1),
		Uint:    m.Uint64(),
		Float:   pickOr(m, pick(m, m.NormFloat64(), 1e21, 5e-324, math.MaxFloat64, 100), math.NaN(), math.Inf(-1)),
		Small:   m.Float32(),
		Number:  pickOr(m, m.number(), "NaN", "1,5"),
		Big:     new(big.Int).Lsh(big.NewInt(m.Int64()|1), 100),
		Bytes:   pick(m, nil, []byte{}, []byte{0, 0xff, 0xfe}),
		Raw:     json.RawMessage(pickOr(m, pick(m, `{"2":1.0,"1":[]}`, `"x"`), "\"\xff\"", "{")),
		At:      pickOr(m, time.Unix(m.Int64N(1<<33), m.Int64N(1e9)), time.Unix(1<<40, 0)).In(zone),
		Address: pick(m, netip.Addr{}, netip.IPv6Loopback()),
		ByID:    pick(m, nil, map[int64]string{}),
		Any:     m.any(2),
	}
	if depth > 0 {
		inner := m.record(depth - 1)
		r.ByID = map[int64]string{-m.Int64(): m.text(), 10: "", 9: ""}
		r.ByName = map[string]*record{m.text(): &inner, "none": nil}
		r.Parts = []record{m.record(depth - 1)}
	}
	return r
}

// isSame compares times by their instant and their offset, as JSON has no names of zones.
func isSame(one, other record) bool {
	if one.At.Format(time.RFC3339Nano) != other.At.Format(time.RFC3339Nano) || !one.At.Equal(other.At) ||
		len(one.Parts) != len(other.Parts) || len(one.ByName) != len(other.ByName) {
		return false
	}
	for i, part := range one.Parts {
		if !isSame(part, other.Parts[i]) {
			return false
		}
	}
	for name, part := range one.ByName {
		if twin, has := other.ByName[name]; !has || (part == nil) != (twin == nil) || part != nil && !isSame(*part, *twin) {
			return false
		}
	}
	one.At, one.Parts, one.ByName = other.At, other.Parts, other.ByName
	return reflect.DeepEqual(one, other)
}

func TestAValueArrivesAsItWasSentOrIsRefusedOrIsNamedInTheLog(t *testing.T) {
	const seeds = 80
	s := newScene(t)
	valueOf := func(seed int) (value record, isSendable bool) {
		m := &maker{Rand: rand.New(rand.NewPCG(uint64(seed), 1)), flawChance: 0.02}
		value = m.record(1)
		return value, m.flaws == 0
	}
	judge := func(seed int, route string, got record, err error) {
		want, isSendable := valueOf(seed)
		if isSendable != (err == nil) || isSendable && !isSame(got, want) {
			t.Errorf("seed %d, %s: got %+v and the error %v\nsent %+v", seed, route, got, err, want)
		}
	}
	echo := orrery.JobType[record, record]{Name: "echo-" + s.id}
	main := orrery.JobType[int, record]{Name: "main-" + s.id}
	s.handlers = []orrery.Handler{
		echo.Handle(func(_ context.Context, payload record) (record, error) { return payload, nil }),
		main.Handle(func(ctx context.Context, seed int) (record, error) {
			value, isSendable := valueOf(seed)
			got, err := orrery.Step(ctx, "step", func(context.Context) (record, error) { return value, nil })
			if isSendable {
				judge(seed, "step", got, err)
				got, err = echo.Call(ctx, value, nil)
				judge(seed, "child", got, err)
				got, err = orrery.WaitFor[record](ctx, "go", nil)
				judge(seed, "signal", got, err)
			}
			return value, nil
		}),
	}
	s.replaceWorker()
	t.Cleanup(s.stopWorker)

	ctx, cancel := context.WithTimeout(t.Context(), hangsAfter)
	defer cancel()
	var all sync.WaitGroup
	for seed := range seeds {
		all.Go(func() {
			value, isSendable := valueOf(seed)
			s.note(fmt.Sprint(isSendable))
			var got record
			echoed, err := echo.Submit(ctx, s.client, value, nil)
			if err == nil {
				got = must(echoed.Result(ctx))
			}
			judge(seed, "payload", got, err)

			job := must(main.Submit(ctx, s.client, seed, nil))
			if err := job.Signal(ctx, "go", value, nil); !isSendable {
				equal(t, strings.Contains(fmt.Sprint(err), "can't be sent as JSON"), true)
			}
			got, err = job.Result(ctx)
			if isSendable || err != nil {
				judge(seed, "result", got, err)
			} else if log := strings.Join(must(job.Logs(ctx)), "\n"); strings.Contains(log, `step "step" is stored without`) {
				s.note("logged")
			} else {
				// Only a struct without exported fields may go unnamed, once it is in another job's log.
				contains(t, fmt.Sprint(job.Signal(ctx, "go", value, nil)), "has no exported fields")
			}
		})
	}
	all.Wait()
	equal(t, min(s.count("true"), s.count("false")) > seeds/5, true)
	equal(t, s.count("logged") > 0, true)
}

func TestARefusalNamesTheFieldAndWhatToDo(t *testing.T) {
	s := newScene(t)
	submit := func(payload any) error {
		_, err := orrery.JobType[any, any]{Name: "noop"}.Submit(t.Context(), s.client, payload, nil)
		return err
	}
	type invoice struct{ Total big.Int }
	for message, payload := range map[string]any{
		"payload.Parts[1].By has text that is not UTF-8: use []byte":                                         record{Parts: []record{{}, {audit: audit{"\xff"}}}},
		"payload has a key that has text that is not UTF-8":                                                  map[string]int{"\xff": 1},
		"payload.Total would arrive as {}, because big.Int has no exported fields: send a pointer":           invoice{*big.NewInt(1)},
		"payload.cause would arrive as {}, because errors.errorString has no exported fields: send the text": map[string]any{"cause": errors.New("no")},
		"payload is a time whose zone has an offset with seconds":                                            time.Time{}.In(time.FixedZone("LMT", 3208)),
	} {
		contains(t, fmt.Sprint(submit(payload)), message)
	}

	usual := &struct {
		Lock    sync.Mutex
		Total   big.Int
		Empty   sealed
		Skipped error     `json:"-"`
		Never   time.Time `json:",omitzero"`
		cache   string
	}{Total: *big.NewInt(1), Skipped: errDeclined, Never: time.Time{}.In(time.FixedZone("LMT", 3208)), cache: "\xff"}
	usual.Lock.Lock()
	defer usual.Lock.Unlock()
	equal(t, submit(usual), nil)
}
