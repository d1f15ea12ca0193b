package cli

import (
	"context"
	"fmt"
	"io"
	"runtime"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/config"
	"raftbank/internal/frontend/report"
	"raftbank/internal/support/buildinfo"
)

func newVersionCmd(a *App) *cobra.Command {
	cmd := a.newCommand("version", "Print the version", "", func(context.Context, []string) error {
		v := report.Version{Version: buildinfo.Version(), Go: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH, Revision: buildinfo.Revision()}
		if a.Format.IsJSON() {
			return a.print(&v)
		}
		_, _ = fmt.Fprintf(a.Out, "raftbank %s (%s, %s)\n", v.Version, v.Go, v.Platform)
		return nil
	})
	cmd.Annotations = map[string]string{needsNoConfig: ""}
	return cmd
}

func newConfigCmd(a *App) *cobra.Command {
	var empty bool
	var firstPort int
	var cmd *cobra.Command
	cmd = a.newCommand("config", "Print the effective configuration, as TOML that --config reads", "", func(context.Context, []string) error {
		if empty && !a.Topology.Empty() {
			a.Topology = a.Topology.Founding()
			a.Topology.MakeEmpty()
		}
		if cmd.Flags().Changed("first-port") {
			if err := movePorts(a, firstPort); err != nil {
				return err
			}
		}
		if a.Format.IsJSON() {
			v := configuration(a)
			return a.print(&v)
		}
		_, _ = io.WriteString(a.Out, config.Format(a.Topology))
		if a.Storage != (config.Storage{}) {
			_, _ = io.WriteString(a.Out, config.FormatStorage(a.Storage))
		}
		return nil
	})
	cmd.Flags().BoolVar(&empty, "empty", false, "print it for a new bank without numbered accounts and play money")
	cmd.Flags().IntVar(&firstPort, "first-port", 0, "print it with the servers on consecutive ports from `N`")
	return cmd
}

func configuration(a *App) report.Config {
	v := report.Config{OpeningBalance: fmt.Sprint(a.Topology.OpeningBalance), Total: a.Topology.Total().String(), Label: a.Topology.Label}
	for _, c := range a.Topology.Clusters {
		numbered := a.Topology.Numbered(&c)
		cluster := report.ConfigCluster{Shard: int(c.Shard), Cluster: c.Shard.String(), First: numbered.First.String(), Last: numbered.Last.String()}
		for _, s := range c.Servers {
			cluster.Servers = append(cluster.Servers, client.SplitServer{Server: int(s.ID), Addr: s.Addr})
		}
		v.Clusters = append(v.Clusters, cluster)
	}
	return v
}
