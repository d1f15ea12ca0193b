package protocol2

import (
	"fmt"
	"reflect"
	"strconv"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// oldQuery has the eight fields in which 0.11.0 sends the arguments of every kind of query.
type oldQuery struct {
	Account  shard.Account
	Limit    uint32
	Cursor   string
	ID       ledger.TransferID
	Currency shard.Currency
	Names    []string
	Accounts []shard.Account
	Text     string
}

// bankOnly is the Text for query.ClosingArgs.BankOnly.
const bankOnly = "@"

// optionFlags returns the options that are bits 8 to 12 of Account. The lowest byte is the state.
func optionFlags(o *query.AccountOptions) []*bool {
	return []*bool{&o.ByState, &o.Metadata, &o.Identity, &o.Overdrawn, &o.Compact}
}

// eachArgument calls visit with the name of each parsed argument, and a pointer to it.
func eachArgument(m *wire.QueryRequest, visit func(name string, p any)) {
	if m.Parsed == nil { // an unknown kind, which the server refuses
		return
	}
	args := reflect.ValueOf(m.Parsed).Elem()
	for _, f := range reflect.VisibleFields(args.Type()) {
		if !f.Anonymous {
			visit(f.Name, args.FieldByIndex(f.Index).Addr().Interface())
		}
	}
}

// carrier returns the field of an argument that travels unchanged.
func (q *oldQuery) carrier(argument string) reflect.Value {
	switch argument {
	case "Query", "Prefix", "Encoding": // of events; other encodings have their own type
		argument = "Text"
	case "Types":
		argument = "Names"
	}
	return reflect.ValueOf(q).Elem().FieldByName(argument)
}

// time returns the field for the time of a query, and whether that time is optional.
func (q *oldQuery) time(kind wire.QueryKind) (text *string, optional bool) {
	if kind == query.Dated.Number {
		return &q.Cursor, true
	}
	return &q.Text, kind == query.Chart.Number
}

func toOldQuery(m wire.QueryRequest) (q oldQuery) {
	if err := query.Parse(&m); err != nil {
		panic("unreachable: this program has encoded the query: " + err.Error())
	}
	eachArgument(&m, func(name string, p any) {
		switch p := p.(type) {
		case *query.AccountOptions:
			q.Account = shard.Account(p.State)
			for i, flag := range optionFlags(p) {
				if *flag {
					q.Account |= 1 << (8 + i)
				}
			}
		case *query.Interval:
			q.Text = fmt.Sprint(p.FromNs, p.ToNs)
		case *int64:
			if text, optional := q.time(m.Kind); *p != 0 || !optional {
				*text = strconv.FormatInt(*p, 10)
			}
		case *serverapi.Encoding:
			if *p != "" {
				q.Names = []string{string(*p)}
			}
		case *bool:
			if *p && name == "BankOnly" {
				q.Text = bankOnly
			} else if *p {
				q.Limit = 1
			}
		default:
			to := q.carrier(name)
			to.Set(reflect.ValueOf(p).Elem().Convert(to.Type()))
		}
	})
	return q
}

// readInto sets the arguments of a request that has none.
func (q *oldQuery) readInto(m *wire.QueryRequest) error {
	err := query.Parse(m)
	eachArgument(m, func(name string, p any) {
		switch p := p.(type) {
		case *query.AccountOptions:
			p.State = ledger.AccountState(q.Account)
			for i, flag := range optionFlags(p) {
				*flag = q.Account&(1<<(8+i)) != 0
			}
		case *query.Interval:
			_, err = fmt.Sscan(q.Text, &p.FromNs, &p.ToNs)
		case *int64:
			if text, optional := q.time(m.Kind); *text != "" || !optional {
				*p, err = strconv.ParseInt(*text, 10, 64)
			}
		case *serverapi.Encoding:
			if len(q.Names) > 0 {
				*p = serverapi.Encoding(q.Names[0])
			}
		case *bool:
			*p = q.Limit != 0
			if name == "BankOnly" {
				*p = q.Text == bankOnly
			}
		default:
			to := reflect.ValueOf(p).Elem()
			to.Set(q.carrier(name).Convert(to.Type()))
		}
	})
	if err != nil {
		return fmt.Errorf("%w: the time in a query of kind %d", wire.ErrMalformed, m.Kind)
	}
	if m.Parsed != nil {
		m.Args = wire.LayoutOf(reflect.TypeOf(m.Parsed).Elem()).Append(nil, m.Parsed)
		m.Parsed = nil
	}
	return nil
}
