package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"go.etcd.io/etcd/server/v3/etcdmain"

	"raftbank/internal/frontend/loadtest"
	"raftbank/lab/bench"
	"raftbank/lab/fixtures/process"
)

// memberArg makes this program a member of an etcd cluster: the rest are etcd's own arguments.
const memberArg = "etcd-member"

// options of a run.
type options struct {
	raftbank         string // the program
	postgres         string // directory of PostgreSQL's programs; "": looked for
	systems, loads   string // separated by commas; "": all
	duration, warmup time.Duration
	accounts, seed   uint64
	customers        int // of the shop workload
	runs             int // of every load on every system
	json             string
}

func main() {
	if len(os.Args) > 1 && os.Args[1] == memberArg {
		etcdmain.Main(append([]string{"etcd"}, os.Args[2:]...))
		return
	}
	serveIfAsked()
	o, command := &options{}, run
	flag.StringVar(&o.postgres, "postgres", "", "directory of PostgreSQL's programs (default: looked for)")
	flag.Uint64Var(&o.accounts, "accounts", 3000, "accounts of every system")
	flag.Uint64Var(&o.seed, "seed", 1, "seed of accounts and amounts")
	args := os.Args[1:]
	if len(args) > 0 && args[0] == "report" {
		args, command = args[1:], reportFlags(o)
	} else {
		tableFlags(o)
	}
	_ = flag.CommandLine.Parse(args) // it exits on an error
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	if err := command(ctx, o); err != nil {
		stop()
		fmt.Fprintln(os.Stderr, "peers:", err)
		os.Exit(1)
	}
}

// tableFlags defines the flags of the program without a command.
func tableFlags(o *options) {
	flag.StringVar(&o.systems, "systems", "", "only these peers, separated by commas: postgres-fair, postgres-sync, postgres, postgres-2pc, etcd, raftbank-http, raftbank-1-shard")
	flag.StringVar(&o.loads, "loads", "", "only these loads, separated by commas: shop, shop-singles, one, clients, many, batches, cross-one, cross-many")
	flag.IntVar(&o.runs, "runs", 1, "runs of every load on every system, in turn; medians are shown")
	flag.DurationVar(&o.duration, "duration", 10*time.Second, "measured window")
	flag.DurationVar(&o.warmup, "warmup", 3*time.Second, "load before it")
	flag.StringVar(&o.json, "json", "", "write all runs to this file, for raftlab bench compare")
	flag.IntVar(&o.customers, "customers", loadtest.DefaultCustomers, "customers of the shop loads")
}

// chosen reports whether a list of names, empty for all, has a name.
func chosen(list, name string) bool {
	return list == "" || slices.Contains(strings.Split(list, ","), name)
}

// run measures every load on raftbank and then on every peer that takes it, and prints the table. What fails late, or is
// interrupted, loses nothing that was measured.
func run(ctx context.Context, o *options) error {
	dir, err := o.prepare()
	defer os.RemoveAll(dir)
	if err != nil {
		return err
	}
	out := &bench.Suite{Versions: map[string]string{}, Machine: loadtest.Machine()}
	err = o.measureAll(ctx, dir, out)
	out.Print(os.Stdout)
	fmt.Println("A row is one system: connections x transfers per request x requests in flight on each. The first of each load is raftbank.")
	return err
}

// prepare makes a temporary directory and builds raftbank in it. Remove it after an error too.
func (o *options) prepare() (dir string, err error) {
	if o.customers < 1 || o.customers > loadtest.MaxCustomers || o.runs < 1 {
		return "", fmt.Errorf("--customers must be from 1 to %d, and --runs at least 1", loadtest.MaxCustomers)
	}
	if dir, err = os.MkdirTemp("", "raftbank-peers-"); err != nil {
		return "", err
	}
	if err := os.Chmod(dir, 0o755); err != nil { // servers of another user work below it
		return dir, err
	}
	if o.raftbank, err = process.Build(dir, "raftbank", "-C", "../.."); err != nil {
		return dir, fmt.Errorf("%w (run this in lab/peers)", err)
	}
	return dir, nil
}

func (o *options) measureAll(ctx context.Context, dir string, out *bench.Suite) error {
	skipped := map[string]bool{}
	for _, l := range loads {
		if !chosen(o.loads, l.name) {
			continue
		}
		for i := range o.runs * len(l.systems) { // the runs of one system are spread, so that a disturbance does not hit it alone
			name := l.systems[i%len(l.systems)]
			if skipped[name] || name != raftbankName && !chosen(o.systems, name) {
				continue
			}
			fmt.Fprintf(os.Stderr, "%s: %s, run %d of %d\n", l.name, name, i/len(l.systems)+1, o.runs)
			err := measure(ctx, o, dir, &l, name, out)
			if errors.Is(err, errNotHere) {
				fmt.Fprintf(os.Stderr, "left out: %v\n", err)
				skipped[name] = true
				continue
			}
			if err == nil && o.json != "" {
				var text []byte
				if text, err = json.MarshalIndent(out, "", "  "); err == nil {
					err = os.WriteFile(o.json, text, 0o644)
				}
			}
			if err != nil {
				return fmt.Errorf("load %s: %w", l.name, cmp.Or(ctx.Err(), err))
			}
		}
	}
	return nil
}

func pids(servers []*process.Process) (out []int) {
	for _, s := range servers {
		out = append(out, s.Pid())
	}
	return out
}
