package runcmd

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/config"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/report"
)

// NewConfigCmd builds the command config.
func NewConfigCmd(a *app.App) *cobra.Command {
	var empty bool
	var clusters, firstPort int
	var cmd *cobra.Command
	cmd = a.NewCommand("config", "Print the effective configuration, as TOML that --config reads", "", func(context.Context, []string) error {
		becomesEmpty := empty && !a.Topology.Empty()
		if becomesEmpty {
			a.Topology = a.Topology.Founding()
		}
		clustersGiven := cmd.Flags().Changed("clusters")
		if clustersGiven {
			if err := setLocalClusters(a, clusters); err != nil {
				return err
			}
		}
		if becomesEmpty {
			makeEmpty(a, deploy.DefaultDataDir, clustersGiven)
		}
		if cmd.Flags().Changed("first-port") {
			if err := movePorts(a, firstPort); err != nil {
				return err
			}
		}
		if a.Format.IsJSON() {
			v := configuration(a)
			return a.Print(&v)
		}
		_, _ = io.WriteString(a.Out, config.Format(a.Topology))
		if a.Storage != (config.Storage{}) {
			_, _ = io.WriteString(a.Out, config.FormatStorage(a.Storage))
		}
		return nil
	})
	cmd.Flags().BoolVar(&empty, "empty", false, "print it for a new bank for real money, without numbered accounts and play money")
	cmd.Flags().IntVar(&clusters, "clusters", 0, "print it with `N` clusters of 3 servers "+clustersDefault)
	cmd.Flags().IntVar(&firstPort, "first-port", 0, "print it with the servers on consecutive ports from `N`")
	return cmd
}

func configuration(a *app.App) report.Config {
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
