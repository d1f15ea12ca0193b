//go:build chaos && linux

package chaos

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/opsclient"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/lab/fixtures/process"
	"raftbank/lab/linear"
	"raftbank/lab/planted"
	"raftbank/lab/planted/overlay"
	"raftbank/lab/recorder"
)

var (
	duration = flag.Duration("duration", 5*time.Minute, "how long faults strike")
	seed     = flag.Uint64("seed", 0, "of the faults and the load; 0 draws one")
	only     = flag.String("only", "", "strike clusters with this kind of fault alone")
	backups  = flag.Int("backups", 3, "how many backups are taken at random moments, and restored afterwards")
	rest     = flag.Duration("rest", 0, "how long a customer rests between two deeds: with many backups there is less to send again")
	plant    = flag.String("plant", "", "build the servers with a planted bug; the test must then fail")
)

const (
	workers = 20
	// recoverBound is how long a cluster may take to acknowledge again when a fault is over.
	recoverBound = 2 * time.Minute
	// everyKind is how long a run must be for every kind of fault to be required, killEvery for how much of it a server is killed.
	everyKind = time.Minute
	killEvery = 5 * time.Second
)

// run is one run: the bank, the clients, the faults, and the figures.
type run struct {
	t       *testing.T
	ctx     context.Context    // ends when no more faults are to begin
	stop    context.CancelFunc // ends ctx
	program string
	bank    *process.Bank
	links   map[int]*process.Proxy // between servers and every second client
	load    *recorder.Recorder
	whole   sync.RWMutex // held for writing while the whole bank is struck
	began   time.Time
	books   func() // compares what customers have with what they reckon with
	taken   []takenBackup

	mu sync.Mutex
	// guarded by mu
	failures []string
	counts   map[string]int
	worst    map[string]time.Duration
	deck     []kind
	random   *rand.Rand
}

// TestChaos runs the bank under faults, heals it, and checks everything.
func TestChaos(t *testing.T) {
	if *only != "" {
		kinds = slices.DeleteFunc(kinds, func(k kind) bool { return k.name != *only })
	}
	if len(kinds) == 0 {
		t.Fatalf("no kind of fault is called %q", *only)
	}
	if *seed == 0 {
		*seed = uint64(rand.Uint32())
	}
	r := &run{t: t, counts: map[string]int{}, worst: map[string]time.Duration{}, began: time.Now(), random: rand.New(rand.NewPCG(*seed, 0))}
	dir, err := os.MkdirTemp("", "raftbank-chaos-")
	r.must(err)
	defer func() {
		if t.Failed() {
			// The end of the output is what people see first.
			t.Logf("FAILED: seed %d; logs and data are kept in %s\n%s", *seed, dir, strings.Join(r.failures[:min(len(r.failures), 5)], "\n"))
		} else {
			r.must(os.RemoveAll(dir))
		}
	}()
	r.build(dir)
	defer func() { r.check("the servers' logs", r.bank.Close()) }()
	r.must(r.bank.Start(r.bank.All()...))
	_, err = r.bank.Serving(r.bank.All()...)
	r.must(err)
	t.Logf("seed %d, %s of faults, in %s", *seed, *duration, dir)
	before := r.figures()
	r.openLoad()
	r.load.Run(*seed)
	r.strike()
	r.load.Stop()
	if !t.Failed() { // else the bank may not be whole, so that there is no end to compare
		r.compare(before)
		r.wasHard()
		r.restoreBackups(dir)
	}
	for _, what := range slices.Sorted(maps.Keys(r.counts)) {
		t.Logf("%-55s %8d", what, r.counts[what])
	}
	for _, what := range slices.Sorted(maps.Keys(r.worst)) {
		t.Logf("longest %-47s %8s", what, r.worst[what].Round(time.Millisecond))
	}
}

func (r *run) must(err error) {
	r.t.Helper()
	if err != nil {
		r.fail("%v", err)
		r.t.FailNow()
	}
}

// fail notes a failure.
func (r *run) fail(format string, args ...any) {
	r.t.Helper()
	text := fmt.Sprintf(format, args...)
	r.t.Error(text)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.failures = append(r.failures, text)
}

// check notes a failure and ends the faults.
func (r *run) check(what string, err error) {
	if err != nil {
		r.fail("%s after %s: %v", what, time.Since(r.began).Round(time.Millisecond), err)
		r.stop()
	}
}

// buildProgram builds the program, with the planted bug if one is named. Its servers need env.
func buildProgram(t *testing.T, dir string) (program string, env []string, err error) {
	var flags []string
	if *plant != "" {
		bug, ok := planted.Named(*plant)
		if !ok {
			t.Fatalf("no planted bug is called %q", *plant)
		}
		mutated, err := overlay.Write("../../..", t.TempDir())
		if err != nil {
			return "", nil, err
		}
		flags, env = []string{"-overlay", mutated}, []string{"RAFTBANK_PLANTED=" + *plant}
		t.Logf("planted: %s (in the clients too: %v)", bug.What, planted.Plant(bug.Bug))
	}
	program, err = process.Build(dir, "raftbank", flags...)
	return program, env, err
}

// build builds the program and prepares its bank.
func (r *run) build(dir string) {
	program, env, err := buildProgram(r.t, dir)
	r.must(err)
	r.program = program
	r.bank, err = process.NewBank(r.program, dir, nil)
	r.must(err)
	r.bank.Flags, r.bank.Env = []string{"--allow-faults", "--log-segment", "1"}, env
}

// openLoad opens the clients: one directly, the next through links that can be troubled, and so on, so that some are always
// served, and what others are told meanwhile is compared with it.
func (r *run) openLoad() {
	through := &shard.Topology{OpeningBalance: r.bank.Topology.OpeningBalance}
	r.links = map[int]*process.Proxy{}
	for _, c := range r.bank.Topology.Clusters {
		c.Servers = slices.Clone(c.Servers)
		for i := range c.Servers {
			p, err := process.NewProxy(c.Servers[i].Addr)
			r.must(err)
			r.t.Cleanup(p.Close)
			r.links[int(c.Servers[i].ID)] = p
			c.Servers[i].Addr = p.Addr()
		}
		through.Clusters = append(through.Clusters, c)
	}
	var clients []*client.Client
	for i := range workers {
		hook := clienthook.Hook{Topology: []*shard.Topology{r.bank.Topology, through}[i%2], ConfiguredOnly: true}
		c, err := client.Open(clienthook.With(context.Background(), hook), "")
		r.must(err)
		clients = append(clients, c)
	}
	opening := linear.Sums{In: ledger.Units(r.bank.Topology.OpeningBalance)}
	r.load = recorder.New(r.bank.Topology, clients, *duration, func(shard.Account) (linear.Sums, error) { return opening, nil })
}

// strike lets all nemeses loose until the time is up and returns when the last fault is over.
func (r *run) strike() {
	r.ctx, r.stop = context.WithTimeout(context.Background(), *duration)
	defer r.stop()
	var wait sync.WaitGroup
	for id := shard.ID(1); id <= 3; id++ {
		wait.Go(func() { r.nemesis(id, rand.New(rand.NewPCG(*seed, uint64(id)))) })
	}
	wait.Go(func() { r.killAll(rand.New(rand.NewPCG(*seed, 4)), max(*duration/4, 15*time.Second)) })
	wait.Go(func() { r.crashes(rand.New(rand.NewPCG(*seed, 5))) })
	wait.Go(func() { r.audits(rand.New(rand.NewPCG(*seed, 6))) })
	wait.Go(r.customers)
	wait.Wait()
}

func (r *run) count(what string, n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.counts[what] += n
}

// slowest keeps the longest time of a sort.
func (r *run) slowest(what string, took time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.worst[what] = max(r.worst[what], took)
}

// compare settles the bank and compares it with what everybody was told.
func (r *run) compare(before map[int]map[string]uint64) {
	took, err := r.bank.Settled()
	r.check("settle", err)
	r.slowest("time until nothing is prepared", took)
	v := r.load.Check()
	for _, text := range v.Wrong {
		r.fail("%s", text)
	}
	if v.Bad != nil {
		if f, err := os.Create(filepath.Join(r.bank.Dir, "history.html")); err == nil {
			r.check("the history's page", v.Bad.Visualize(f))
			_ = f.Close() // only people read it
		}
	}
	r.count("accounts with a history that has an order", v.Accounts)
	r.count("strong reads", v.Reads)
	r.count("strong reads without an answer", v.Unanswered)
	r.count("transfers sent again", v.Again)
	for what, n := range v.Outcomes {
		r.count("transfers "+what, n)
	}
	_, err = process.Await(recoverBound, "an audit is proven", func() (bool, string) { return r.audit(context.Background()), "no cut" })
	r.check("the last audit", err)
	r.books()
	r.conserved()
	r.load.Close()
	_, err = process.Await(recoverBound, "the servers have let go of what clients and faults needed", func() (bool, string) {
		text := grown(before, r.figures())
		return text == "", text
	})
	r.check("bounds", err)
}

// conserved: the check is exact: the total, and equal hashes of all nine replicas.
func (r *run) conserved() {
	v, err := opsclient.Wrap(r.bank.Client).CheckConservation(context.Background())
	if err != nil || v.OK == nil || !*v.OK || v.Total != r.bank.Topology.Total().String() || v.InFlight != 0 {
		r.fail("conservation: %+v, %v", v, err)
	}
	for _, s := range v.Shards {
		if s.HashesOK == nil || !*s.HashesOK || slices.ContainsFunc(s.Servers, func(s opsapi.ServerCheck) bool { return !s.Up || s.Negative != 0 }) {
			r.fail("the servers of %s differ: %+v", s.Cluster, s)
		}
	}
}

// figures returns every server's counters.
func (r *run) figures() map[int]map[string]uint64 {
	m := map[int]map[string]uint64{}
	for _, sh := range r.bank.Status().Shards {
		for i := range sh.Servers {
			m[sh.Servers[i].Server] = sh.Servers[i].Counters
		}
	}
	return m
}

// grown says what a server has too much of, now that its clients are gone; "": nothing. The links to the other clusters' servers,
// six out and six in, are opened only when an inquiry needs them; open files are the log's, the history's and the index's too.
func grown(before, now map[int]map[string]uint64) string {
	for n := range before {
		for name, more := range map[string]uint64{"goroutines": 8 + 3*6, "open_files": 24 + 2*6, "rss_bytes": 256 << 20} {
			was, is := before[n][name], now[n][name]
			if was == 0 || is == 0 || is > was+more {
				return fmt.Sprintf("server %d has %d %s, and had %d after its start", n, is, name, was)
			}
		}
	}
	return ""
}

// wasHard makes sure that the run was as hard as it claims to be.
func (r *run) wasHard() {
	if want := int(*duration / killEvery); r.counts[serversKilled] < want {
		r.fail("%d servers were killed in %s; there must be %d", r.counts[serversKilled], *duration, want)
	}
	want := []string{bankKilled, auditsProven, auditsGivenUp, crashed(1), crashed(2), crashed(3), crashed(4), crashed(5), crashed(6), crashed(8)}
	for _, k := range kinds {
		want = append(want, k.name)
	}
	for _, what := range want {
		if r.counts[what] == 0 && *duration >= everyKind {
			r.fail("%s: this has not happened in %s", what, *duration)
		}
	}
}

// signal sends a signal to a server.
func (r *run) signal(n int, s syscall.Signal) error { return r.bank.Server(n).Signal(s) }
