package benchcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/sandbox"
	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/frontend/report"
	"raftbank/internal/frontend/service"
	"raftbank/internal/support/buildinfo"
	"raftbank/internal/text/human"
)

// benchDeadline is the default of --deadline.
const benchDeadline = 10 * time.Second

// benchLongest is the duration of a run for which only a number of transfers is given.
const benchLongest = 30 * 24 * time.Hour

// benchArgs are the flags of bench.
type benchArgs struct {
	Load     loadtest.Options
	Deadline time.Duration
	Spawn    bool
	Bank     benchBankArgs
	BankID   string // of a running bank that may be loaded although it is in real use
	Profile  string // directory for CPU profiles; "" disables them
	HTTP     bool   // through a client server in this process
	Restart  bool   // kill and restart the servers after the load
	Drawn    bool   // the seed is random, so it is printed before the run
}

// benchBankArgs describe the bank that --spawn starts.
type benchBankArgs struct {
	Shards, Replicas int
	Accounts         uint64
	DataDir          string // kept after the run; "" means a temporary directory
	ServerProcs      int    // GOMAXPROCS of a server; 0: chosen by the number of cores
}

// NewBenchCmd builds the command bench.
func NewBenchCmd(a *app.App) *cobra.Command {
	p := benchArgs{Load: loadtest.Options{Clients: 1, Batch: 1, InFlight: 1, Cross: loadtest.AsPairsFall, Warmup: 2 * time.Second, Duration: 10 * time.Second}}
	cmd := a.NewCommand("bench", "Measure throughput and latency under load",
		"Without --spawn, the benchmark books its transfers in the configured bank, permanently. It refuses a bank that has a founding "+
			"currency or named accounts other than its own, unless --bank gives that bank's id. "+
			"With --spawn, it starts a temporary bank on free ports and stops it at the end.\n\n"+
			"The plain workload sends transfers without text. The shop workload sends what an application would: a customer pays a shop and a fee, "+
			"with named accounts, a text id and a reference. It first opens the accounts bench-user-N:eur and bench-shop-N:eur, "+
			"and deposits money for the customers from @world. A warm name cache knows every account before the load starts; "+
			"a cold one starts empty and keeps at most 2% of them.\n\n"+
			"The sales workload is the same, except that customers pay at most 1,000 company accounts, @sales:bench-shop-N. "+
			"It needs --spawn, because a bank cannot remove company accounts.\n\n"+
			"The cards workload sends the purchases of the same customers: a hold, an adjustment for one in five, and a forced capture to @world with a fee. "+
			"A purchase counts as one transfer, also for --rate and --in-flight. The row \"authorization\" has the latency of the holds alone.\n\n"+
			"A shard is the part of the bank that one cluster stores. Bytes per transfer are summed over all replicas: \"stored\" is what stays on "+
			"disk, while \"log\" and \"disk\" count what was written. To size a bank, see docs/operate/sizing.md.\n\n"+
			"After the load, it checks that no money was lost and that the replicas agree.\n\n"+
			"Exit codes: 0 success, 1 a spawned server exited, 4 the spawned bank could not be checked, 7 the check found a violation, "+
			"130 interrupted (the partial result is printed).",
		nil)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		for _, name := range []string{"shards", "replicas", "accounts", "server-procs", "http", "restart"} {
			if !p.Spawn && cmd.Flags().Changed(name) {
				return exit.Usagef("--%s needs --spawn", name)
			}
		}
		switch {
		case p.Load.Workload == loadtest.Sales && !p.Spawn:
			return exit.Usagef("--workload sales needs --spawn, because it would use up the company accounts of the running bank")
		case p.Spawn && p.BankID != "":
			return exit.Usagef("--bank cannot be combined with --spawn")
		case p.HTTP && !p.Load.Workload.Named():
			return exit.Usagef("--http needs --workload shop, sales or cards")
		case p.Restart && p.Profile != "":
			return exit.Usagef("--restart cannot be combined with --profile, because a killed server writes no profile")
		}
		if p.Load.Transfers > 0 && !cmd.Flags().Changed("warmup") {
			p.Load.Warmup = 0
		}
		if p.Load.Transfers > 0 && !cmd.Flags().Changed("duration") {
			p.Load.Duration = benchLongest
		}
		if p.Spawn && p.Load.Workload.Named() && p.Load.Customers == 0 {
			// Every client caches all account names, so more clients get fewer customers. A bank
			// that was not spawned keeps the default number, because the accounts stay in it after
			// the run.
			p.Load.Customers = max(loadtest.MaxCustomers/max(p.Load.Clients, 1), loadtest.DefaultCustomers)
		}
		return runBench(cmd.Context(), a, p)
	}
	cmd.Example = "  raftbank bench --spawn --workload shop --batch 1000 --in-flight 4\n" +
		"  raftbank bench --spawn --workload cards --in-flight 256 --rate 1000\n" +
		"  raftbank bench --spawn --shards 1 --batch 8190 --in-flight 4\n" +
		"  raftbank bench --spawn --cross 100 --clients 16 -o json >cross.json\n" +
		"  raftbank bench --spawn --clients 64 --rate 5000"
	cmd.Annotations = map[string]string{app.NeedsNoConfig: ""} // runBench loads it, except with --spawn
	f := cmd.Flags()
	loadFlags(f, &p)
	f.BoolVar(&p.Spawn, "spawn", false, "start a temporary bank and measure it instead of the running one")
	f.StringVar(&p.BankID, "bank", "", "without --spawn: confirm with its `ID` that a bank in real use may get made-up payments")
	bankFlags(f, &p.Bank)
	f.BoolVar(&p.HTTP, "http", false, "with --spawn and --workload shop, sales or cards: use the HTTP API instead of the Go client")
	f.BoolVar(&p.Restart, "restart", false, "with --spawn: after the load, kill all servers and measure the time until the bank serves again")
	f.StringVar(&p.Profile, "profile", "", "write CPU profiles of the client and the spawned servers to `DIR`")
	return cmd
}

// loadFlags defines the flags that describe a load.
func loadFlags(f *pflag.FlagSet, p *benchArgs) {
	f.StringVar((*string)(&p.Load.Workload), "workload", string(loadtest.Plain), "send transfers of this `KIND`: plain, shop, sales or cards")
	f.StringVar((*string)(&p.Load.IDs), "ids", "", "use ids of this `FORM`: ordered, uuid or text (default: ordered for plain, otherwise text)")
	f.BoolVar(&p.Load.SkipIDCheck, "skip-id-check", false, "do not look up ids on the clusters that take no part, to measure what that costs")
	f.IntVar(&p.Load.Customers, "customers", 0, "with --workload shop, sales or cards: use `N` customers; the first two add one shop for every 100 "+
		"(default: 10000; with --spawn, 1000000 divided by --clients)")
	f.StringVar((*string)(&p.Load.NameCache), "name-cache", "", "with --workload shop or sales: keep the clients' caches of account names in this `STATE`: warm or cold (default: warm)")
	f.IntVar(&p.Load.Transfers, "transfers", 0, "stop after `N` transfers, without a warm-up; --duration, if given, limits the time")
	f.IntVar(&p.Load.Stretch, "stretch", loadtest.DefaultStretch, "report the rate separately for every `N` committed transfers")
	f.IntVar(&p.Load.Clients, "clients", p.Load.Clients, "run `N` independent clients, each with its own connections")
	f.IntVar(&p.Load.Batch, "batch", p.Load.Batch, "send `N` transfers per request, at most 8190")
	f.IntVar(&p.Load.InFlight, "in-flight", p.Load.InFlight, "keep `N` requests in flight per client")
	f.DurationVar(&p.Load.Duration, "duration", p.Load.Duration, "measure for `DURATION`")
	f.DurationVar(&p.Load.Warmup, "warmup", p.Load.Warmup, "run the load for `DURATION` before measuring")
	f.IntVar(&p.Load.Cross, "cross", p.Load.Cross, "`PERCENT` of transfers that cross shards (default: whatever uniformly random pairs of accounts give)")
	f.Float64Var(&p.Load.Skew, "skew", 0, "choose accounts from a Zipf distribution with this `EXPONENT`, 0 to 5 (default: uniform)")
	f.IntVar(&p.Load.Hot, "hot", 0, "make every transfer involve one of `N` hot accounts (default: none)")
	f.IntVar(&p.Load.Reads, "reads", 0, "`PERCENT` of requests that are linearizable reads of one balance")
	f.Float64Var(&p.Load.Rate, "rate", 0, "open loop: start `N` transfers per second, without waiting for replies (default: closed loop)")
	f.IntVar(&p.Load.Queue, "queue", 0, "with --rate: queue at most `N` requests while all clients are busy, and count further ones as unavailable (default: no limit)")
	f.Uint64Var(&p.Load.Seed, "seed", 0, "`SEED` for choosing accounts and amounts (default: random)")
	f.DurationVar(&p.Deadline, "deadline", benchDeadline, "wait at most `DURATION` for a transfer, then count its outcome as unknown")
}

// bankFlags defines the flags that describe a spawned bank.
func bankFlags(f *pflag.FlagSet, b *benchBankArgs) {
	f.IntVar(&b.Shards, "shards", 3, "with --spawn: start `N` shards")
	f.IntVar(&b.Replicas, "replicas", 3, "with --spawn: start `N` replicas per shard: 1, 3 or 5")
	f.Uint64Var(&b.Accounts, "accounts", 3000, "with --spawn: create `N` accounts")
	f.StringVar(&b.DataDir, "data-dir", "", "with --spawn: store the data in `DIR` and keep it (default: a temporary directory)")
	f.IntVar(&b.ServerProcs, "server-procs", 0, "with --spawn: set GOMAXPROCS of each server to `N` (default: 1 if there are more servers than cores)")
}

// runBench runs one load and prints its result.
func runBench(ctx context.Context, a *app.App, p benchArgs) error {
	if p.Load.Seed == 0 {
		p.Load.Seed, p.Drawn = uint64(rand.Uint32()), true
	}
	if !p.Spawn {
		a.UseLocalBank()
		if err := a.LoadConfig(); err != nil {
			return err
		}
	}
	result, err := benchOnce(ctx, a, p)
	if err != nil {
		return exit.From(err)
	}
	if result.Error != nil {
		err = result.Error
	}
	return a.Answer(result, &result.Error, err, func(w io.Writer) { benchTables(a, w, result) })
}

// benchOnce runs one load on a running or a spawned bank.
func benchOnce(ctx context.Context, a *app.App, p benchArgs) (result *report.Bench, err error) {
	topology := a.Topology
	if p.Spawn {
		if topology, err = benchTopology(p.Bank); err != nil {
			return nil, err
		}
	}
	if err := p.Load.Validate(topology); err != nil {
		return nil, exit.Usagef("%v", err)
	}
	p.Load.Drain = p.Deadline // the last requests get their full deadline too
	if p.Deadline <= 0 {
		return nil, exit.Usagef("invalid --deadline %s: must be positive", p.Deadline)
	}
	if p.Drawn {
		a.Notef("seed %d", p.Load.Seed)
	}
	var own *sandbox.Bank
	if p.Spawn {
		var end func()
		own, end, err = spawnBank(ctx, a, p, topology)
		defer end()
		if err != nil {
			return nil, err
		}
	} else if topology, err = app.Ask(ctx, a, func(c app.Backend) (*shard.Topology, error) { return app.PresentTopology(ctx, c), nil }); err != nil {
		return nil, err
	} else if p.Load.Validate(topology) != nil { // after many splits, a cluster has too few founding accounts
		topology = topology.Founding()
	}
	if p.Profile != "" {
		stop, err := service.StartProfile(filepath.Join(p.Profile, "client.pprof"))
		if err != nil {
			return nil, err
		}
		defer stop()
	}
	result, err = measure(ctx, a, p, topology, own)
	if err != nil {
		return nil, errors.Join(own.Died(), err)
	}
	return result, nil
}

// measure runs the load against a running bank, and then checks the bank. A failed check is
// reported in the result's Error. own is nil unless this process spawned the bank.
func measure(ctx context.Context, a *app.App, p benchArgs, t *shard.Topology, own *sandbox.Bank) (*report.Bench, error) {
	token := ""
	if own == nil {
		var err error
		if token, err = a.Token(); err != nil {
			return nil, err
		}
	}
	bank, err := loadtest.OpenBank(t, token, p.Load, p.Deadline)
	if err != nil {
		return nil, err
	}
	defer bank.Close()
	if own == nil {
		if t, err = bank.Topology(ctx); err != nil {
			return nil, err
		}
		if err := p.Load.Validate(t); err != nil {
			return nil, exit.Usagef("%v", err)
		}
		if err := refuseRealBank(ctx, bank, p.BankID); err != nil {
			return nil, err
		}
	}
	bank.Processes, bank.Dirs = own.PIDs(), own.DataDirs()
	target, stop, err := benchTarget(ctx, a, p, t, bank)
	if err != nil {
		return nil, err
	}
	defer stop()
	measured, err := loadtest.Run(ctx, target, t, p.Load, func(p loadtest.Progress) { benchProgress(a, p) })
	a.Progress("")
	if err != nil {
		return nil, err
	}
	if measured.UsageError != nil {
		a.Notef("some server metrics are missing: %v", measured.UsageError)
	}
	result := measured.Result()
	result.System = "raftbank"
	result.Config = loadtest.ConfigOf(t, p.Load, p.Deadline)
	result.Config.HTTP = p.HTTP
	result.Versions = loadtest.Versions(buildinfo.Version())
	if v, err := bank.Versions(ctx); err == nil && v != "" {
		result.Versions["servers"] = v
	}
	if own != nil {
		result.Config.Spawned = true
		result.Config.ServerProcs = serverProcs(p.Bank)
		result.Config.LogSegmentMiB = int(config.DefaultStorage().LogSegmentMiB)
	}
	if p.Restart && ctx.Err() == nil && own.Died() == nil {
		if result.RestartMs, err = timeRestart(ctx, own); err != nil {
			a.Notef("the restart was not measured: %v", err)
		}
	}
	benchCheck(ctx, a, bank.Check, &result, own.Died)
	return &result, nil
}

// refuseRealBank returns a usage error if a running bank seems to keep real books, unless confirmed is
// its id.
func refuseRealBank(ctx context.Context, bank *loadtest.Bank, confirmed string) error {
	sign, err := bank.RealUse(ctx)
	switch {
	case err != nil:
		return err
	case confirmed == bank.ID() && confirmed != "":
		return nil
	case confirmed != "":
		return exit.Usagef("--bank %s is not the id of the running bank; nothing was sent", confirmed).Hint("check the configuration, or omit --bank")
	case sign != "":
		return exit.Usagef("this bank has %s, so it may keep real books; nothing was sent", sign).
			Hint("to measure a temporary bank, add --spawn. To book made-up payments in this one permanently, add --bank %s", bank.ID())
	}
	return nil
}

// benchProgress shows the progress of a run.
func benchProgress(a *app.App, p loadtest.Progress) {
	done := p.Elapsed.Seconds() / p.Whole.Seconds()
	if p.Transfers > 0 {
		done = max(done, float64(p.Committed)/float64(p.Transfers))
	}
	share := fmt.Sprintf("%3.0f%%", min(100, 100*done))
	if p.Phase == loadtest.Draining {
		share = fmt.Sprintf("for %.0f s at most", max(0, p.Left.Seconds()))
	}
	a.Progress(fmt.Sprintf("%-9s %s  %s committed, %s/s", p.Phase, share, human.Count(p.Committed), human.Count(int(p.TPS))))
}
