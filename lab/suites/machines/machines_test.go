//go:build machines && linux

package machines

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/config"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/lab/fixtures/process"
	"raftbank/lab/linear"
	"raftbank/lab/recorder"
)

var (
	delay   = flag.Duration("delay", 2*time.Millisecond, "how long a packet is on its way")
	program = flag.String("program", "", "the raftbank binary to test (default: build it)")
	outage  = flag.Duration("outage", 0, "only measure the recovery from network outages of this length")
)

const (
	// bound is how long a command may take, and the bank until it serves again.
	bound   = time.Minute
	workers = 8
	// enough transfers of each cluster show that it serves on.
	enough = 100
)

// What the tests share. This process has only one network card to give to a network.
var (
	sharedDir     string
	sharedNetwork *network
)

func TestMain(m *testing.M) {
	flag.Parse()
	if os.Getenv(inside) == "" {
		os.Exit(inOwnNetwork())
	}
	var err error
	if sharedDir, err = os.MkdirTemp("", "raftbank-machines-"); err != nil {
		fmt.Fprintln(os.Stderr, "machines:", err)
		os.Exit(1)
	}
	code := m.Run()
	_ = os.RemoveAll(sharedDir) // a leftover is no failure
	os.Exit(code)
}

// trial is a bank on three machines, and who uses it.
type trial struct {
	t        *testing.T
	dir      string
	program  string
	network  *network
	topology *shard.Topology
	servers  map[int]*process.Process
	token    string
	pulse    []*pulse
}

// newTrial prepares a test. All tests use the same network and program, one after the other.
func newTrial(t *testing.T) *trial {
	r := &trial{t: t, dir: t.TempDir(), servers: map[int]*process.Process{}}
	var err error
	if *program == "" {
		*program, err = process.Build(sharedDir, "raftbank")
		r.must(err)
	}
	if sharedNetwork == nil {
		sharedNetwork, err = newNetwork(sharedDir, *delay)
		r.must(err)
	}
	r.program, r.network = *program, sharedNetwork
	return r
}

// TestMachines does what the messages of init say, and what they say of lost machines.
func TestMachines(t *testing.T) {
	r := newTrial(t)
	defer r.end()

	r.open()
	if *outage > 0 {
		r.startPulses()
		r.outages(*outage)
		r.endPulses()
		return
	}
	load := r.work()
	r.awaitSpreadLeaders()
	r.outages(shortOutage)
	r.strike("gone: killed", r.leading(), r.kill, r.start)
	r.strike("cut off", r.leading(), func(m *machine) { m.cut.Store(true) }, func(m *machine) { m.cut.Store(false) })
	lost := r.leading()
	r.strike("replaced, with empty disks", lost, func(m *machine) {
		r.kill(m)
		r.must(os.RemoveAll(r.home(m)))
	}, r.replace)
	r.strike("gone, after "+lost.name+" was replaced", r.network.machines[lost.number%len(hosts)], r.kill, r.start)

	r.endPulses()
	load.Stop()
	r.soon("nothing is under way", `"transfers":[]`, "in-doubt", "-o", "json")
	v := load.Check()
	load.Close()
	for _, wrong := range v.Wrong {
		t.Error(wrong)
	}
	if v.Outcomes["committed"] < 300 {
		t.Errorf("too few transfers to tell anything")
	}
	t.Logf("%d accounts, %d transfers, and each as it was told: %v", v.Accounts, v.Transfers, v.Outcomes)
	r.run(0, "check", "conservation")
	t.Log(strings.TrimSpace(r.run(0, "audit", "-o", "table")))
}

func (r *trial) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// made is one of the files that init made, home is where a machine has them, with its data.
func (r *trial) made(file string) string { return filepath.Join(r.dir, "made", file) }
func (r *trial) home(m *machine) string  { return filepath.Join(r.dir, "home", m.name) }

// ask runs a command where the bank's user is.
func (r *trial) ask(args ...string) process.Output {
	r.t.Helper()
	args = append(args, "--config", r.made("bank.toml"))
	if r.token != "" {
		args = append(args, "--token-file", r.token)
	}
	o, err := process.Command(r.program, "", bound, args...)
	r.must(err)
	return o
}

// run is ask for a command whose exit code is known.
func (r *trial) run(code int, args ...string) string {
	r.t.Helper()
	o := r.ask(args...)
	if o.Code != code {
		r.t.Fatalf("want exit %d: %s", code, o)
	}
	return o.Out
}

// soon runs a command until it prints a text.
func (r *trial) soon(what, text string, args ...string) {
	r.t.Helper()
	_, err := process.Await(bound, what, func() (bool, string) {
		o := r.ask(args...)
		return strings.Contains(o.Out, text), o.String()
	})
	r.must(err)
}

// whole waits until any one machine may be stopped.
func (r *trial) whole() {
	r.t.Helper()
	r.soon("the bank is whole", "Any one machine may be stopped now: yes", "status", "-o", "table")
}

// open makes the bank, and starts it.
func (r *trial) open() {
	r.initFiles()
	for _, m := range r.network.machines[:len(hosts)] {
		r.start(m)
	}
	r.whole()
	r.run(0, "transfer", "1000", "2000", "1")
	r.run(0, "transfer", "2000", "1000", "1")
	var err error
	r.topology, _, err = config.Load(r.made("bank.toml"))
	r.must(err)
}

// initFiles makes the bank's configuration, its key and the user's token.
func (r *trial) initFiles() {
	o, err := process.Command(r.program, "", bound, "init", "--hosts", strings.Join(hosts, ","), "--out", r.made(""))
	r.must(err)
	if o.Code != 0 {
		r.t.Fatal(o)
	}
	token := r.run(0, "token", "create", "admin", "--rights", "accounts,operate", "--key-file", r.made("bank.key"))
	r.token = filepath.Join(r.dir, "admin.token")
	r.must(os.WriteFile(r.token, []byte(token), 0o600))
}

// start copies a machine's files, if it has none, and starts its servers.
func (r *trial) start(m *machine) { r.startServers(m, serversOf(m)...) }

func (r *trial) startServers(m *machine, servers ...int) {
	if _, err := os.Stat(r.home(m)); err != nil {
		r.must(os.MkdirAll(filepath.Dir(r.home(m)), 0o700))
		r.must(exec.Command("cp", "-r", r.made(""), r.home(m)).Run()) // as scp does
	}
	for _, n := range servers {
		cmd := exec.Command(r.program, "server", fmt.Sprint(n), "--config", "bank.toml", "--data-dir", fmt.Sprint(n), "--exit-with-stdin")
		cmd.Dir, cmd.Env = r.home(m), process.CleanEnviron()
		var p *process.Process
		var err error
		m.do(func() { p, err = process.StartCommand(cmd, filepath.Join(r.dir, fmt.Sprintf("%d.log", n))) })
		r.must(err)
		r.servers[n] = p
	}
}

// serversOf lists a machine's servers: one of every cluster.
func serversOf(m *machine) []int { return []int{m.number, m.number + 3, m.number + 6} }

// kill is kill -9 of a machine's servers.
func (r *trial) kill(m *machine) {
	for _, n := range serversOf(m) {
		r.servers[n].Kill()
	}
}

// replace brings back a machine that has lost everything. The first command is interrupted.
func (r *trial) replace(m *machine) {
	r.start(m)
	r.run(4, "replace", "--host", m.name, "--timeout", "300ms")
	out := r.run(0, "replace", "--host", m.name)
	if !strings.Contains(out, "Any one machine may be stopped now: yes") {
		r.t.Errorf("replace --host %s: %s", m.name, out)
	}
}

// awaitSpreadLeaders waits until each cluster is led from the machine with its number.
func (r *trial) awaitSpreadLeaders() {
	for _, preferred := range []int{1, 5, 9} {
		r.soon("the leaders have spread", fmt.Sprintf("server %d leads", preferred), "status", "-o", "table")
	}
}

// leading returns the machine with the most leaders: its loss is felt most.
func (r *trial) leading() *machine {
	out := r.run(0, "status", "-o", "table")
	return slices.MaxFunc(r.network.machines[:len(hosts)], func(a, b *machine) int { return leaders(out, a) - leaders(out, b) })
}

func leaders(status string, m *machine) (sum int) {
	for _, n := range serversOf(m) {
		sum += strings.Count(status, fmt.Sprintf("server %d leads", n))
	}
	return sum
}

// strike takes a machine away. All accounts must be served without it. Then it comes back.
func (r *trial) strike(what string, m *machine, away, back func(*machine)) {
	r.t.Helper()
	led := leaders(r.run(0, "status", "-o", "table"), m)
	for _, p := range r.pulse {
		p.reset()
	}
	away(m)
	var outages []string
	for _, p := range r.pulse {
		_, err := process.Await(bound, fmt.Sprintf("%s serves without %s", p.cluster, m.name), func() (bool, string) {
			served, _ := p.look()
			return served >= enough, fmt.Sprint(served)
		})
		r.must(err)
		_, outage := p.look()
		outages = append(outages, fmt.Sprintf("%s %d ms", p.cluster, outage.Milliseconds()))
	}
	r.soon("its absence is told", fmt.Sprintf("may be stopped now: no, it needs servers %d, %d and %d", m.number, m.number+3, m.number+6),
		"status", "-o", "table")
	start := time.Now()
	back(m)
	r.whole()
	r.t.Logf("%s %s. It led %d of 3 clusters. Clients waited at most: %s. It took part again after %.1f s",
		m.name, what, led, strings.Join(outages, ", "), time.Since(start).Seconds())
}

// user opens a client as people do.
func (r *trial) user() *client.Client {
	token, err := os.ReadFile(r.token)
	r.must(err)
	c, err := client.OpenWith(context.Background(), "a.example:9001,b.example:9002,c.example:9003", client.Options{Token: strings.TrimSpace(string(token))})
	r.must(err)
	return c
}

// work lets clients move money, and notes what they are told. One more for each cluster measures how long it waits.
func (r *trial) work() *recorder.Recorder {
	var clients []*client.Client
	for range workers {
		clients = append(clients, r.user())
	}
	opening := linear.Sums{In: ledger.Units(r.topology.OpeningBalance)}
	load := recorder.New(r.topology, clients, bound, func(shard.Account) (linear.Sums, error) { return opening, nil })
	load.Run(1)
	r.startPulses()
	return load
}

func (r *trial) startPulses() {
	for _, c := range r.topology.Clusters {
		r.pulse = append(r.pulse, newPulse(r.user(), c))
	}
}

func (r *trial) endPulses() {
	for _, p := range r.pulse {
		p.end()
	}
}

// end ends what runs.
func (r *trial) end() {
	for n, p := range r.servers {
		p.Kill()
		log := p.Log()
		if r.t.Failed() {
			r.t.Logf("server %d:\n%s", n, log[max(0, len(log)-2000):])
		}
	}
}

// pulse is a client that pays within one cluster all the time.
type pulse struct {
	cluster shard.ID
	client  *client.Client
	stop    chan struct{}
	wait    sync.WaitGroup

	mu sync.Mutex
	// guarded by mu
	served  int
	first   time.Time // of the first answer since the last reset
	last    time.Time
	longest time.Duration // between two answers
}

func newPulse(c *client.Client, cluster shard.Cluster) *pulse {
	p := &pulse{cluster: cluster.Shard, client: c, stop: make(chan struct{}), last: time.Now()}
	from, to := client.Account(cluster.Range.Last), client.Account(cluster.Range.Last-1) // nobody else uses them
	p.wait.Go(func() {
		for {
			select {
			case <-p.stop:
				return
			default:
			}
			result, _ := c.Transfer(context.Background(), client.Transfer{ID: client.NewID(), From: from, To: to, Amount: client.Units(1)})
			if result.Outcome == client.Committed {
				p.note()
			}
			from, to = to, from // a transfer with an unknown outcome may have moved money too
		}
	})
	return p
}

func (p *pulse) note() {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	if p.served == 0 {
		p.first = now
	}
	p.served, p.longest, p.last = p.served+1, max(p.longest, now.Sub(p.last)), now
}

func (p *pulse) reset() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.served, p.longest = 0, 0
}

// look returns how many transfers were answered since the last reset, and the longest wait for one.
func (p *pulse) look() (int, time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.served, p.longest
}

func (p *pulse) end() {
	close(p.stop)
	p.wait.Wait()
	_ = p.client.Close() // nothing can fail
}
