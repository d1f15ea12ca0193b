//go:build chaos && linux

package chaos

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/lab/fixtures/process"
)

var (
	splits    = flag.Int("splits", 3, "how many splits TestSplits performs")
	calmEvery = flag.Int("calm", 5, "in TestSplits, every N-th split runs without kills, beginning with the first")
)

const (
	splitsPerBank = 5
	namedAccounts = 40
	namedFunds    = 100
)

// splitRun is what TestSplits collects over all its banks.
type splitRun struct {
	program string
	env     []string // of its servers
	random  *rand.Rand
	done    int
	counts  map[string]int
	times   map[string][]time.Duration
}

// growingBank is one bank of TestSplits, with its payers.
type growingBank struct {
	*process.Bank
	*splitRun
	t        *testing.T
	founding string // a configuration that never has a split
	accounts []client.Account
	journals []string
	steady   *process.Process // is never killed; its journal is the first
	victim   *process.Process
	periods  []period
}

// period is the time of one split, from the start of grow until payments flow again.
type period struct {
	from, to time.Time
	kind     string
}

// TestSplits splits clusters under load with raftbank grow. It kills old servers, new servers, a
// client and grow itself at random moments, and then checks every payment and every balance.
func TestSplits(t *testing.T) {
	seed := cmp.Or(*seed, uint64(rand.Uint32()))
	dir, err := os.MkdirTemp("", "raftbank-splits-")
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("seed %d, in %s, which is kept after a failure", seed, dir)
	r := &splitRun{random: rand.New(rand.NewPCG(seed, 0)), counts: map[string]int{}, times: map[string][]time.Duration{}}
	if r.program, r.env, err = buildProgram(t, dir); err != nil {
		t.Fatal(err)
	}
	for n := 1; r.done < *splits && !t.Failed(); n++ {
		name := fmt.Sprint("bank", n)
		t.Run(name, func(t *testing.T) { r.runBank(t, filepath.Join(dir, name)) })
	}
	for _, what := range slices.Sorted(maps.Keys(r.counts)) {
		t.Logf("%-60s %8d", what, r.counts[what])
	}
	for _, what := range slices.Sorted(maps.Keys(r.times)) {
		all := slices.Sorted(slices.Values(r.times[what]))
		t.Logf("%-40s median %8s, longest %8s, of %d", what, all[len(all)/2].Round(time.Millisecond), all[len(all)-1].Round(time.Millisecond), len(all))
	}
	if r.done >= 2*splitsPerBank && r.counts["splits in which a checkpoint was fetched"] == 0 {
		t.Error("no new server has fetched a checkpoint")
	}
	if !t.Failed() {
		_ = os.RemoveAll(dir)
	}
}

func (r *splitRun) runBank(t *testing.T, dir string) {
	b := &growingBank{splitRun: r, t: t, founding: filepath.Join(dir, "founding.toml")}
	b.must(os.Mkdir(dir, 0o700))
	var err error
	b.Bank, err = process.NewBank(r.program, dir, nil)
	b.must(err)
	defer func() {
		if err := b.Close(); err != nil {
			t.Error(err)
		} else if !t.Failed() {
			_ = os.RemoveAll(dir)
		}
	}()
	b.must(os.WriteFile(b.founding, []byte(config.Format(b.Topology)), 0o600))
	b.Configs = map[int]string{2: b.founding, 3: b.founding, 5: b.founding, 8: b.founding}
	b.Env = r.env
	truncated := r.done/splitsPerBank%2 == 1
	if truncated {
		b.Flags = []string{"--log-segment", "1", "--checkpoint-size", "1", "--max-log", "1"}
	}
	b.must(b.Start(b.All()...))
	b.serving()
	b.openAccounts()
	if truncated {
		b.fillLogs()
	}
	b.steady, b.victim = b.startPayer(), b.startPayer()
	defer func() { b.steady.Kill(); b.victim.Kill() }()
	b.awaitPayments()
	for range min(splitsPerBank, *splits-r.done) {
		b.split()
		r.done++
	}
	b.verify()
}

func (b *growingBank) must(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

func (b *growingBank) await(what string, done func() (bool, string)) {
	b.t.Helper()
	_, err := process.Await(recoverBound, what, done)
	b.must(err)
}

func (b *growingBank) serving() {
	b.t.Helper()
	_, err := b.Serving(b.All()...)
	b.must(err)
}

// openAccounts chooses the payers' accounts: every 25th founding account, and some named ones.
func (b *growingBank) openAccounts() {
	var openings []client.Opening
	for i := range namedAccounts {
		openings = append(openings, client.Opening{Name: fmt.Sprint("user-", i)})
	}
	var err error
	b.accounts, err = b.Client.OpenAccounts(context.Background(), openings...)
	b.must(err)
	for _, a := range b.accounts {
		_, err := b.Client.Transfer(context.Background(), client.Transfer{ID: client.NewID(), From: client.World, To: a, Amount: client.Units(namedFunds)})
		b.must(err)
	}
	for a := client.Account(25); a <= 3000; a += 25 {
		b.accounts = append(b.accounts, a)
	}
}

// fillLogs makes every cluster truncate its log, so that new servers need a checkpoint. Its
// transfers are all refused, and change no balance.
func (b *growingBank) fillLogs() {
	for _, c := range b.Topology.Clusters {
		transfers := make([]client.Transfer, 5000)
		for range 10 {
			for i := range transfers {
				transfers[i] = client.Transfer{ID: client.NewID(), From: client.Account(c.Range.First), To: client.Account(c.Range.First + 1), Amount: client.Units(99)}
			}
			results, err := b.Client.TransferBatch(context.Background(), transfers)
			if len(results) == 0 || slices.ContainsFunc(results, func(r client.Result) bool { return r.Outcome != client.Aborted }) {
				b.t.Fatalf("not every transfer was refused: %v", err)
			}
		}
	}
}

// startPayer starts a client whose configuration has no split.
func (b *growingBank) startPayer() *process.Process {
	journal := filepath.Join(b.Dir, fmt.Sprintf("payer-%d.jsonl", len(b.journals)))
	b.must(os.WriteFile(journal, nil, 0o600))
	b.journals = append(b.journals, journal)
	order, err := json.Marshal(payerOrder{Config: b.founding, Journal: journal, Accounts: b.accounts, Seed: b.random.Uint64()})
	b.must(err)
	self, err := os.Executable()
	b.must(err)
	p, err := process.Start(self, journal+".log", []string{payerEnv + "=" + string(order)})
	b.must(err)
	return p
}

// awaitPayments waits until the steady payer has made some hundred more payments.
func (b *growingBank) awaitPayments() {
	b.t.Helper()
	size := func() int64 {
		info, err := os.Stat(b.journals[0])
		b.must(err)
		return info.Size()
	}
	want := size() + 64<<10
	b.await("payments flow", func() (bool, string) {
		if !b.steady.Running() {
			b.t.Fatalf("the payer has ended: %s", b.steady.Log())
		}
		return size() >= want, "too few"
	})
}

// growCommand is the grow process of one split, which is run until it succeeds.
type growCommand struct {
	*process.Process
	split shard.Split
	runs  int
}

// startGrow runs grow. Every second run has a configuration of its own without any split, as on
// another machine.
func (b *growingBank) startGrow(g *growCommand) {
	file := b.Config
	if g.runs++; g.runs%2 == 0 {
		file = filepath.Join(b.Dir, "elsewhere.toml")
		b.must(os.WriteFile(file, []byte(config.Format(b.Topology.Founding())), 0o600))
	}
	var err error
	g.Process, err = process.Start(b.program, filepath.Join(b.Dir, fmt.Sprintf("grow-%s-%d.log", g.split.Child, g.runs)), nil,
		"grow", g.split.Parent.String(), "--hosts", process.Hosts(g.split), "--yes", "--config", file)
	b.must(err)
}

// finished reports whether grow has succeeded. It runs it again after a kill or an outage.
func (b *growingBank) finished(g *growCommand) bool {
	if g.Running() {
		return false
	}
	switch g.Kill(); g.ExitCode() {
	case 0:
		return true
	case -1, 4:
		b.counts["runs of grow that resumed a split"]++
		b.startGrow(g)
	default:
		b.t.Fatalf("grow exited with code %d:\n%s", g.ExitCode(), g.Log())
	}
	return false
}

// split splits a random cluster.
func (b *growingBank) split() {
	parent := b.Topology.Clusters[b.random.IntN(len(b.Topology.Clusters))].Shard
	s, err := b.NextSplit(parent)
	b.must(err)
	p := period{from: time.Now(), kind: "with kills"}
	g := &growCommand{split: s}
	b.startGrow(g)
	defer func() { g.Kill() }()
	b.await("grow adds the cluster to the configuration", func() (bool, string) {
		t, _, err := config.Load(b.Config)
		return err == nil && t.Cluster(s.Child) != nil || b.finished(g), g.Log()
	})
	began := time.Now()
	b.must(b.Start(process.ServersOf(s.Child)...))
	calm := b.done%*calmEvery == 0
	if calm {
		p.kind = "without kills"
	} else {
		b.strike(g)
	}
	b.await("grow finishes", func() (bool, string) {
		for _, n := range b.All() {
			if !b.Server(n).Running() {
				b.t.Fatalf("server %d has ended by itself:\n%s", n, b.LastWords(n))
			}
		}
		return b.finished(g), g.Log()
	})
	b.times["duration of a split "+p.kind] = append(b.times["duration of a split "+p.kind], time.Since(began))
	b.serving()
	if got := b.Status().Shards; len(got) != len(b.Topology.Clusters) {
		b.t.Fatalf("the bank has %d clusters, want %d", len(got), len(b.Topology.Clusters))
	}
	if slices.ContainsFunc(b.Status().Cluster(int(s.Child)).Servers, func(s opsapi.ServerStatus) bool { return s.Counters["snapshot_parts_taken"] > 0 }) {
		b.counts["splits in which a checkpoint was fetched"]++
	}
	b.awaitPayments()
	p.to = time.Now()
	b.periods = append(b.periods, p)
	b.counts["splits "+p.kind]++
}

// strike kills processes at random moments of a split, and starts them again a little later.
func (b *growingBank) strike(g *growCommand) {
	type event struct {
		at time.Duration
		do func()
	}
	var events []event
	aim := aims[b.random.IntN(len(aims))]
	add := func(what string, kill, revive func()) {
		at := time.Duration(b.random.Int64N(int64(aim.window)))
		events = append(events, event{at, func() { b.counts["kills of "+what]++; b.counts["kills at stage "+stageNames[b.stageOf(g)]]++; kill() }},
			event{at + time.Duration(b.random.Int64N(int64(500*time.Millisecond))), revive})
	}
	servers := func(what string, list ...int) {
		add(what, func() { b.must(b.Kill(list...)) }, func() { b.must(b.Start(list...)) })
	}
	leader := func(id shard.ID) int {
		n, err := b.Leader(id, 0)
		b.must(err)
		return n
	}
	parent, child := process.ServersOf(g.split.Parent), process.ServersOf(g.split.Child)
	sorts := 1 + b.random.IntN(15) // one bit for each sort of victim
	if b.done == 1 {
		sorts = 15 // so that a short run has them all
	}
	switch n := b.random.IntN(6); {
	case sorts&1 == 0:
	case n == 0:
		servers("all servers of the parent", parent...)
	case n == 1:
		servers("a server of the parent", parent[b.random.IntN(3)])
	case n == 2:
		servers("the leader of the first cluster", leader(1))
	default:
		servers("the leader of the parent", leader(g.split.Parent))
	}
	switch n := b.random.IntN(5); {
	case sorts&2 == 0:
	case n < 3:
		servers("a new server", child[n])
	default:
		servers("all new servers", child...)
	}
	if sorts&4 != 0 {
		add("a client", func() {
			if !b.victim.Running() {
				b.t.Fatalf("the payer has ended: %s", b.victim.Log())
			}
			b.victim.Kill()
		}, func() { b.victim = b.startPayer() })
	}
	if sorts&8 != 0 {
		add("grow", func() { g.Kill() }, func() { b.finished(g) })
	}
	slices.SortStableFunc(events, func(x, y event) int { return cmp.Compare(x.at, y.at) })
	for late, tick := time.Now().Add(recoverBound), time.Tick(time.Millisecond); b.stageOf(g) < aim.from; <-tick {
		if time.Now().After(late) {
			b.t.Fatalf("the split does not reach the stage %s:\n%s", stageNames[aim.from], g.Log())
		}
	}
	began := time.Now()
	for _, e := range events {
		<-time.After(e.at - time.Since(began))
		e.do()
	}
}

// Stages of a split, as the servers' logs show them.
const (
	stageJoining = iota
	stageCopying
	stageLogged
	stageServing
	stageOver
)

var stageNames = []string{"1: new servers join", "2: all of them copy", "3: SPLIT is applied, no new leader", "4: the child leads", "5: grow has ended"}

// aims are the periods in which kills are drawn. Most of a split is waiting, so uniform times would
// rarely hit the milliseconds around SPLIT.
var aims = []struct {
	from   int
	window time.Duration
}{
	{stageJoining, 800 * time.Millisecond},
	{stageCopying, 300 * time.Millisecond},
	{stageLogged, 3 * time.Millisecond},
	{stageLogged, 200 * time.Millisecond},
}

// stageOf returns how far a split is.
func (b *growingBank) stageOf(g *growCommand) int {
	count := func(id shard.ID, text string) (n int) {
		for _, server := range process.ServersOf(id) {
			if strings.Contains(b.Server(server).Log(), text) {
				n++
			}
		}
		return n
	}
	switch s := g.split; {
	case !g.Running() && g.ExitCode() == 0:
		return stageOver
	case count(s.Child, "event=elected") > 0:
		return stageServing
	case count(s.Parent, s.String())+count(s.Child, s.String()) > 0:
		return stageLogged
	case count(s.Child, "event=joined") == len(s.Servers):
		return stageCopying
	}
	return stageJoining
}
