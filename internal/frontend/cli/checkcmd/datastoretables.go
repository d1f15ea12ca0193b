package checkcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"raftbank/api"
	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/text/human"
)

const indexFootnote = `
  The index is that of the Raft log entry. It skips entries that add no row,
  such as a new leader's first, and repeats if one entry has several rows.
`

// A datastoreTable prints the rows of one cluster, or of one server, in the table format.
type datastoreTable struct {
	*comparison
	out *app.Export
}

// printDatastoreTables prints a table for each cluster, all in one layout, and then says whether each
// cluster's servers agree. servers has each server's newest page.
func printDatastoreTables(ctx context.Context, e *app.Export, c app.Backend, servers []opsapi.ServerDatastore, q opsapi.DatastoreQuery) (err error) {
	e.Begin()
	var tables []datastoreTable
	for _, cluster := range byCluster(servers) {
		t := datastoreTable{&comparison{bank: c, query: q, servers: cluster}, e}
		err = cmp.Or(err, t.plan(ctx))
		tables = append(tables, t)
	}
	for i, t := range tables {
		if i > 0 {
			e.Write([]byte("\n"))
		}
		t.alignWith(ctx, tables)
		err = cmp.Or(err, t.print(ctx))
	}
	if slices.ContainsFunc(tables, datastoreTable.hasIrregularIndexes) {
		e.Write([]byte(indexFootnote))
	}
	separator := "\n"
	for _, t := range tables {
		if t.compares() {
			e.Write(fmt.Appendf(nil, "%s  %s: %s\n", separator, t.servers[0].Cluster, t.verdict()))
			separator = ""
		}
	}
	return err
}

// byCluster groups servers, which are in the order of their clusters.
func byCluster(servers []opsapi.ServerDatastore) (clusters [][]opsapi.ServerDatastore) {
	for i, s := range servers {
		if i == 0 || s.Shard != servers[i-1].Shard {
			clusters = append(clusters, nil)
		}
		last := len(clusters) - 1
		clusters[last] = append(clusters[last], s)
	}
	return clusters
}

// compares reports whether the table has a column for each server.
func (t datastoreTable) compares() bool { return len(t.servers) > 1 }

// alignWith lays out the table as if it had the newest rows of all tables.
func (t datastoreTable) alignWith(ctx context.Context, tables []datastoreTable) {
	t.out.AlignWith = nil
	for _, other := range tables {
		t.out.AlignWith = append(t.out.AlignWith, t.cells(ctx, other.newest, nil)...)
	}
}

// print prints the heading and the rows, oldest first.
func (t datastoreTable) print(ctx context.Context) error {
	t.out.Write(fmt.Appendf(nil, "  %s\n", t.heading()))
	if t.rows == 0 {
		return nil
	}
	columns, optional := datastoreColumns+" text actor", "position id term"
	if t.compares() {
		optional = "position id reason term"
		for _, s := range t.servers {
			columns += fmt.Sprint(" ", s.Server)
		}
	}
	t.out.Table(columns, optional)
	defer t.out.EndTable()
	printed := 0
	for _, page := range slices.Backward(t.pages) {
		entries, marks := t.compare(ctx, page)
		for _, row := range t.cells(ctx, entries, marks) {
			t.out.Row(row)
			printed++
		}
		if t.out.Err != nil {
			return nil // the export reports it
		}
	}
	if printed < t.rows {
		return incompleteRows(t.longest(), errors.New("it has stopped answering, or its history has become shorter"))
	}
	return nil
}

// heading names the servers, and counts the rows of the table.
func (t datastoreTable) heading() string {
	var numbers []int
	for _, s := range t.servers {
		numbers = append(numbers, s.Server)
	}
	s := t.longest()
	text := human.Plural(t.rows, "row")
	switch {
	case !s.Up && s.Note != "":
		text = "stopped answering (" + s.Note + ")"
	case !s.Up:
		text = t.out.App.Style().Color(markDown)
	case t.hasOlder && t.rows == 1:
		text = "the newest row (--all shows the rest)"
	case t.hasOlder:
		text = "the newest " + text + " (--all shows the rest)"
	}
	return fmt.Sprintf("%s of %s: %s", human.Servers(numbers), s.Cluster, text)
}

// cells returns the table's rows for some entries. marks has those of each entry, by its position.
func (t datastoreTable) cells(ctx context.Context, entries []api.Entry, marks map[uint64][]string) (rows [][]string) {
	names := accountNames(ctx, t.bank, entries)
	for i, x := range entries {
		if isText(x) {
			continue
		}
		text := ""
		if x.Kind == "revoke" || x.Kind == "chart" {
			text = rowText(entries[i:])
		}
		amount := t.out.App.Decimals(x.Amount, client.Currency(x.Currency))
		row := []string{fmt.Sprint(x.Index), fmt.Sprint(x.Position), fmt.Sprint(x.Term), x.Kind, x.ID,
			names[i][0], names[i][1], amount, x.Outcome, human.Words(x.Reason), text, x.Actor.String()}
		if t.compares() {
			servers := make([]string, len(t.servers))
			copy(servers, marks[x.Row])
			row = append(row, servers...)
		}
		rows = append(rows, row)
	}
	return rows
}

// hasIrregularIndexes reports whether the indexes of the newest rows skip or repeat a number.
func (t datastoreTable) hasIrregularIndexes() bool {
	shown := slices.DeleteFunc(slices.Clone(t.newest), isText)
	for i := 1; i < len(shown); i++ {
		if shown[i].Index != shown[i-1].Index+1 {
			return true
		}
	}
	return false
}
