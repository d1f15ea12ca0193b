package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"raftbank/api"
	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/report"
	"raftbank/internal/network/resolver"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/support/platform"
)

// growArgs are the arguments of grow.
type growArgs struct {
	Cluster, Into        string // as typed; may be ""
	Hosts                []string
	Prepare, Cancel, Yes bool
	Out, DataDir         string
	KeyFile              string
	Timeout              time.Duration
}

// NewGrowCmd builds the command grow.
func NewGrowCmd(a *app.App) *cobra.Command {
	var g growArgs
	var cmd *cobra.Command
	cmd = a.NewCommand("grow [CLUSTER]", "Add a cluster by splitting one, while payments continue",
		"Without arguments, lists each cluster's load, accounts and disk use, and any split that is under way. "+
			"From recent payments, it also estimates the share that would cross clusters after each split, and the change in the bank's capacity.\n\n"+
			"With a cluster, moves half of its accounts to a new cluster, with their statements, holds and ids. The command "+
			"appends the new cluster to the configuration file, prints the commands that start its servers, waits until they "+
			"have copied the cluster's data, and splits. The existing servers are not restarted, and running clients find the "+
			"new cluster by themselves. A bank that \"raftbank start\" runs needs no --hosts, and starts the servers itself.\n\n"+
			"A split cannot be undone.\n\n"+
			"Once the split is planned, it happens as soon as the new servers have caught up, even if this command has ended. "+
			"Until then, --cancel stops it. Running the command again is always safe: it resumes the split, or reports that "+
			"it is done. To split a cluster again onto the same hosts, name the new cluster with --into.\n\n"+
			"Exit code 3 means that the bank refused, for example because another split or an upgrade is not finished. "+
			"Exit code 4 means that a cluster is unavailable or the timeout expired.",
		func(ctx context.Context, args []string) error {
			if len(args) > 0 {
				if g.Cluster = args[0]; g.Cluster == "" {
					return exit.Usagef("the cluster is empty").Hint("for example: raftbank grow C1")
				}
			}
			if cmd.Flags().Changed("hosts") && len(g.Hosts) == 0 {
				return exit.Usagef("--hosts is empty")
			}
			return runGrow(ctx, a, g)
		})
	cmd.Example = "  raftbank grow\n  raftbank grow C1 --hosts d.example,e.example,f.example\n  raftbank grow --cancel"
	cmd.ValidArgsFunction = func(_ *cobra.Command, args []string, _ string) (names []string, _ cobra.ShellCompDirective) {
		if err := a.ApplyEnv(cmd.Flags()); err == nil && len(args) == 0 && a.LoadConfigIn(g.DataDir) == nil {
			for _, c := range a.Topology.Clusters {
				names = append(names, c.Shard.String())
			}
		}
		return names, cobra.ShellCompDirectiveNoFileComp
	}
	f := cmd.Flags()
	f.StringSliceVar(&g.Hosts, "hosts", nil, "comma-separated `NAMES` or addresses of the new cluster's 1, 3 or 5 machines; server N listens on port 9000 + N, unless you write HOST:PORT")
	f.StringVar(&g.Into, "into", "", "name of the new `CLUSTER`; needed only to split a cluster again onto the same hosts")
	f.BoolVar(&g.Prepare, "prepare", false, "only write the configuration and print how to start the new servers; the bank is not changed")
	f.BoolVar(&g.Cancel, "cancel", false, "cancel the split that is prepared or under way")
	f.BoolVarP(&g.Yes, "yes", "y", false, "do not ask for confirmation; required without a terminal")
	f.StringVar(&g.Out, "out", "", "leave the configuration unchanged, and write bank.toml, bank.key and the systemd units to `DIR`")
	addStartDirFlag(cmd, &g.DataDir)
	f.StringVar(&g.KeyFile, "key-file", "", "`FILE` with the bank's key, to be copied to the new machines (default: bank.key next to the configuration)")
	f.DurationVar(&g.Timeout, "timeout", 0, "stop waiting after `DURATION`; the split is not cancelled (default: no limit)")
	return cmd
}

// request checks the arguments, and returns the split that they ask for.
func (g *growArgs) request() (r deploy.SplitRequest, err error) {
	describes := len(g.Hosts) > 0 || g.Into != "" || g.Out != "" || g.Prepare
	switch {
	case g.Timeout < 0:
		return r, exit.Usagef("--timeout must not be negative: %v", g.Timeout)
	case g.Cancel && g.Prepare:
		return r, exit.Usagef("--cancel and --prepare cannot be used together")
	case g.Cluster == "" && describes:
		return r, exit.Usagef("name the cluster to split").Hint("to see the load of each, run: raftbank grow")
	case g.Cluster == "":
		return r, nil
	}
	r.Parent, err = deploy.ParseCluster(g.Cluster)
	if err == nil && g.Into != "" {
		r.Child, err = deploy.ParseCluster(g.Into)
	}
	if err == nil && len(g.Hosts) > 0 {
		r.Hosts, err = deploy.ParseEndpoints(g.Hosts)
	}
	return r, err
}

// runGrow lists the clusters, splits one, or cancels a split.
func runGrow(ctx context.Context, a *app.App, g growArgs) error {
	request, err := g.request()
	if err == nil {
		err = a.LoadConfigIn(g.DataDir)
	}
	if err != nil {
		return err
	}
	if g.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, g.Timeout)
		defer cancel()
	}
	c, done, err := a.Open(clienthook.Hook{})
	if err != nil {
		return err
	}
	defer done()
	if g.Cluster == "" && !g.Cancel {
		return listClusters(ctx, a, c)
	}
	status, err := c.Status(ctx)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(status.Shards, func(s opsapi.ShardStatus) bool {
		return slices.ContainsFunc(s.Servers, func(s opsapi.ServerStatus) bool { return s.Up })
	}) {
		return a.NoServerAtAll(status.Error)
	}
	run := growRun{app: a, args: g, client: c, file: a.Topology, open: deploy.UnderWay(status)}
	if a.InShell { // the shell read the file when it started
		if a.ConfigPath == "" && deploy.Exists(deploy.OwnConfig(g.DataDir)) {
			a.ConfigPath = deploy.OwnConfig(g.DataDir)
		}
		if run.file, _, err = config.Load(a.ConfigPath); err != nil {
			return exit.Usagef("%v", err)
		}
	}
	if g.Cancel {
		return run.cancel(ctx, request)
	}
	return run.split(ctx, request)
}

// listClusters prints the load of each cluster, and the forecast for its split.
func listClusters(ctx context.Context, a *app.App, c app.Backend) error {
	capacity, err := c.Capacity(ctx)
	if err == nil && capacity.Error != nil {
		err = capacity.Error
	}
	v := report.Clusters{Capacity: capacity, Forecast: client.Forecast{CannotTell: "not every cluster has answered"}}
	if err == nil {
		v.Forecast = c.Forecast(ctx)
	}
	return a.Answer(&v, &v.Error, err, func(w io.Writer) { capacityText(a, w, &v) })
}

// growRun is one run of grow that prepares, carries out or cancels a split.
type growRun struct {
	app    *app.App
	args   growArgs
	client app.Backend
	file   *shard.Topology // the topology in the configuration file
	open   *shard.Split    // under way when the command began; nil: none
}

// split checks the bank, prepares the files, and waits until the split is done.
func (r *growRun) split(ctx context.Context, request deploy.SplitRequest) error {
	a, before := r.app, r.client.Topology()
	token, _ := a.Token() // the client was opened with it
	names := resolver.New(nil)
	defer names.Close()
	sc := newScout(ctx, before, token, names)
	request.Runs = sc.runs
	s, err := request.Choose(before, r.file, r.open)
	if err != nil {
		return err
	}
	after, err := before, nil
	happened := before.Cluster(s.Child) != nil
	if !happened {
		if after, err = before.Grow(s); err != nil {
			return exit.Usagef("%v", err)
		}
	}
	v := report.Grow{}
	if v.Growth, err = r.client.CheckGrow(ctx, deploy.ToClient(s)); err != nil {
		return err
	}
	if !happened && r.open == nil {
		for _, text := range sc.obstacles(s) {
			a.Tellf("Warning: %s. The split will wait until the right server answers there.", text)
		}
		v.Forecast = new(r.client.Forecast(ctx))
		if err := r.confirm(ctx, after, s, &v); err != nil {
			return err
		}
	}
	servers, err := r.writeFiles(after, s, happened)
	switch {
	case err != nil && !happened:
		return err
	case err != nil:
		a.Tellf("%v", err) // the bank does not depend on the file
	case !happened:
		v.Commands = servers.Commands()
	}
	v.Config = servers.Config
	if r.args.Prepare && !happened {
		return a.Answer(&v, &v.Error, nil, func(w io.Writer) { r.preparedText(w, servers) })
	}
	if !happened {
		r.tellInstructions(ctx, servers)
	}
	began, progress := a.Now(), growProgress{app: a}
	last, err := r.client.Grow(ctx, deploy.ToClient(s), progress.show)
	a.Progress("")
	v.ElapsedMs = a.Now().Sub(began).Milliseconds()
	if last.Child != 0 {
		v.Growth = last
	}
	if err != nil {
		return a.Answer(&v, &v.Error, r.unfinished(ctx, s, &progress, err), nil)
	}
	r.countMoved(ctx, &v)
	return a.Answer(&v, &v.Error, nil, func(w io.Writer) { r.grownText(w, &v) })
}

// needsEveryCluster is the price of the id check. It is news to the owner of a bank of one cluster.
const needsEveryCluster = "After the split, a payment with your own id needs every cluster: it waits while any of them has no majority."

// confirm says what will happen, and asks whether to go ahead.
func (r *growRun) confirm(ctx context.Context, after *shard.Topology, s shard.Split, v *report.Grow) error {
	a := r.app
	say := a.Notef
	if !r.args.Yes && !r.args.Prepare {
		say = a.Tellf
	}
	say("%s", planText(after, s))
	if len(after.Clusters) == 2 {
		a.Tellf("%s", needsEveryCluster)
	} else {
		say("%s", needsEveryCluster)
	}
	forecast, falls := splitForecastText(v.Forecast, s.Parent)
	if falls {
		say = a.Tellf
	}
	say("%s", forecast)
	switch {
	case r.args.Yes || r.args.Prepare:
	case !app.IsTerminal(a.In) || !app.IsTerminal(a.Err):
		return exit.Usagef("the split was not confirmed; nothing was changed").Hint("confirm it with --yes")
	case !a.AskYes(ctx, fmt.Sprintf("Split %s?", s.Parent)):
		if ctx.Err() != nil {
			return ctx.Err()
		}
		return exit.Usagef("the split was not confirmed; nothing was changed")
	}
	return nil
}

// writeFiles puts the split into the configuration file, or into the directory of --out.
func (r *growRun) writeFiles(after *shard.Topology, s shard.Split, happened bool) (deploy.NewServers, error) {
	a := r.app
	n := deploy.NewServers{Bank: after, Split: s, Config: a.ConfigPath}
	if n.Config == "" {
		n.Config = deploy.OwnConfig(r.args.DataDir)
	}
	if given := r.args.KeyFile; given != "" && !deploy.Exists(given) {
		return n, exit.Usagef("--key-file %s does not exist", given)
	}
	keyFiles := []string{r.args.KeyFile, filepath.Join(filepath.Dir(n.Config), "bank.key")}
	// If the bank runs on other machines, a key in the local data directory belongs to another
	// bank.
	if deploy.IsLocal(after) {
		keyFiles = append(keyFiles, filepath.Join(r.args.DataDir, "bank.key"))
	}
	for _, file := range keyFiles {
		if n.KeyFile == "" && deploy.Exists(file) {
			n.KeyFile = file
		}
	}
	switch {
	case n.KeyFile == "" && r.args.Out != "":
		return n, exit.Usagef("--out needs the bank's key, which is not next to the configuration").Hint("name it with --key-file FILE")
	case n.KeyFile == "" && deploy.IsLocal(after):
		return n, exit.Usagef("the bank's data directory was not found: %s has no bank.key", r.args.DataDir).
			Hint("name the directory that has the key and the servers' data with --data-dir DIR")
	case r.args.Out != "":
		if err := deploy.WriteCopy(r.args.Out, after, a.Storage, n.KeyFile); err != nil {
			return n, exit.Usagef("cannot write the new machines' files: %v", err).Hint("choose a new directory with --out DIR")
		}
		n.Config, n.KeyFile = filepath.Join(r.args.Out, "bank.toml"), filepath.Join(r.args.Out, "bank.key")
		return n, nil
	}
	changed, err := deploy.AppendSplits(n.Config, after)
	switch {
	case errors.Is(err, deploy.ErrOtherSplit):
		return n, exit.Errorf(client.CodeRefused, "cannot add %s to %s: %v", s.Child, n.Config, err).
			Hint("another grow command has probably just changed the file. To see its split, run: raftbank grow")
	case err != nil:
		return n, exit.Usagef("cannot add %s to %s: %v", s.Child, n.Config, err).Hint("to write the files elsewhere, use --out DIR")
	case changed && happened:
		a.Notef("Updated %s, which lacked clusters that the bank has.", n.Config)
	case changed:
		a.Notef("Added %s to %s.", s.Child, n.Config)
	}
	return n, nil
}

// runByStart reports whether a running "raftbank start" will start the new servers.
func (r *growRun) runByStart(n deploy.NewServers) bool {
	if !deploy.IsLocal(n.Bank) {
		return false
	}
	f, err := os.Open(filepath.Join(filepath.Dir(n.KeyFile), deploy.StartLockName))
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }()
	return platform.LockedByOther(f)
}

// unfinished explains the state of a split after the command has stopped waiting for it.
func (r *growRun) unfinished(ctx context.Context, s shard.Split, progress *growProgress, err error) error {
	last := progress.last
	if last != "" {
		last = "; last status: " + last
	}
	var e *exit.Error
	switch {
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		e = exit.Errorf(client.CodeUnavailable, "the split of %s is not finished after %v%s", s.Parent, r.args.Timeout, last)
		e.Err.Retryable = true
	case ctx.Err() != nil:
		e = exit.Errorf(exit.CodeInterrupted, "interrupted%s", last)
	default:
		return err
	}
	if progress.moved {
		return e.Hint("the accounts have moved to %s, so keep its servers running. To resume, run this command again", s.Child)
	}
	return e.Hint("a planned split continues without this command. To resume, run it again. To cancel, run: raftbank grow --cancel")
}

// countMoved adds the new cluster's range and both clusters' account counts to the report. It
// ignores errors, because the split has already succeeded.
func (r *growRun) countMoved(ctx context.Context, v *report.Grow) {
	if c := r.client.Topology().Cluster(shard.ID(v.Child)); c != nil && c.Range.Len() > 0 {
		v.First, v.Last = c.Range.First.String(), c.Range.Last.String()
	}
	status, _ := r.client.Status(ctx)
	if parent, child := status.Cluster(v.Parent).LeadingServer(), status.Cluster(v.Child).LeadingServer(); parent != nil && child != nil {
		v.ParentAccounts, v.ChildAccounts = &parent.Accounts, &child.Accounts
	}
}

// cancel cancels the split that is under way, and removes a split that has not happened from the
// configuration file.
func (r *growRun) cancel(ctx context.Context, request deploy.SplitRequest) (err error) {
	a := r.app
	if r.open != nil && request.Parent != 0 && request.Parent != r.open.Parent {
		return exit.Errorf(client.CodeRefused, "%s is not being split; the split under way is that of %s", request.Parent, r.open.Parent).
			Hint("cancel it with: raftbank grow --cancel")
	}
	var v report.Grow
	if v.Growth, err = r.client.CancelGrow(ctx); err != nil {
		return err
	}
	splits, happened := r.file.Splits(), r.client.Topology().Splits()
	if last := len(splits) - 1; last >= 0 && (last >= len(happened) || !splits[last].Same(happened[last])) {
		s := splits[last]
		if v.Stage != api.GrowCancelled {
			if request.Parent != 0 && request.Parent != s.Parent {
				return exit.Errorf(client.CodeRefused, "%s is not being split; the configuration is prepared for a split of %s", request.Parent, s.Parent).
					Hint("discard that with: raftbank grow --cancel")
			}
			v.Split, v.Stage = deploy.ToClient(s), api.GrowCancelled
		}
		if err := deploy.RemoveSplit(a.ConfigPath, s); err != nil {
			a.Tellf("Cannot remove %s from %s: %v. Remove its [[cluster]] and its servers by hand.", s.Child, a.ConfigPath, err)
		} else {
			v.Config = a.ConfigPath
		}
	}
	return a.Answer(&v, &v.Error, nil, func(w io.Writer) { cancelledText(w, &v, happened) })
}
