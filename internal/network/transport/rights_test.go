package transport

import (
	"go/ast"
	"go/parser"
	gotoken "go/token"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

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
		if err != nil {
			t.Fatal(err)
		}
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
	for name, key := range all {
		if rights[key] == 0 {
			t.Errorf("%s has no entry in the table of rights", name)
		}
	}
	if len(rights) != len(all) {
		t.Errorf("the table has %d entries for %d requests", len(rights), len(all))
	}
}

func TestRightsOfQueries(t *testing.T) {
	const unknown = wire.QueryKind(255)
	for kind, want := range map[wire.QueryKind]keys.Rights{
		query.Statement.Number: keys.Read, query.Closing.Number: keys.Operate, query.Rows.Number: keys.Operate, unknown: keys.Read,
	} {
		if got, _, ok := rightFor(keys.Read, &wire.QueryRequest{Kind: kind}); !ok || got != want {
			t.Errorf("query kind %d needs %s (allowed: %t), want %s", kind, got, ok, want)
		}
	}
}

// TestEveryChangeHasARight catches a new kind of change that only an open bank would accept.
func TestEveryChangeHasARight(t *testing.T) {
	for kind := range 256 {
		c := ledger.Change{byte(kind)}
		if _, listed := rights[c.Kind()]; listed != c.Known() {
			t.Errorf("change %d: known %t, has a right %t", kind, c.Known(), listed)
		}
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
		if got := Refusal("clerk", keys.Read, &m); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
