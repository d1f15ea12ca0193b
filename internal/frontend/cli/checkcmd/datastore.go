package checkcmd

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/serverapi/opsapi"
)

// overviewRows is how many rows of each cluster the table format shows by default, so that three
// clusters fit 50 lines.
const overviewRows = 10

// datastoreScope selects a server or a cluster. The zero value selects all servers.
type datastoreScope struct{ server, cluster int }

// parse reads the command's argument, such as 4 or C2.
func (s *datastoreScope) parse(word string) error {
	if s.server != 0 {
		return exit.Usagef("%s and --server %d cannot be used together", word, s.server)
	}
	number := &s.server
	digits, isCluster := strings.CutPrefix(strings.ToUpper(word), "C")
	if isCluster {
		number = &s.cluster
	}
	n, err := payfile.ParseServer(digits)
	if err != nil {
		return exit.Usagef("not a server number or cluster: %q", word).Hint("give one such as 4 or C2, or use --all, --account or --id")
	}
	*number = n
	return nil
}

// NewDatastoreCmd builds the command datastore.
func NewDatastoreCmd(a *app.App) *cobra.Command {
	var q opsapi.DatastoreQuery
	var scope datastoreScope
	var all bool
	var cmd *cobra.Command
	cmd = a.NewCommand("datastore [SERVER|CLUSTER]", "Show the newest committed history rows on each server",
		"There is one row for each operation and for each change of its state, including transfers that were "+
			"refused. The kinds of row are genesis, intra (a single-shard transfer), prepare, commit, abort, "+
			"tombstone, hold, hold-end, open, set, erase and name (of a company account). "+
			"A split adds split, handover and moved, and the new cluster also has the rows that its parent wrote before.\n\n"+
			"Each server reports its own copy, and the table format compares them. It prints a cluster's rows once, with a column for "+
			"each server: a check mark if it has the row, or else behind, down or DIFFERS. For an account statement, use \"raftbank history\".",
		func(ctx context.Context, args []string) error {
			if len(args) > 0 {
				if err := scope.parse(args[0]); err != nil {
					return err
				}
			}
			isOverview := a.Format == output.Table && scope == datastoreScope{} && q.ID == ""
			switch {
			case all && cmd.Flags().Changed("limit"):
				return exit.Usagef("--all and --limit %d cannot be used together", q.Limit)
			case all || a.ExportsAll(cmd):
				q.Limit = 0
			case q.Limit <= 0:
				return exit.Usagef("--limit must be positive: %d", q.Limit).Hint("to show all rows, use --all")
			case isOverview && !cmd.Flags().Changed("limit"):
				q.Limit = overviewRows
			}
			return runDatastore(ctx, a, scope, q)
		})
	cmd.Example = "  raftbank datastore C2\n  raftbank datastore --server 3 --limit 10\n  raftbank datastore --id 01J9ZQ6X3K4M8N2P5R7T9V1W3Y"
	f := cmd.Flags()
	f.IntVar(&scope.server, "server", 0, "query only server `N` (default: all servers)")
	f.BoolVar(&all, "all", false, "show all rows")
	f.IntVar(&q.Limit, "limit", 50, "show the newest `N` rows per server (default: all in plain, CSV and xlsx output, 10 in a table of all servers, otherwise 50)")
	cmd.Flag("limit").DefValue = "0" // hides the default, which the usage text explains
	f.Uint64Var(&q.From, "from", 0, "show only rows at or after log `INDEX`")
	f.StringVar(&q.ID, "id", "", "show only the rows of transfer `ID`")
	f.StringVar(&q.Account, "account", "", "show only rows that involve `ACCOUNT`")
	return cmd
}

// runDatastore prints the committed rows of the servers in scope.
func runDatastore(ctx context.Context, a *app.App, scope datastoreScope, q opsapi.DatastoreQuery) error {
	server := scope.server
	var v opsapi.Datastore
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
		if a.Format == output.Table {
			first.Limit = tablePageLimit(q.Limit)
		}
		newest, err := c.Datastore(ctx, server, first)
		v.Error = newest.Error
		if err != nil {
			return err
		}
		anyUp := slices.ContainsFunc(newest.Servers, func(s opsapi.ServerDatastore) bool { return s.Up })
		if !anyUp && app.IsRejected(newest.Error) && !a.Format.IsJSON() {
			return newest.Error
		}
		if scope.cluster != 0 {
			v.Error = nil // it may be about another cluster
			newest.Servers = slices.DeleteFunc(newest.Servers, func(s opsapi.ServerDatastore) bool { return s.Shard != scope.cluster })
			if len(newest.Servers) == 0 {
				return exit.Usagef("this bank has no cluster C%d", scope.cluster).Hint("to list its clusters, run: raftbank status")
			}
		}
		if a.Format == output.Table {
			err = printDatastoreTables(ctx, e, c, newest.Servers, q)
		} else {
			e.BeginWith(&v, "servers", ">server cluster "+datastoreColumns+" from_name to_name currency actor_by actor_via text time", "")
			for _, s := range newest.Servers {
				err = cmp.Or(err, exportServerRows(ctx, e, c, s, q))
			}
		}
		if !anyUp {
			if advice := foundingAdvice(ctx, c); advice != "" {
				return exit.Temporaryf("the servers are waiting for %s", advice)
			}
			return noDatastore(a, c.Topology(), server, newest.Error)
		}
		if (a.Format.IsSpreadsheet() || scope.cluster != 0) && err == nil {
			return silentCluster(newest.Servers)
		}
		return err
	})
}

// silentCluster returns an error if none of a cluster's servers has answered in full.
func silentCluster(servers []opsapi.ServerDatastore) error {
	for _, s := range servers {
		if !slices.ContainsFunc(servers, func(other opsapi.ServerDatastore) bool { return other.Up && other.Shard == s.Shard }) {
			return app.CoverageError(client.Coverage{Silent: []string{s.Cluster}})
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
