package checkcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/lists"
	"raftbank/internal/text/human"
)

// NewDatastoreCmd builds the command datastore.
func NewDatastoreCmd(a *app.App) *cobra.Command {
	var q client.DatastoreQuery
	var server int
	var all bool
	var cmd *cobra.Command
	cmd = a.NewCommand("datastore", "Show the newest committed history rows on each server",
		"There is one row for each operation and for each change of its state, including transfers that were "+
			"refused. The kinds of row are genesis, intra (a single-shard transfer), prepare, commit, abort, "+
			"tombstone, hold, hold-end, open, set, erase and name (of a company account). "+
			"A split adds split, handover and moved, and the new cluster also has the rows that its parent wrote before.\n\n"+
			"Each server reports its own copy, so you can use this command to compare replicas. For an account "+
			"statement, use \"raftbank history\".",
		func(ctx context.Context, _ []string) error {
			switch {
			case all && cmd.Flags().Changed("limit"):
				return exit.Usagef("--all and --limit %d cannot be used together", q.Limit)
			case all || a.ExportsAll(cmd):
				q.Limit = 0
			case q.Limit <= 0:
				return exit.Usagef("--limit must be positive: %d", q.Limit).Hint("to show all rows, use --all")
			}
			return runDatastore(ctx, a, server, q)
		})
	cmd.Example = "  raftbank datastore --server 3 --limit 10\n  raftbank datastore --id 01J9ZQ6X3K4M8N2P5R7T9V1W3Y"
	f := cmd.Flags()
	f.IntVar(&server, "server", 0, "query only server `N` (default: all servers)")
	f.BoolVar(&all, "all", false, "show all rows")
	f.IntVar(&q.Limit, "limit", 50, "show the newest `N` rows per server (default: all in plain, CSV and xlsx output, otherwise 50)")
	cmd.Flag("limit").DefValue = "0" // hides the default, which the usage text explains
	f.Uint64Var(&q.From, "from", 0, "show only rows at or after log `INDEX`")
	f.StringVar(&q.ID, "id", "", "show only the rows of transfer `ID`")
	f.StringVar(&q.Account, "account", "", "show only rows that involve `ACCOUNT`")
	return cmd
}

// runDatastore prints the committed rows of one server, or of all servers if server is 0.
func runDatastore(ctx context.Context, a *app.App, server int, q client.DatastoreQuery) error {
	var v client.Datastore
	var err error
	if server != 0 {
		err = a.KnownServer(ctx, server)
	}
	if q.ID != "" && err == nil {
		var id client.ID
		id, err = a.KnownID("transfer", q.ID)
		q.ID = id.String()
	}
	if err != nil {
		return a.Answer(&v, &v.Error, err, nil)
	}
	return a.Export(ctx, &v, &v.Error, func(c app.Backend, e *app.Export) error {
		if q.Account != "" {
			account, err := a.AccountOf(ctx, c, q.Account)
			if err != nil {
				return err
			}
			q.Account = account.String()
		}
		first := q
		first.Limit = pageLimit(q.Limit, 0)
		newest, err := c.Datastore(ctx, server, first)
		v.Error = newest.Error
		if err != nil {
			return err
		}
		if a.Format == output.Table {
			err = exportServerTables(ctx, e, c, newest.Servers, q)
		} else {
			e.BeginWith(&v, "servers", ">server cluster "+datastoreColumns+" from_name to_name currency actor_by actor_via text time", "")
			for _, s := range newest.Servers {
				err = cmp.Or(err, exportServerRows(ctx, e, c, s, q))
			}
		}
		if !slices.ContainsFunc(newest.Servers, func(s client.ServerDatastore) bool { return s.Up }) {
			if advice := foundingAdvice(ctx, c); advice != "" {
				return exit.Temporaryf("the servers are waiting for %s", advice)
			}
			return noDatastore(a, c.Topology(), server, newest.Error)
		}
		if a.Format.IsSpreadsheet() && err == nil {
			return silentCluster(newest.Servers)
		}
		return err
	})
}

// silentCluster returns an error if none of a cluster's servers has answered in full.
func silentCluster(servers []client.ServerDatastore) error {
	for _, s := range servers {
		if !slices.ContainsFunc(servers, func(other client.ServerDatastore) bool { return other.Up && other.Shard == s.Shard }) {
			return app.CoverageError(client.Coverage{Silent: []string{s.Cluster}}, "")
		}
	}
	return nil
}

// noDatastore reports that none of the servers that were asked has answered in full.
func noDatastore(a *app.App, t *shard.Topology, server int, found *client.Error) error {
	s, cluster, ok := t.Server(shard.ServerID(server))
	if !ok {
		return a.NoServerAtAll(found)
	}
	e := exit.Errorf(client.CodeUnavailable, "server %s of %s does not answer (%s)", s.ID, cluster.Shard, s.Addr)
	e.Err.Shard, e.Err.Phase, e.Err.Retryable = int(cluster.Shard), "read", true
	return e.Hint("start it: raftbank server %s", s.ID)
}

// rowsNote says which of a server's rows are shown, and how to see the rest; "" if all are.
func rowsNote(s *client.ServerDatastore, shown int) string {
	switch {
	case !s.Up && shown == 0:
		return "down"
	case !s.Up:
		return fmt.Sprintf("stopped answering: the newest %d of %s (%s)", shown, human.Plural(int(s.Total), "row"), s.Note)
	case s.Truncated > 0:
		return fmt.Sprintf("the newest %d of %s (--all shows the rest)", shown, human.Plural(int(s.Total), "row"))
	case s.Next > 0:
		return fmt.Sprintf("the newest %d (--all also searches older rows)", shown)
	}
	return ""
}

const datastoreColumns = "#index >position #term kind id >from >to #amount outcome reason"

// exportServerRows prints one server's rows, oldest first. s is the newest page. The table format has one
// table per server; the other formats have one table for all.
func exportServerRows(ctx context.Context, e *app.Export, c app.Backend, s client.ServerDatastore, q client.DatastoreQuery) error {
	a := e.App
	older, shown, err := planPages(ctx, c, &s, q)
	newest := s.Entries
	s.Entries = nil
	switch note := rowsNote(&s, shown); {
	case a.Format.IsJSON():
		e.BeginList(&s, "entries")
		defer e.EndList(&s)
	case a.Format == output.Table:
		e.Write(fmt.Appendf(nil, "  server %d of %s: %s\n", s.Server, s.Cluster, a.Style().Color(cmp.Or(note, human.Plural(int(s.Total), "row")))))
		if shown > 0 {
			e.Table(datastoreColumns+" actor", "position id term")
			defer e.EndTable()
		}
	case note != "":
		a.Notef("server %d of %s: %s", s.Server, s.Cluster, note)
	}
	var held []client.Entry // the last operation of a page, whose text may continue on the next
	for next := uint64(0); len(older) > 0 && err == nil && e.Err == nil; older = older[1:] {
		var page client.ServerDatastore
		if page, err = readPage(ctx, c, s.Server, older[0]); err != nil {
			break
		}
		if len(page.Entries) != older[0].Limit || page.Entries[0].Row < next {
			err = errors.New("its history has become shorter, as after a restart or a replacement")
			break
		}
		next = page.Entries[len(page.Entries)-1].Row + 1
		rows := append(held, page.Entries...)
		last := len(rows) - 1
		for last > 0 && rows[last].Later {
			last--
		}
		exportEntries(ctx, e, c, &s, rows[:last])
		held = rows[last:]
	}
	if err != nil {
		exportEntries(ctx, e, c, &s, held)
		end := exit.Errorf(client.CodeUnavailable, "the rows of server %d of %s are incomplete: %v", s.Server, s.Cluster, err)
		end.Err.Shard, end.Err.Phase, end.Err.Retryable = s.Shard, "read", true
		return end.Hint("run the command again")
	}
	exportEntries(ctx, e, c, &s, append(held, newest...))
	return nil
}

// exportEntries prints one page of a server's rows.
func exportEntries(ctx context.Context, e *app.Export, c app.Backend, s *client.ServerDatastore, entries []client.Entry) {
	if e.App.Format.IsJSON() {
		for i := range entries {
			e.Item(&entries[i])
		}
		return
	}
	for _, row := range entryCells(ctx, e, c, s, entries) {
		e.Row(row)
	}
}

// entryCells returns the cells of some of a server's rows.
func entryCells(ctx context.Context, e *app.Export, c app.Backend, s *client.ServerDatastore, entries []client.Entry) (rows [][]string) {
	a := e.App
	names := make([][2]string, len(entries))
	var texts []*string
	for i := range entries {
		names[i] = [2]string{entries[i].From, entries[i].To}
		texts = append(texts, &names[i][0], &names[i][1])
	}
	numbersToNames(ctx, c, texts...)
	for i := range entries {
		x := &entries[i]
		if x.Later && x.From == "" {
			continue // text that belongs to the row above
		}
		text := rowText(entries[i:])
		written := ""
		if x.TimeNs != 0 {
			written = time.Unix(0, x.TimeNs).Format(lists.TimeLayout)
		}
		row := []string{strconv.Itoa(s.Server), s.Cluster, fmt.Sprint(x.Index), fmt.Sprint(x.Position), fmt.Sprint(x.Term), x.Kind, x.ID, x.From, x.To,
			a.Decimals(x.Amount, client.Currency(x.Currency)), x.Outcome, x.Reason, names[i][0], names[i][1], x.Currency, x.Actor.By, x.Actor.Via,
			text, written}
		if a.Format == output.Table {
			row = append(row[2:12], x.Actor.String())
			row[5], row[6], row[9] = names[i][0], names[i][1], human.Words(x.Reason)
			if x.Kind == "revoke" || x.Kind == "chart" {
				row[9] = text
			}
		}
		rows = append(rows, row)
	}
	return rows
}

// rowText returns the text of the first row, with its continuation in the rows that follow. A
// payment's or an account's own text is left out, because its first row has none.
func rowText(rows []client.Entry) string {
	text := rows[0].Text
	if text == "" {
		return ""
	}
	var rest string
	for i := 1; i < len(rows) && rows[i].Later; i++ {
		rest += rows[i].Text
	}
	if rows[0].Kind == "chart" && rest != "" { // a description, and then a name
		return text + ": " + rest
	}
	return text + rest
}
