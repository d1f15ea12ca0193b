package clustercmd

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/report"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/text/cmdline"
	"raftbank/internal/text/human"
)

// NewAddServersCmd builds the command add-servers.
func NewAddServersCmd(a *app.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "add-servers", Short: "Go from one server per cluster to three, or to five",
		Long: "Go from one server per cluster to three, or to five. Run \"prepare\", restart the bank and its clients as that command explains, " +
			"and then run \"finish\". The bank keeps its key, tokens, event positions and backups.",
		Annotations: map[string]string{app.NeedsNoConfig: ""},
		Args:        cobra.NoArgs,
		RunE:        func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(newAddPrepareCmd(a), newAddFinishCmd(a))
	return cmd
}

// addStartDirFlag defines --data-dir for a command whose default configuration depends on it.
func addStartDirFlag(cmd *cobra.Command, dir *string) {
	cmd.Annotations = map[string]string{app.NeedsNoConfig: ""}
	cmd.Flags().StringVar(dir, "data-dir", deploy.DefaultDataDir, "data `DIR` of a bank that raftbank start runs; without --config, its bank.toml is the configuration")
}

// addPrepare is one run of add-servers prepare.
type addPrepare struct {
	app     *app.App
	request deploy.AddRequest
	dataDir string
}

func newAddPrepareCmd(a *app.App) *cobra.Command {
	p := addPrepare{app: a}
	cmd := a.NewCommand("prepare [CLUSTER]", "Write new servers into the configuration",
		"Checks the running bank, appends the new servers to the configuration file, and prints how to restart the bank with it. "+
			"Without a cluster, it extends every cluster except those that a split has created. Running it again adds nothing.\n\n"+
			"Until the restart, the servers refuse commands that use the extended file, and you can undo this step by deleting "+
			"the new [[added_server]] tables. Afterwards, the new servers cannot be removed.\n\n"+
			"Exit code 3 means that data is damaged, or that an upgrade, a split or an earlier addition is not finished. "+
			"Exit code 4 means that a server does not answer.",
		p.run)
	cmd.Example = "  raftbank add-servers prepare --size 3 --hosts b.example,c.example\n  raftbank add-servers prepare C1 --size 5"
	cmd.Flags().IntVar(&p.request.Size, "size", 0, "give each cluster `N` servers in total: 3 or 5")
	cmd.Flags().StringSliceVar(&p.request.Hosts, "hosts", nil,
		"comma-separated `NAMES` of the new machines, unless the bank is on loopback; server N listens on port 9000 + N, unless you write HOST:PORT")
	addStartDirFlag(cmd, &p.dataDir)
	return cmd
}

func (p *addPrepare) run(ctx context.Context, args []string) (err error) {
	a := p.app
	if len(args) > 0 {
		if p.request.Cluster, err = deploy.ParseCluster(args[0]); err != nil {
			return err
		}
	}
	if err := a.LoadConfigIn(p.dataDir); err != nil {
		return err
	}
	// Plan from the file alone first. A repeated command cannot ask the bank, because each server
	// may be running with either the old or the new configuration.
	addition, err := p.request.Plan(a.Topology)
	if err != nil {
		return err
	}
	path := cmp.Or(a.ConfigPath, deploy.OwnConfig(p.dataDir))
	keyFile, err := p.findKey(path)
	if err != nil {
		return err
	}
	if len(addition.Missing) > 0 {
		if addition, err = p.save(ctx, path); err != nil {
			return err
		}
	}
	v := addedReport(addition.Servers)
	v.Config = path
	v.Commands = addition.Commands(path, keyFile)
	if a.Format.IsJSON() {
		return a.Print(&v)
	}
	_, err = fmt.Fprint(a.Out, addInstructions(addition.Bank, v))
	return err
}

// findKey returns the bank's key file, or "" if only the bank's machines have it.
func (p *addPrepare) findKey(configFile string) (string, error) {
	beside := filepath.Join(filepath.Dir(configFile), "bank.key")
	inData := filepath.Join(p.dataDir, "bank.key")
	switch {
	case deploy.Exists(beside):
		return beside, nil
	case !deploy.IsLocal(p.app.Topology):
		return "", nil
	case deploy.Exists(inData):
		return inData, nil
	}
	return "", exit.Usagef("the bank's data directory was not found: %s has no bank.key", p.dataDir).
		Hint("name the directory that has the key and the servers' data with --data-dir DIR")
}

// save checks the bank's status and adds the new servers to the configuration file. It plans the
// addition again with the bank's topology, because the file may lack splits.
func (p *addPrepare) save(ctx context.Context, path string) (addition deploy.Addition, err error) {
	c, done, err := p.app.Open(clienthook.Hook{})
	if err != nil {
		return addition, err
	}
	defer done()
	status, err := c.Status(ctx)
	if err != nil {
		return addition, err
	}
	bank := p.app.WithSplits(c.Topology())
	if err := mayAddServers(&status, bank); err != nil {
		return addition, err
	}
	if addition, err = p.request.Plan(bank); err != nil {
		return addition, err
	}
	if err := addition.Save(path, bank); err != nil {
		return addition, exit.Usagef("cannot add the servers to %s: %v", path, err).Hint("use a writable copy of the file with --config FILE")
	}
	return addition, nil
}

// mayAddServers returns nil if the bank can be restarted with more servers now, and otherwise an
// error that says why not.
func mayAddServers(status *opsapi.Status, configured *shard.Topology) error {
	u := status.Upgrade()
	pending := status.PendingWarnings()
	damaged := slices.ContainsFunc(status.Shards, func(c opsapi.ShardStatus) bool {
		return len(c.AwaitingRepair())+len(c.UnsafeToRestart()) > 0
	})
	switch {
	case status.Error != nil:
		return status.Error
	case len(pending) > 0:
		return exit.Errorf(client.CodeRefused, "%s", pending[0])
	case status.Split != nil || len(configured.Clusters) > len(status.Shards):
		return exit.Errorf(client.CodeRefused, "cannot add servers while a split is prepared or under way").
			Hint("finish it, or run: raftbank grow --cancel")
	case len(u.Silent) > 0:
		return exit.Temporaryf("cannot add servers without an answer from %s", human.Servers(u.Silent)).
			Hint("check the servers: raftbank status")
	case u.Next != "" || u.Level < ledger.LevelControls: // earlier releases cannot read the file, so a rollback would fail
		return exit.Errorf(client.CodeRefused, "cannot add servers before the bank is upgraded").
			Hint("install this version on every server, then run: raftbank upgrade finish")
	case damaged:
		return exit.Errorf(client.CodeRefused, "cannot add servers while data is damaged, because all servers have to restart").
			Hint("for the remedy, run: raftbank status")
	}
	return nil
}

func addedReport(added []shard.AddedServer) (v report.AddedServers) {
	for _, s := range added {
		v.Servers = append(v.Servers, report.AddedServer{Cluster: s.Shard.String(), Server: int(s.ID), Addr: s.Addr})
	}
	return v
}

// addInstructions explains the steps between prepare and finish.
func addInstructions(bank *shard.Topology, v report.AddedServers) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s has these added servers:\n", v.Config)
	for _, s := range v.Servers {
		fmt.Fprintf(&b, "  server %d of %s on %s\n", s.Server, s.Cluster, s.Addr)
	}
	for _, s := range bank.Splits() {
		fmt.Fprintf(&b, "%s keeps its servers, because it was created by a split.\n", s.Child)
	}
	b.WriteString("Commands that use this file cannot reach the bank until its servers have restarted with it.\n")
	if deploy.IsLocal(bank) {
		b.WriteString("\nStop the whole bank, and start it again with this file. Unless \"raftbank start\" runs it, include the added servers:\n")
	} else {
		b.WriteString("\nInstall raftbank on the new machines, and open the bank's ports between all machines and for all clients.\n" +
			"Then start the new servers, and restart the others together. The bank is unavailable while they are stopped:\n")
	}
	fmt.Fprintf(&b, "  %s\n\nReplace all other copies of the file, and restart every program that connects to the servers. Then run:\n"+
		"  raftbank add-servers finish --config %s\n", strings.Join(v.Commands, "\n  "), cmdline.Word(v.Config))
	return cmdline.Local.Explain(b.String())
}
