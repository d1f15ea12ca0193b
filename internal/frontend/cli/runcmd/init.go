package runcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/report"
	"raftbank/internal/server/daemon"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/text/cmdline"
	"raftbank/internal/text/wrap"
)

// defaultOut is the default of init --out.
const defaultOut = "raftbank-machines"

// initArgs are the arguments of init. KeyFile and DataDir locate the key file as they do for a
// server.
type initArgs struct {
	Hosts            []string
	Clusters         int
	Empty            bool
	Label            string
	Out              string
	KeyFile, DataDir string
	LostKey          bool
}

// NewInitCmd builds the command init.
func NewInitCmd(a *app.App) *cobra.Command {
	var i initArgs
	var cmd *cobra.Command
	cmd = a.NewCommand("init", "Create the key and deployment files of a protected bank",
		"Run it once, on one machine, and follow the steps that it prints. It never overwrites existing files.\n\n"+
			"With --hosts, or a configuration that names several machines, it creates a directory with bank.toml, bank.key and systemd units. "+
			"Each machine gets a copy. With --hosts, each machine runs one server of every cluster, so the bank survives the loss of one "+
			"machine out of three, or two out of five. Otherwise init creates only the key file, and with --empty a bank.toml next to the data directories.\n\n"+
			"A bank that listens only on loopback needs no init: its first server creates the key, and clients need no token.",
		func(context.Context, []string) error {
			if cmd.Flags().Changed("clusters") && i.Clusters < 1 {
				return exit.Usagef("--clusters must be at least 1, got %d", i.Clusters)
			}
			return runInit(a, i)
		})
	cmd.Example = "  raftbank init --empty --hosts a.example,b.example,c.example\n  raftbank init --config bank.toml"
	f := cmd.Flags()
	f.StringSliceVar(&i.Hosts, "hosts", nil, "comma-separated `NAMES` or addresses of 1, 3 or 5 machines; server N listens on port 9000 + N, and all other settings of --config are kept")
	f.IntVar(&i.Clusters, "clusters", 0, "with --hosts or --empty, create `N` clusters "+clustersDefault)
	f.BoolVar(&i.Empty, "empty", false, emptyUsage)
	f.StringVar(&i.Label, "label", "", "`TEXT` that the console and status show for this bank, such as staging")
	f.StringVar(&i.Out, "out", "", "new or empty `DIR` for the files that each machine needs (default: "+defaultOut+")")
	f.StringVar(&i.KeyFile, "key-file", "", "create only the key, in this `FILE` (default: bank.key next to the data directories)")
	f.StringVar(&i.DataDir, "data-dir", "", "data `DIR` of one server; those of the others are next to it (default: ./raftbank-data/ID)")
	f.BoolVar(&i.LostKey, "lost-key", false, "create a new key for the existing data directories after every copy of the key was lost; stop all servers first")
	return cmd
}

// runInit creates the files of a new bank and prints the next steps.
func runInit(a *app.App, i initArgs) (err error) {
	if !i.LostKey {
		a.Topology = a.Topology.Founding() // a new bank has not split
	}
	wasEmpty := a.Topology.Empty()
	if err := i.shapeBank(a); err != nil {
		return err
	}
	if err := checkNewBank(a); err != nil && !i.LostKey {
		return err
	}
	note := i.clustersNote(a.Topology, a.ConfigPath)
	var v report.Init
	machines := len(i.Hosts) > 0 || !i.keyAlone() && len(deploy.Machines(a.Topology)) > 1
	if !machines && i.Out != "" {
		return exit.Usagef("--out applies only to a bank on several machines: name them with --hosts").Hint("to put the key elsewhere, use --key-file FILE")
	}
	if err := setLabel(a.Topology, i.Label, machines || i.Empty && !wasEmpty); err != nil {
		return err
	}
	i.Out = cmp.Or(i.Out, defaultOut)
	switch {
	case machines:
		v, err = deploy.Write(i.Out, a.Topology, a.Storage)
	case i.Empty && !wasEmpty:
		v, err = makeEmptyBank(a, i)
	default:
		v, err = makeKey(a, i)
	}
	if err != nil {
		return err
	}
	if a.Format.IsJSON() {
		return a.Print(&v)
	}
	var b strings.Builder
	if v.Machines != nil {
		deploy.Instructions(&b, a.Topology, &v, i.Out)
		b.WriteString(deploy.FirstSteps(cmdline.Local, v.KeyFile, filepath.Join(i.Out, "bank.toml"), "admin.token"))
	} else {
		keyText(a, &b, &v, i)
	}
	_, err = io.WriteString(a.Out, cmdline.Local.Explain(b.String()))
	if note != "" {
		a.Notef("\n%s", strings.TrimSpace(wrap.Text(note, wrap.Width)))
	}
	return err
}

// keyAlone reports whether the flags rule out a directory of files for several machines.
func (i initArgs) keyAlone() bool { return i.KeyFile != "" || i.DataDir != "" || i.LostKey }

// shapeBank applies --hosts, --clusters and --empty to the loaded configuration.
func (i initArgs) shapeBank(a *app.App) error {
	switch {
	case len(i.Hosts) > 0 && i.keyAlone():
		return exit.Usagef("--hosts creates a new directory and cannot be used with --key-file, --data-dir or --lost-key")
	case len(i.Hosts) > 0:
		return i.placeOnHosts(a)
	case i.Empty && i.LostKey:
		return exit.Usagef("--empty applies only to a new bank and cannot be used with --lost-key")
	case i.Clusters != 0 && !i.Empty:
		return exit.Usagef("--clusters needs --hosts or --empty")
	case i.Clusters != 0:
		if err := setLocalClusters(a, i.Clusters); err != nil {
			return err
		}
	}
	if i.Empty && !a.Topology.Empty() {
		makeEmpty(a, filepath.Dir(i.serverDir("ID")), i.Clusters != 0)
	}
	return nil
}

// placeOnHosts is shapeBank for a command line with --hosts.
func (i initArgs) placeOnHosts(a *app.App) (err error) {
	if len(i.Hosts) > 3 && len(i.Hosts)%3 == 0 && a.ConfigPath == "" {
		return i.ambiguousHosts()
	}
	if i.Empty && !a.Topology.Empty() {
		makeEmpty(a, cmp.Or(i.Out, defaultOut), i.Clusters != 0)
	}
	empty := a.Topology.Empty()
	if a.Topology, err = deploy.Place(a.Topology, i.Hosts, i.Clusters); err != nil {
		return err
	}
	if empty && i.Clusters != 0 {
		a.Topology.MakeEmpty() // Place has given the new clusters numbered accounts
	}
	return nil
}

// ambiguousHosts returns the error for 6, 9 or more hosts, which could be meant for one large
// cluster, or for several clusters with three machines each.
func (i initArgs) ambiguousHosts() error {
	empty := ""
	if i.Empty {
		empty = " --empty"
	}
	clusters := len(i.Hosts) / 3
	return exit.Usagef("--hosts names %d machines: give 3 or 5, because each machine runs one server of every cluster", len(i.Hosts)).Steps(
		fmt.Sprintf("for %d clusters with three machines each, print a configuration:", clusters),
		fmt.Sprintf("  raftbank config%s --clusters %d > machines.toml", empty, clusters),
		"then replace each 127.0.0.1 in that file with the name of a machine, and run:",
		"  raftbank init --config machines.toml")
}

// clustersNote returns a note that several clusters on the same machines are slower than one. It
// returns "" for a single cluster, if each server has its own machine, if the user gave --clusters,
// or if a lost key is being replaced.
func (i initArgs) clustersNote(t *shard.Topology, config string) string {
	clusters := len(t.Clusters)
	ownMachines := len(deploy.Machines(t)) == len(t.Servers())
	if i.Clusters != 0 || i.LostKey || clusters == 1 || ownMachines {
		return ""
	}
	source := "the default"
	if config != "" {
		source = "as configured"
	}
	remedy := "--clusters 1"
	if len(i.Hosts) == 0 {
		remedy = "--hosts NAMES --clusters 1"
	}
	return fmt.Sprintf("Note: this bank has %d clusters (%s). On the same machines, that is slower than one cluster and no safer: "+
		"a payment between clusters takes several times the CPU time, and is stored in both. Clusters can be added later, but never removed. "+
		"For one cluster, discard these new files before you start a server, and run init with:\n  %s", clusters, source, remedy)
}

// setLabel applies --label, which needs a configuration file to go into.
func setLabel(t *shard.Topology, label string, writesConfig bool) error {
	if label == "" {
		return nil
	}
	if err := config.CheckLabel(label); err != nil {
		return exit.Usagef("--label %v", err)
	}
	if !writesConfig {
		return exit.Usagef("--label applies only if init writes a configuration, as it does with --hosts").
			Hint("add this as the first line of your bank.toml instead: label = %q", label)
	}
	t.Label = label
	return nil
}

// makeEmptyBank makes the key file, and next to the data directories the configuration that says that
// the bank is empty.
func makeEmptyBank(a *app.App, i initArgs) (report.Init, error) {
	dataDir := filepath.Dir(i.serverDir("ID"))
	a.ConfigPath = deploy.OwnConfig(dataDir)
	if deploy.Exists(a.ConfigPath) || hasData(a.Topology, dataDir) || hasData(shard.DefaultTopology(), dataDir) {
		return report.Init{}, exit.Usagef("--empty applies only to a new bank, but %s already contains one, or its configuration", dataDir).
			Hint("choose another directory with --data-dir DIR/1")
	}
	v, err := makeKey(a, i)
	if err != nil {
		return v, err
	}
	if err := datadir.MakeDir(datadir.Disk(), dataDir); err != nil {
		return v, exit.Usagef("cannot write the configuration: %v", err)
	}
	return v, saveClusters(a, dataDir)
}

// makeKey creates only the key file.
func makeKey(a *app.App, i initArgs) (report.Init, error) {
	keyFile := i.KeyFile
	if keyFile == "" {
		keyFile = daemon.KeyFileOf(i.serverDir("ID"))
	}
	bank, err := daemon.Init(daemon.InitOptions{KeyFile: keyFile, DataDir: i.DataDir, LostKey: i.LostKey})
	if err != nil {
		return report.Init{}, keyFailure(a, err, "init: "+err.Error(), i)
	}
	v := report.Init{Bank: bank, KeyFile: keyFile}
	for _, s := range a.Topology.Servers() {
		dir := ""
		if i.DataDir != "" {
			dir = i.serverDir(s.ID.String())
		}
		v.Servers = append(v.Servers, report.InitServer{Server: int(s.ID), Addr: s.Addr,
			Command: i.withFlags("raftbank server "+s.ID.String(), a.ConfigPath, dir)})
	}
	return v, nil
}

// serverDir returns the data directory of a server.
func (i initArgs) serverDir(id string) string {
	if i.DataDir == "" {
		return filepath.Join(deploy.DefaultDataDir, id)
	}
	return filepath.Join(filepath.Dir(filepath.Clean(i.DataDir)), id)
}

// withFlags appends --config, --data-dir and --key-file to a command line, if they have values.
func (i initArgs) withFlags(line, config, dataDir string) string {
	for _, f := range [][2]string{{"config", config}, {"data-dir", dataDir}, {"key-file", i.KeyFile}} {
		if f[1] != "" {
			line += " --" + f[0] + " " + cmdline.Word(f[1])
		}
	}
	return line
}

// keyText describes the new key, and how to start each server.
func keyText(a *app.App, b *strings.Builder, v *report.Init, i initArgs) {
	what := "a new bank"
	if i.LostKey {
		what = "a new key for an existing bank"
	}
	fmt.Fprintf(b, "Created %s: %s, %s.\nKeep it secret: anyone who can read it has full control of this bank.\n", v.KeyFile, what, v.Bank)
	if len(deploy.Machines(a.Topology)) > 1 {
		b.WriteString("Every machine needs a copy of it.\n")
	}
	b.WriteString("\nThen start the servers, in any order:\n")
	for _, s := range v.Servers {
		fmt.Fprintln(b, "  "+s.Command)
	}
	keyFile := v.KeyFile
	if keyFile == a.UsualKeyFile() {
		keyFile = ""
	}
	b.WriteString(deploy.FirstSteps(cmdline.Local, keyFile, a.ConfigPath, "admin.token"))
	if a.ConfigPath == "" {
		b.WriteString("\nThese servers are reachable only from this machine. For several machines: raftbank init --hosts NAME,NAME,NAME\n")
	}
}

// keyFailure returns an error with the message text, and advice that fits the key file problem err.
func keyFailure(a *app.App, err error, text string, i initArgs) *exit.Error {
	command := i.withFlags("raftbank init", a.ConfigPath, i.DataDir)
	switch {
	case daemon.NoKey(err):
		return exit.Usagef("%s", text).Hint("For a new bank, create it once for all servers: %s", command)
	case daemon.KeyLost(err):
		return exit.Usagef("%s", text).Hint("No data was changed. If no copy is left anywhere, stop all servers of the bank and run: %s --lost-key", command)
	case daemon.HasKey(err):
		return exit.Usagef("%s", text).Hint("Start the bank's servers with it, or create the key of another bank elsewhere with --key-file FILE")
	case daemon.BadDirectory(err):
		return exit.Usagef("%s", text)
	}
	return exit.Errorf(client.CodeInternal, "%s", text).Hint("Nothing was created. Choose another location with --key-file FILE")
}
