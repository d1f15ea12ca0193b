package cli

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"raftbank/client"
	"raftbank/internal/frontend/report"
	"raftbank/lab/bench"
)

// peerLoad is a load of the program in lab/peers, with the other systems that it runs on.
type peerLoad struct{ name, text, systems string }

var peerLoads = []peerLoad{
	{"one", "one client, one transfer in flight", "postgres-sync postgres etcd"},
	{"clients", "64 clients, one transfer in flight each", "postgres-sync postgres etcd"},
	{"many", "single transfers, as many in flight as suit the system", "postgres-sync postgres etcd"},
	{"batches", "batches of 4096", "postgres-sync postgres"},
	{"cross-one", "one client, one transfer between two shards in flight", "postgres-2pc"},
	{"cross-many", "transfers between two shards, as many in flight as suit the system", "postgres-2pc"},
}

// peersArgs are the flags of raftbank bench peers.
type peersArgs struct {
	source, postgres, json string
	systems, loads         []string
	duration, warmup       time.Duration
	accounts, seed         uint64
	runs                   int
}

// defineOldPeers defines raftbank bench peers. It builds and runs the program in lab/peers, so it
// needs the source and Go.
func defineOldPeers(a *oldApp, f *pflag.FlagSet) func(context.Context) error {
	var p peersArgs
	f.StringVar(&p.source, "source", "", "root `DIR` of raftbank's source (default: this directory or one above it)")
	f.StringSliceVar(&p.systems, "systems", nil, "only these systems (default: all)")
	f.StringSliceVar(&p.loads, "loads", nil, "only these loads (default: all)")
	f.StringVar(&p.postgres, "postgres", "", "`DIR` of PostgreSQL's programs (default: detected)")
	f.DurationVar(&p.duration, "duration", 10*time.Second, "length of each measured window")
	f.DurationVar(&p.warmup, "warmup", 3*time.Second, "length of the warm-up before each window")
	f.IntVar(&p.runs, "runs", 1, "runs of each load on each system")
	f.Uint64Var(&p.accounts, "accounts", 3000, "accounts of each system")
	f.Uint64Var(&p.seed, "seed", 0, "seed for accounts and amounts (default: random)")
	f.StringVar(&p.json, "json", "", "write the result to `FILE`")
	return func(ctx context.Context) error {
		if err := p.validate(); err != nil {
			return err
		}
		dir, err := findPeers(p.source)
		if err != nil {
			return err
		}
		if err := writeJSON(p.json, oldPeers{}); err != nil {
			return usageError("cannot write the result: %v", err)
		}
		a.drawSeed(&p.seed)
		s, err := a.runPeers(ctx, &p, dir)
		if s == nil {
			return err
		}
		v := p.result(s, err)
		return a.answer(v, cmp.Or(err, writeJSON(p.json, v)), func() { a.peersTable(v) })
	}
}

func (p *peersArgs) validate() error {
	for _, name := range p.loads {
		if !slices.ContainsFunc(peerLoads, func(l peerLoad) bool { return l.name == name }) {
			return usageError("unknown load %q: must be one, clients, many, batches, cross-one or cross-many", name)
		}
	}
	for _, name := range p.systems {
		if !slices.Contains([]string{"postgres-sync", "postgres", "postgres-2pc", "etcd"}, name) {
			return usageError("unknown system %q: must be postgres-sync, postgres, postgres-2pc or etcd", name)
		}
	}
	if p.duration < time.Millisecond || p.warmup < 0 || p.accounts < 4 || p.accounts > 1e6 || p.runs < 1 {
		return usageError("--duration must be at least 1ms, --warmup at least 0, --accounts 4 to 1,000,000 and --runs at least 1")
	}
	return nil
}

// findPeers returns the directory lab/peers of the named source tree, or of the source tree that
// contains the working directory.
func findPeers(source string) (string, error) {
	root, err := filepath.Abs(source)
	for err == nil {
		dir := filepath.Join(root, "lab", "peers")
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir, nil
		}
		if source != "" || filepath.Dir(root) == root {
			break
		}
		root = filepath.Dir(root)
	}
	return "", usageError("lab/peers was not found in %s", cmp.Or(source, "this directory or above it")).
		hint("give the root of raftbank's source: raftbank bench peers --source DIR")
}

// runPeers builds and runs the program in dir. After a failure it returns what was measured, if anything.
func (a *oldApp) runPeers(ctx context.Context, p *peersArgs, dir string) (*bench.Suite, error) {
	tmp, err := os.MkdirTemp("", "raftlab-peers-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(tmp)
	program, results := filepath.Join(tmp, "peers"), filepath.Join(tmp, "results.json")
	a.notef("building %s", dir)
	if text, err := exec.CommandContext(ctx, "go", "build", "-C", dir, "-o", program, ".").CombinedOutput(); err != nil {
		return nil, cmp.Or(ctx.Err(), fmt.Errorf("build %s: %w\n%s", dir, err, bytes.TrimSpace(text)))
	}
	if p.postgres != "" { // the program runs in another directory
		if p.postgres, err = filepath.Abs(p.postgres); err != nil {
			return nil, err
		}
	}
	cmd := exec.CommandContext(ctx, program, "-json", results, "-postgres", p.postgres,
		"-systems", strings.Join(p.systems, ","), "-loads", strings.Join(p.loads, ","), "-runs", fmt.Sprint(p.runs),
		"-duration", p.duration.String(), "-warmup", p.warmup.String(), "-accounts", fmt.Sprint(p.accounts), "-seed", fmt.Sprint(p.seed))
	cmd.Dir, cmd.Stderr = dir, a.Err
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	if err = cmd.Run(); err != nil {
		err = cmp.Or(ctx.Err(), fmt.Errorf("lab/peers failed: %w", err))
	}
	s, unread := bench.Read(results)
	return s, cmp.Or(err, unread)
}

// oldPeers is the JSON output of raftbank bench peers.
type oldPeers struct {
	Versions map[string]string   `json:"versions"`
	Machine  report.BenchMachine `json:"machine"`
	Seed     uint64              `json:"seed"`
	Loads    []oldPeerLoad       `json:"loads"`
	Skipped  map[string]string   `json:"skipped"`
	Error    *client.Error       `json:"error,omitempty"`
}

type oldPeerLoad struct {
	Name    string          `json:"name"`
	Load    string          `json:"load"`
	Systems []oldPeerResult `json:"systems"` // raftbank first
}

// oldPeerResult has the medians of one system under one load. Ratios are raftbank over this system.
type oldPeerResult struct {
	System   string         `json:"system"`
	Version  string         `json:"version"`
	Shape    string         `json:"shape"`
	Settings string         `json:"settings"`
	Result   report.Bench   `json:"result"` // the run with the median throughput
	Runs     []report.Bench `json:"runs"`
	TPS      float64        `json:"tps"`
	P50Us    float64        `json:"p50_us"`
	P99Us    float64        `json:"p99_us"`
	CPUUs    *float64       `json:"cpu_us"`
	TPSRatio *float64       `json:"tps_ratio"`
	P50Ratio *float64       `json:"p50_ratio"`
	P99Ratio *float64       `json:"p99_ratio"`
	CPURatio *float64       `json:"cpu_ratio"`
}

// result regroups the table of lab/peers, which has one row per load and system, by load.
func (p *peersArgs) result(s *bench.Suite, failed error) *oldPeers {
	v := &oldPeers{Versions: s.Versions, Machine: s.Machine, Seed: p.seed, Skipped: map[string]string{}, Error: clientError(failed)}
	for _, l := range peerLoads {
		load := oldPeerLoad{Name: l.name, Load: l.text}
		for i := range s.Rows {
			if s.Rows[i].Group == l.name {
				load.Systems = append(load.Systems, peerResult(&s.Rows[i], load.Systems))
			}
		}
		if len(load.Systems) == 0 {
			continue
		}
		v.Loads = append(v.Loads, load)
		for name := range strings.FieldsSeq(l.systems) {
			wanted := len(p.systems) == 0 || slices.Contains(p.systems, name)
			if wanted && failed == nil && !slices.ContainsFunc(load.Systems, func(r oldPeerResult) bool { return r.System == name }) {
				v.Skipped[name] = "not installed on this machine"
			}
		}
	}
	return v
}

// peerResult converts one row. The first of the load's earlier results, if any, is raftbank's.
func peerResult(row *bench.SuiteRow, earlier []oldPeerResult) oldPeerResult {
	byTPS := slices.SortedFunc(slices.Values(row.Runs), func(a, b report.Bench) int { return cmp.Compare(a.TPS, b.TPS) })
	m := row.Medians() // in the order of bench.MedianNames
	r := oldPeerResult{System: row.Runs[0].System, Shape: row.Load, Settings: row.Command, Result: byTPS[len(byTPS)/2], Runs: row.Runs,
		TPS: m[0], P50Us: m[1], P99Us: m[2]}
	if m[3] > 0 {
		r.CPUUs = &m[3]
	}
	if len(earlier) == 0 {
		r.Version = r.Result.Versions["raftbank"]
		return r
	}
	r.Version, r.Settings, _ = strings.Cut(row.Command, "; ")
	own := &earlier[0]
	r.TPSRatio, r.P50Ratio, r.P99Ratio = ratio(own.TPS, r.TPS), ratio(own.P50Us, r.P50Us), ratio(own.P99Us, r.P99Us)
	if own.CPUUs != nil {
		r.CPURatio = ratio(*own.CPUUs, m[3])
	}
	return r
}

func (a *oldApp) peersTable(v *oldPeers) {
	var rows [][]string
	for _, l := range v.Loads {
		for _, s := range l.Systems {
			refused := 0
			for _, run := range s.Runs {
				refused += run.Unavailable + run.Unknown
				for _, n := range run.Aborted {
					refused += n
				}
			}
			rows = append(rows, []string{l.Name, s.System, s.Version, s.Shape, fmt.Sprint(len(s.Runs)), fmt.Sprintf("%.0f", s.TPS),
				fmt.Sprintf("%.0f", s.P50Us), fmt.Sprintf("%.0f", s.P99Us), optional("%.1f", s.CPUUs), fmt.Sprint(refused),
				optional("%.3g", s.TPSRatio), optional("%.3g", s.P50Ratio), optional("%.3g", s.P99Ratio), optional("%.3g", s.CPURatio)})
		}
	}
	a.grid([]string{"load", "system", "version", "shape", ">runs", ">tps", ">p50 us", ">p99 us", ">servers' CPU us", ">refused",
		">tps ratio", ">p50 ratio", ">p99 ratio", ">CPU ratio"}, rows)
}
