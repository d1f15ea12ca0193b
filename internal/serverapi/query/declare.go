package query

import (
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

// declaration is what all kinds have, whatever their types.
type declaration struct {
	pace   Pace
	args   reflect.Type
	layout wire.Layout
}

// declared has every kind. It does not change after the package is initialized.
var declared = map[wire.QueryKind]declaration{}

// Numbers returns the numbers of all kinds, in ascending order.
func Numbers() []wire.QueryKind { return slices.Sorted(maps.Keys(declared)) }

// IsSlow reports whether a request can keep a server busy for long, because it scans the history
// or all accounts. A copy that is sent to the same server would only queue up behind it.
func IsSlow(m wire.Message) bool {
	switch m := m.(type) {
	case *wire.AuditRequest:
		return m.Step == wire.AuditCollect
	case *wire.QueryRequest:
		return declared[m.Kind].pace != Quick
	}
	return false
}

// Kind is a kind of query with the arguments A and the answer R.
type Kind[A, R any] struct{ Number wire.QueryKind }

func declare[A, R any](number wire.QueryKind, pace Pace) Kind[A, R] {
	if _, used := declared[number]; used {
		panic(fmt.Sprintf("query: kind %d is declared twice", number))
	}
	args := reflect.TypeFor[A]()
	declared[number] = declaration{pace, args, wire.LayoutOf(args)}
	return Kind[A, R]{number}
}

// With returns the request with some arguments.
func (k Kind[A, R]) With(args A) Request[R] {
	return Request[R]{
		m:      wire.QueryRequest{Kind: k.Number, Args: declared[k.Number].layout.Append(nil, &args)},
		window: windowOf(k.Number, &args),
	}
}

// Parse decodes the arguments of a request into m.Parsed. A second call only repeats the result, so
// the goroutine that reads a connection can do this work for the server's event loop. It does
// nothing for an unknown kind.
//
// Errors: those of wire.Layout.Decode.
func Parse(m *wire.QueryRequest) error {
	kind, known := declared[m.Kind]
	if !known || m.Parsed != nil {
		err, _ := m.Parsed.(error)
		return err
	}
	args := reflect.New(kind.args).Interface()
	if err := kind.layout.Decode(m.Args, args); err != nil {
		err = fmt.Errorf("the arguments of a query of kind %d: %w", m.Kind, err)
		m.Parsed = err
		return err
	}
	m.Parsed = args
	m.ParsedItems = wire.ItemsIn(args)
	return nil
}

// Args returns the arguments of a request of this kind. A server must first refuse a request for which
// Parse fails, because its arguments would be empty.
func (k Kind[A, R]) Args(m *wire.QueryRequest) (args A) {
	request := *m
	_ = Parse(&request)
	if parsed, ok := request.Parsed.(*A); ok {
		return *parsed
	}
	return args
}

// Request is a query whose answer is an R.
type Request[R any] struct {
	m      wire.QueryRequest
	window Window
}

// Pace returns the pace of the request's kind.
func (r Request[R]) Pace() Pace { return declared[r.m.Kind].pace }

// Message returns the request as it is sent. A strong one is answered linearizably, by the leader.
func (r Request[R]) Message(h wire.Header, strong bool) *wire.QueryRequest {
	r.m.Header, r.m.Strong = h, strong
	return &r.m
}
