package query

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"raftbank/internal/core/wire"
)

// Pace says how long a query can keep a server busy, and so how a client waits for it.
type Pace uint8

// The paces.
const (
	Quick  Pace = iota // the usual deadline
	Scan               // slow, with the usual deadline
	Report             // slow, with the deadline of an audit
)

// paces has every declared kind. It does not change after the package is initialized.
var paces = map[wire.QueryKind]Pace{}

// Numbers returns the numbers of all kinds, in ascending order.
func Numbers() []wire.QueryKind { return slices.Sorted(maps.Keys(paces)) }

// IsSlow reports whether a request can keep a server busy for long, because it scans the history
// or all accounts. A copy that is sent to the same server would only queue up behind it.
func IsSlow(m wire.Message) bool {
	switch m := m.(type) {
	case *wire.AuditRequest:
		return m.Step == wire.AuditCollect
	case *wire.QueryRequest:
		return paces[m.Kind] != Quick
	}
	return false
}

// Kind is a kind of query with the arguments A and the answer R.
type Kind[A, R any] struct {
	Number wire.QueryKind
	fields []field
}

// field has the indexes of one argument in its struct and in wire.QueryRequest.
type field struct{ arg, wire []int }

func declare[A, R any](number wire.QueryKind, pace Pace) Kind[A, R] {
	if _, used := paces[number]; used {
		panic(fmt.Sprintf("query: kind %d is declared twice", number))
	}
	paces[number] = pace
	k := Kind[A, R]{Number: number}
	for _, arg := range reflect.VisibleFields(reflect.TypeFor[A]()) {
		if arg.Anonymous {
			continue
		}
		carrier, ok := reflect.TypeFor[wire.QueryRequest]().FieldByName(cmp.Or(arg.Tag.Get("in"), arg.Name))
		if !ok {
			panic(fmt.Sprintf("query: no field of a request carries %s of kind %d", arg.Name, number))
		}
		k.fields = append(k.fields, field{arg.Index, carrier.Index})
	}
	return k
}

// With returns the request with some arguments.
func (k Kind[A, R]) With(args A) Request[R] {
	m := wire.QueryRequest{Kind: k.Number}
	for _, f := range k.fields {
		from := reflect.ValueOf(&args).Elem().FieldByIndex(f.arg)
		to := reflect.ValueOf(&m).Elem().FieldByIndex(f.wire)
		if o, ok := from.Addr().Interface().(*wire.AccountOptions); ok {
			from = reflect.ValueOf(o.Encode())
		}
		assign(to, from)
	}
	return Request[R]{m}
}

// Args returns the arguments of a request of this kind. It parses no text, so it is cheap enough
// for a server to call before it has charged the request to the caller's quota.
func (k Kind[A, R]) Args(m *wire.QueryRequest) (args A) {
	for _, f := range k.fields {
		from := reflect.ValueOf(m).Elem().FieldByIndex(f.wire)
		to := reflect.ValueOf(&args).Elem().FieldByIndex(f.arg)
		if to.Type() == reflect.TypeFor[wire.AccountOptions]() {
			from = reflect.ValueOf(m.AccountOptions())
		}
		assign(to, from)
	}
	return args
}

// assign copies an argument to or from the field that carries it. A list of strings carries a
// single string as its first item, and is empty if the string is.
func assign(to, from reflect.Value) {
	switch {
	case from.Kind() == reflect.String && to.Kind() == reflect.Slice:
		if from.Len() > 0 {
			to.Set(reflect.ValueOf([]string{from.String()}))
		}
	case from.Kind() == reflect.Slice && to.Kind() == reflect.String:
		if from.Len() > 0 {
			to.SetString(from.Index(0).String())
		}
	default:
		to.Set(from.Convert(to.Type()))
	}
}

// Request is a query whose answer is an R.
type Request[R any] struct{ m wire.QueryRequest }

// Pace returns the pace of the request's kind.
func (r Request[R]) Pace() Pace { return paces[r.m.Kind] }

// Message returns the request as it is sent. A strong one is answered linearizably, by the leader.
func (r Request[R]) Message(h wire.Header, strong bool) *wire.QueryRequest {
	r.m.Header, r.m.Strong = h, strong
	return &r.m
}
