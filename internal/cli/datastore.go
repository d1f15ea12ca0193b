package cli

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/shard"
)

func newDatastoreCmd(a *App) *cobra.Command {
	var q client.DatastoreQuery
	var server int
	var all bool
	var cmd *cobra.Command
	cmd = a.newCommand("datastore", "Show the newest committed history rows on each server",
		"There is one row for each operation and for each change of its state, including transfers that were "+
			"refused. The kinds of row are genesis, intra (a single-shard transfer), prepare, commit, abort, "+
			"tombstone, hold, hold-end, open, set and erase.\n\n"+
			"Each server reports its own copy, so you can use this command to compare replicas. For an account "+
			"statement, use \"raftbank history\".",
		func(ctx context.Context, _ []string) error {
			switch {
			case all && cmd.Flags().Changed("limit"):
				return usageError("--all and --limit %d cannot be used together", q.Limit)
			case all:
				q.Limit = 0
			case q.Limit <= 0:
				return usageError("--limit must be positive: %d", q.Limit).hint("to show all rows, use --all")
			}
			return a.runDatastore(ctx, server, q)
		})
	cmd.Example = "  raftbank datastore --server 3 --limit 10\n  raftbank datastore --id 01J9ZQ6X3K4M8N2P5R7T9V1W3Y"
	f := cmd.Flags()
	f.IntVar(&server, "server", 0, "query only server `N` (default: all servers)")
	f.BoolVar(&all, "all", false, "show all rows")
	f.IntVar(&q.Limit, "limit", 50, "show the newest `N` rows per server")
	f.Uint64Var(&q.From, "from", 0, "show only rows at or after log `INDEX`")
	f.StringVar(&q.ID, "id", "", "show only the rows of transfer `ID`")
	f.StringVar(&q.Account, "account", "", "show only rows that involve `ACCOUNT`")
	return cmd
}

// runDatastore prints what servers have committed; server 0: all of them.
func (a *App) runDatastore(ctx context.Context, server int, q client.DatastoreQuery) error {
	var v client.Datastore
	var err error
	if server != 0 {
		err = knownServer(a.Topology, server)
	}
	if q.ID != "" && err == nil {
		var id client.ID
		id, err = a.knownID("transfer", q.ID)
		q.ID = id.String()
	}
	if q.Account != "" && err == nil {
		var account client.Account
		account, err = ask(ctx, a, func(c bank) (client.Account, error) { return a.accountOf(ctx, c, q.Account) })
		q.Account = account.String()
	}
	if err == nil {
		v, err = ask(ctx, a, func(c bank) (client.Datastore, error) {
			v, err := c.Datastore(ctx, server, q)
			if err == nil && a.Format == FormatTable {
				nameEntries(ctx, c, &v)
			}
			return v, err
		})
	}
	if err != nil {
		return a.answer(&v, &v.Error, err, nil)
	}
	if !slices.ContainsFunc(v.Servers, func(s client.ServerDatastore) bool { return s.Up }) {
		err = a.noServerAtAll(v.Error)
		if s, cluster, ok := a.Topology.Server(shard.ServerID(server)); ok { // it stopped in the middle
			e := failure(client.CodeUnavailable, "server %s of %s does not answer (%s)", s.ID, cluster.Shard, s.Addr)
			e.err.Shard, e.err.Phase, e.err.Retryable = int(cluster.Shard), "read", true
			err = e.hint("start it: raftbank server %s", s.ID)
		}
	}
	return a.answer(&v, &v.Error, err, func(w io.Writer) { a.datastoreTables(w, v) })
}

// nameEntries puts names in place of numbers.
func nameEntries(ctx context.Context, c bank, v *client.Datastore) {
	var texts []*string
	for i := range v.Servers {
		for j := range v.Servers[i].Entries {
			e := &v.Servers[i].Entries[j]
			texts = append(texts, &e.From, &e.To)
		}
	}
	named(ctx, c, texts...)
}

// rowsNote says what of a server's rows is shown, and how to see the rest; "" if all are.
func rowsNote(s client.ServerDatastore) string {
	switch {
	case !s.Up && len(s.Entries) == 0:
		return "down"
	case !s.Up:
		return fmt.Sprintf("stopped answering: the newest %d of %s (%s)", len(s.Entries), plural(int(s.Total), "row"), s.Note)
	case s.Truncated > 0:
		return fmt.Sprintf("the newest %d of %s (--all shows the rest)", len(s.Entries), plural(int(s.Total), "row"))
	case s.Next > 0:
		return fmt.Sprintf("the newest %d (--all also searches older rows)", len(s.Entries))
	}
	return ""
}

// datastoreTables prints one table per server; plain is one table with the server in front.
func (a *App) datastoreTables(w io.Writer, v client.Datastore) {
	const names = "#index >position #term kind id >from >to #amount outcome reason"
	var all [][]string
	for i, s := range v.Servers {
		note := rowsNote(s)
		if a.Format == FormatTable {
			if note == "" {
				note = plural(int(s.Total), "row")
			}
			if i > 0 && len(v.Servers[i-1].Entries) > 0 {
				_, _ = fmt.Fprintln(w)
			}
			_, _ = fmt.Fprintf(w, "  server %d of %s: %s\n", s.Server, s.Cluster, a.tint(note))
		} else if note != "" {
			a.notef("server %d of %s: %s", s.Server, s.Cluster, note)
		}
		var rows [][]string
		for _, e := range s.Entries {
			if e.Later && e.From == "" {
				continue // text that belongs to the row above
			}
			row := []string{fmt.Sprint(e.Index), fmt.Sprint(e.Position), fmt.Sprint(e.Term), e.Kind, e.ID, e.From, e.To,
				a.decimals(e.Amount, client.Currency(e.Currency)), e.Outcome, e.Reason}
			if a.Format != FormatTable {
				all = append(all, append([]string{fmt.Sprint(s.Server), s.Cluster}, row...))
				continue
			}
			row[9] = spaced(e.Reason)
			rows = append(rows, row)
		}
		if len(rows) > 0 {
			a.grid(w, names, "position id term", rows)
		}
	}
	if a.Format != FormatTable {
		a.grid(w, ">server cluster "+names, "", all)
	}
}
