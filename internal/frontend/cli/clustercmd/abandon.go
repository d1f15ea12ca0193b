package clustercmd

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/report"
)

// NewAbandonCmd builds the command abandon.
func NewAbandonCmd(a *app.App) *cobra.Command {
	cmd := a.NewCommand("abandon SERVER...", "Stop waiting for absent servers, at the risk of losing payments",
		"Use this command only if raftbank status names it, and the absent servers cannot be started with their data. "+
			"A running server has then discarded the unreadable last block of its log, and an absent one may have the only other copy. "+
			"If a power failure tore that block, nothing is lost. If the disk damaged it, its payments may be lost although they were acknowledged.\n\n"+
			"The running servers elect a leader and remove the absent ones from their cluster. The bank keeps its key and tokens. "+
			"Afterwards, send the last payments before the outage again with the same ids, and replace the abandoned servers.\n\n"+
			"Readers of events that have seen a lost payment are told where to resume, unless an upgrade is unfinished.\n\n"+
			"Exit code 3 means that a cluster is not waiting for exactly these servers, and that nothing was changed. "+
			"Exit code 4 means that they were not removed within 30 seconds.",
		func(ctx context.Context, args []string) error { return runAbandon(ctx, a, args) })
	cmd.Args = cobra.MinimumNArgs(1)
	cmd.Example = "  raftbank abandon 3"
	return cmd
}

func runAbandon(ctx context.Context, a *app.App, args []string) error {
	var servers []int
	for _, arg := range args {
		n, err := strconv.Atoi(arg)
		if err != nil {
			return exit.Usagef("invalid server number %q", arg).Hint("for example: raftbank abandon 3")
		}
		servers = append(servers, n)
	}
	slices.Sort(servers)
	servers = slices.Compact(servers)
	c, done, err := a.Open(clienthook.Hook{})
	if err != nil {
		return err
	}
	defer done()
	if err := c.Abandon(ctx, servers...); err != nil {
		return exit.From(err)
	}
	a.Notef("the last payments before the outage may be lost: send them again with the same ids, and run: raftbank audit")
	if a.Format.IsJSON() {
		return a.Print(&report.Abandoned{Servers: servers})
	}
	for _, n := range servers {
		line := "server %d: removed from its cluster. Move its data directory aside, start it with an empty one, and run: raftbank replace %[1]d\n"
		if rejoinsInAPair(a.Topology, servers, n) {
			line = "server %d: removed from its cluster. Move its data directory aside, and start it with an empty one. " +
				"When all abandoned servers are running, run: raftbank add-servers finish\n"
		}
		_, _ = fmt.Fprintf(a.Out, line, n)
	}
	return nil
}

// rejoinsInAPair reports whether a server is one of two added servers that a cluster has abandoned.
// They can become voters only together.
func rejoinsInAPair(t *shard.Topology, abandoned []int, server int) bool {
	_, cluster, ok := t.Server(shard.ServerID(server))
	if !ok || !cluster.IsAdded(shard.ServerID(server)) {
		return false
	}
	return slices.ContainsFunc(abandoned, func(other int) bool { return other != server && cluster.IsAdded(shard.ServerID(other)) })
}
