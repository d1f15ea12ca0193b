package query

import (
	"flag"
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/wire"
)

var rewrite = flag.Bool("rewrite", false, "rewrite testdata/kinds.txt")

// Released clients and servers rely on these numbers and types. Only add to them.
func TestEveryKindKeepsItsArguments(t *testing.T) {
	var got strings.Builder
	var describe func(reflect.Type)
	describe = func(args reflect.Type) {
		for f := range args.Fields() {
			if tag := f.Tag.Get("wire"); tag != "" {
				fmt.Fprintf(&got, "  %s %s %s\n", tag, f.Name, f.Type.Kind())
			} else {
				describe(f.Type)
			}
		}
	}
	for _, kind := range Numbers() {
		fmt.Fprintln(&got, "kind", kind)
		describe(declared[kind].args)
	}
	if *rewrite {
		require.NoError(t, os.WriteFile("testdata/kinds.txt", []byte(got.String()), 0o644))
	}
	want, err := os.ReadFile("testdata/kinds.txt")
	require.NoError(t, err)
	require.Equal(t, string(want), got.String())
}

func TestArgumentsArriveAsTheyWereSent(t *testing.T) {
	args := AccountsArgs{Names: []string{"ann", "bob"}, Options: AccountOptions{ByState: true}, Limit: 5}
	m := Accounts.With(args).Message(wire.Header{}, true)
	require.Equal(t, args, Accounts.Args(m))

	// Parsing also counts the names, which a server limits.
	require.NoError(t, Parse(m))
	require.Equal(t, args, Accounts.Args(m))
	require.Equal(t, 2, wire.Items(m))
}

func TestParseRepeatsItsError(t *testing.T) {
	m := wire.QueryRequest{Kind: Chart.Number, Args: Rows.With(RowsArgs{Limit: 5}).m.Args}
	for range 2 {
		require.ErrorIs(t, Parse(&m), wire.ErrUnknownField)
	}
}

// FuzzParse checks that accepted arguments can be encoded and parsed again.
func FuzzParse(f *testing.F) {
	f.Add(uint8(Accounts.Number), Accounts.With(AccountsArgs{Names: []string{"ann"}, Limit: 5}).m.Args)
	f.Add(uint8(Period.Number), Period.With(PeriodArgs{Cursor: "c", Period: Interval{1, 2}}).m.Args)
	f.Fuzz(func(t *testing.T, kind uint8, args []byte) {
		m := wire.QueryRequest{Kind: wire.QueryKind(kind), Args: args}
		if Parse(&m) != nil || m.Parsed == nil {
			return
		}
		again := wire.QueryRequest{Kind: m.Kind, Args: declared[m.Kind].layout.Append(nil, m.Parsed)}
		require.NoError(t, Parse(&again))
		require.Equal(t, m.Parsed, again.Parsed)
	})
}
