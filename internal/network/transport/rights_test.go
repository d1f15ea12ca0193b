package transport

import (
	"go/ast"
	"go/parser"
	gotoken "go/token"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
	"raftbank/internal/serverapi/query"
)

// The entries of the table for the kinds of AdminRequest and ChangeRequest.
var adminRights, changeRights = rightsByKind[string](), rightsByKind[ledger.ChangeKind]()

func rightsByKind[K comparable]() map[K]keys.Rights {
	some := map[K]keys.Rights{}
	for key, right := range rights {
		if kind, ok := key.(K); ok {
			some[kind] = right
		}
	}
	return some
}

// declaredKinds returns the kinds of query, and the admin kinds that the source of package wire declares, by name.
func declaredKinds(t *testing.T) map[string]any {
	t.Helper()
	kinds := map[string]any{}
	for _, kind := range query.Numbers() {
		kinds["query kind "+strconv.Itoa(int(kind))] = kind
	}
	files, _ := filepath.Glob("../../core/wire/*.go")
	for _, name := range files {
		file, err := parser.ParseFile(gotoken.NewFileSet(), name, nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		for n := range ast.Preorder(file) {
			spec, ok := n.(*ast.ValueSpec)
			if !ok {
				continue
			}
			if name := spec.Names[0].Name; strings.HasPrefix(name, "Admin") {
				kinds[name] = strings.Trim(spec.Values[0].(*ast.BasicLit).Value, `"`)
			}
		}
	}
	return kinds
}

// TestEveryRequestHasARight fails when a request is added without an entry in the table, or when an
// entry outlives its request.
func TestEveryRequestHasARight(t *testing.T) {
	// Collect every kind of query, message and change.
	all := declaredKinds(t)
	for i := range 256 {
		switch m := wire.New(wire.Type(i)); m.(type) {
		case nil, *wire.QueryRequest, *wire.ChangeRequest, *wire.AdminRequest:
		default:
			if wire.HeaderOf(m) != nil {
				all["message "+wire.Type(i).String()] = wire.Type(i)
			}
		}
		if c := (ledger.Change{byte(i)}); c.Known() {
			all["change kind "+strconv.Itoa(i)] = c.Kind()
		}
	}

	// The table has exactly these.
	for name, key := range all {
		require.NotZero(t, rights[key], "%s has no entry in the table of rights", name)
	}
	require.Len(t, rights, len(all))
}

func TestRightsOfQueries(t *testing.T) {
	const unknown = wire.QueryKind(255)
	for kind, want := range map[wire.QueryKind]keys.Rights{
		query.Statement.Number: keys.Read, query.Closing.Number: keys.Operate, query.Rows.Number: keys.Operate, unknown: keys.Read,
	} {
		got, _, ok := rightFor(keys.Read, &wire.QueryRequest{Kind: kind})
		require.True(t, ok, "kind %d", kind)
		require.Equal(t, want, got, "kind %d", kind)
	}
}

// TestEveryChangeHasARight catches a new kind of change that only an open bank would accept.
func TestEveryChangeHasARight(t *testing.T) {
	for kind := range 256 {
		c := ledger.Change{byte(kind)}
		_, listed := rights[c.Kind()]
		require.Equal(t, c.Known(), listed, "change %d", kind)
	}
}

func TestRefusalNamesAChangeOfTheChart(t *testing.T) {
	for want, kinds := range map[string][]ledger.ChartKind{
		`"closing the books" requires accounts`:         {ledger.ChartLock},
		`"opening a company account" requires accounts`: {ledger.ChartOpen},
		`"reopening the books" requires operate`:        {ledger.ChartReopen, ledger.ChartLock},
	} {
		var m wire.ChangeRequest
		for i, kind := range kinds {
			m.Changes = append(m.Changes, ledger.ChartEntry{Kind: kind}.Change(i))
		}
		require.Contains(t, Refusal("clerk", keys.Read, &m), want)
	}
}
