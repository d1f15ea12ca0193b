package eventloop

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/cryptotest"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/server/replica"
	"raftbank/internal/server/view"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/raftlog"
	"raftbank/internal/storage/store"
)

const (
	siteAccounts = 2000 // several pages
	siteOpening  = 1000
	askConn      = 99 // the connection whose replies a site keeps
)

// site is a bank that can split: servers on disks that crash, and a network that loses messages.
type site struct {
	t        *testing.T
	topology *shard.Topology // with the planned split
	keys     *txn.KeyRing
	nodes    map[shard.ServerID]*node
	random   *rand.Rand
	plan     ledger.Plan
	// drop selects the messages that are lost. crash selects the steps after which a server loses
	// power.
	drop  func(from, to shard.ServerID, m wire.Message) bool
	crash func(n *node) bool
	// segmentBytes and maxLogBytes are options of the servers that start from now on.
	segmentBytes, maxLogBytes int64
	noFounding                bool // also an option of servers that start from now on
	payments                  uint64
	paid                      map[ledger.TransferID]shard.Account // the payer of each acknowledged payment
	sent                      map[uint64]ledger.Transfer          // by request number
	// leaders has the leader of every term of a cluster.
	leaders map[[2]uint64]uint64
	// historyBytes is the size of the files of a history that begins from now on.
	historyBytes int64
	// These are options of the servers that start from now on.
	scanBudget     int
	purgeTicks     int
	everyBytes     int64
	logMemoryBytes int64
	scrub          *ScrubOptions
	// reply is the last of the replies to askConn.
	reply   *wire.Reply
	replies int
	answers []*wire.Reply // all of them but keepalives
	watched bool          // as in siteOptions
	// holdJobs makes servers keep their jobs in node.held, instead of running them.
	holdJobs bool
}

// node is one server and its disk.
type node struct {
	id             shard.ServerID
	topology       *shard.Topology // its configuration file, which a later split does not change
	fs             *vfs.MemFS
	tables         map[string]*store.MemoryTable
	server         *Server // nil: down
	inbox          []Input
	due            bool
	replace, force bool
	failed         error // why it stopped by itself
	installs       int
	checkpoints    int
	aheadNs        int64 // how far the server's clock is ahead
	reads          diskReads
	held           []*replica.Worker
}

// siteOptions describes the first cluster of a site.
type siteOptions struct {
	seed    uint64
	servers int
	watched bool // its servers count their reads, and have a search index
}

// newSite starts the cluster C1 and waits until it has opened the bank.
func newSite(t *testing.T, o siteOptions) *site {
	cryptotest.SetGlobalRandom(t, o.seed) // raft's election timeouts
	c := shard.Cluster{Shard: 1, Range: shard.Range{First: 1, Last: siteAccounts}}
	for id := range shard.ServerID(o.servers) {
		c.Servers = append(c.Servers, shard.Server{ID: id + 1, Addr: fmt.Sprintf("127.0.0.1:%d", 9001+id)})
	}
	s := &site{
		t: t, topology: &shard.Topology{OpeningBalance: siteOpening, Clusters: []shard.Cluster{c}}, nodes: map[shard.ServerID]*node{},
		keys:   &txn.KeyRing{Bank: txn.BankID{1}, Keys: []txn.Key{{ID: 1, Secret: [32]byte{7}}}},
		random: rand.New(rand.NewPCG(o.seed, 0)), segmentBytes: 8 << 10, everyBytes: 16 << 10, watched: o.watched,
		paid: map[ledger.TransferID]shard.Account{}, sent: map[uint64]ledger.Transfer{}, leaders: map[[2]uint64]uint64{},
	}
	s.startAll(1)
	s.until("C1 opens", func() bool { return s.leader(1) != nil && s.leader(1).state().Genesis() != nil })
	return s
}

func (n *node) group() *raftgroup.Group { return n.server.Replica().Group }
func (n *node) state() *ledger.State    { return n.server.Replica().State() }
func (n *node) serves() bool            { return n.server != nil && n.server.Replica() != nil }

func (n *node) lastIndex() uint64 {
	last, _ := n.server.Log().LastIndex()
	return last
}

// split reports whether a new server is running and has applied its SPLIT.
func (n *node) split() bool { return n.serves() && !n.group().Status().Learner }

// statusText returns the server's note, or what its start waits for.
func (n *node) statusText() string {
	switch {
	case n.server == nil:
		return fmt.Sprintf("down: %v", n.failed)
	case n.serves():
		return n.group().Note()
	}
	return n.server.Waiting().Text
}

func (s *site) wantStatusText(id shard.ServerID, want string) {
	s.t.Helper()
	require.Contains(s.t, s.nodes[id].statusText(), want, "server %s", id)
}

func (s *site) servers(id shard.ID) []shard.ServerID {
	var ids []shard.ServerID
	for _, server := range s.topology.Cluster(id).Servers {
		ids = append(ids, server.ID)
	}
	return ids
}

func (s *site) startAll(id shard.ID) {
	for _, server := range s.servers(id) {
		s.start(server)
	}
}

// start starts a server unless it is running.
func (s *site) start(id shard.ServerID) {
	s.t.Helper()
	if s.nodes[id] == nil {
		s.empty(id)
	}
	n := s.nodes[id]
	if n.server != nil {
		return
	}
	_, cluster, _ := n.topology.Server(id)
	var fs vfs.FS = n.fs
	var index view.SearchIndex
	filterBytes := int64(4096)
	if s.watched {
		fs = n.reads.watch(fs)
		index = s.searchIndex()
		filterBytes = 1 << 20
	}
	dir, err := datadir.Open(fs, "data", datadir.Identity{Bank: s.keys.Bank, Shard: cluster.Shard, Server: id, Incarnation: 1 + s.random.Uint32N(1<<30)})
	require.NoError(s.t, err)
	n.server, n.failed = New(Options{
		Dir: dir, Random: s.random.Uint64(), Replace: n.replace, Force: n.force, NoFounding: s.noFounding,
		Store:        store.Options{Table: n.table, Window: 64, CacheBytes: 4096, FilterBytes: filterBytes, HistoryBytes: s.historyBytes},
		Log:          raftlog.Options{SegmentBytes: s.segmentBytes, MemoryBytes: s.logMemoryBytes},
		Scrub:        s.scrub,
		Checkpointer: store.CheckpointerOptions{EveryBytes: s.everyBytes, MaxLogBytes: s.maxLogBytes, PurgeTicks: s.purgeTicks},
		Replica:      replica.Options{Server: id, Topology: n.topology, Keys: s.keys, Search: index, Limits: replica.Limits{PartBytes: 8 << 10, PartBytesPerTick: 64 << 10, ScanBudget: s.scanBudget}},
	})
	if n.failed == nil {
		s.runSteps(n)
	}
}

// table opens a table. The table's content is discarded if its generation's directory has been
// removed.
func (n *node) table(path string) (store.Table, error) {
	if _, err := n.fs.Stat(path); err != nil {
		n.tables[path] = store.NewMemoryTable()
		return watchedTable{n.tables[path], &n.reads}, datadir.MakeDir(n.fs, path)
	}
	return watchedTable{n.tables[path], &n.reads}, nil
}

// kill cuts a server's power: it loses what was not synced.
func (s *site) kill(id shard.ServerID) {
	n := s.nodes[id]
	n.server, n.inbox, n.fs = nil, nil, n.fs.CrashClone(vfs.CrashCloneCfg{})
	for _, table := range n.tables {
		table.Crash(0)
	}
}

// empty stops a server and gives it a new disk, with the present configuration.
func (s *site) empty(id shard.ServerID) {
	s.nodes[id] = &node{id: id, topology: s.topology, fs: vfs.NewCrashableMem(), tables: map[string]*store.MemoryTable{}}
}

// runSteps executes a server's steps until it waits or crashes.
func (s *site) runSteps(n *node) {
	for {
		step, err := n.server.Next(ClockReading{WallNs: 1 + n.aheadNs})
		switch step.Do {
		case Send:
			s.send(n, step.Output)
		case Write:
			err = n.server.Log().Append(step.Output.HardState, step.Output.Entries, step.Output.Sync)
		case Save:
			err = n.server.Saved(step.Checkpoint.Run())
			if step.Checkpoint.Last() {
				n.checkpoints++
			}
		case Prepare:
			step.Segment.Run()
		case Work:
			if s.holdJobs {
				n.held = append(n.held, step.Worker)
				break
			}
			n.work(step.Worker)
			n.server.Worked(step.Worker)
		case Install:
			n.installs++
		}
		n.failed = err
		if err != nil || s.crash != nil && s.crash(n) {
			s.kill(n.id)
			return
		}
		if step.Do == Wait {
			n.due = step.Busy
			s.checkServer(n)
			return
		}
	}
}

func (n *node) work(j *replica.Worker) {
	n.reads.working = true
	n.reads.sincePause = 0
	j.Pause = func() {
		n.reads.sincePause = 0
		n.reads.pauses++
	}
	j.Run()
	n.reads.working = false
}

func (s *site) send(n *node, out *replica.Output) {
	for _, m := range out.Sends {
		if reply, ok := m.Message.(*wire.Reply); ok && m.Conn == askConn {
			s.reply = reply
			s.replies++
			if reply.Request != 0 {
				s.answers = append(s.answers, reply)
			}
		} else if ok && m.Server == 0 {
			p := s.sent[reply.Request]
			if reply.Status == wire.StatusOK {
				s.paid[p.ID] = p.Debit
			}
		} else if to := s.nodes[m.Server]; to != nil && to.server != nil && (s.drop == nil || !s.drop(n.id, m.Server, m.Message)) {
			to.inbox = append(to.inbox, Input{Peer: n.id, Message: received(s.t, m.Message)})
		}
	}
}

// checkServer checks what must hold whenever a server waits.
func (s *site) checkServer(n *node) {
	if !n.serves() {
		return
	}
	g := n.group()
	require.Empty(s.t, g.Alarm(), "server %s", n.id)
	require.False(s.t, g.Alarms()["states_differ"], "server %s", n.id)
	h, _ := n.state().Handover()
	if g.Status().Learner && h.Stage == ledger.HandoverSplit {
		require.False(s.t, hasServer(h.Plan.Split, n.id), "server %s has the parent's state from after SPLIT", n.id)
	}
	if origin, ok := n.state().Origin(); ok && n.split() && origin.Entry.Index < n.lastIndex() {
		term, err := n.server.Log().Term(origin.Entry.Index + 1)
		if err == nil {
			require.Zero(s.t, s.leaders[[2]uint64{uint64(origin.Parent), term}], "server %s has an entry of the parent behind SPLIT", n.id)
		}
	}
	if g.IsLeader() {
		term := [2]uint64{uint64(n.server.cluster.Shard), g.Term()}
		other := s.leaders[term]
		if other != 0 {
			require.Equal(s.t, g.ID(), other, "two servers lead in term %d", g.Term())
		}
		s.leaders[term] = g.ID()
	}
}

func hasServer(split shard.Split, id shard.ServerID) bool {
	return slices.ContainsFunc(split.Servers, func(s shard.Server) bool { return s.ID == id })
}

// run delivers messages until all servers are idle.
func (s *site) run() {
	ids := slices.Sorted(maps.Keys(s.nodes))
	for range 10_000 {
		moved := false
		for _, id := range ids {
			if n := s.nodes[id]; n.server != nil && (n.due || len(n.inbox) > 0) {
				n.server.Take(n.inbox)
				n.inbox, moved = nil, true
				s.runSteps(n)
			}
		}
		if !moved {
			return
		}
	}
	s.t.Fatal("the servers never become idle")
}

func (s *site) tick(ticks int) {
	for range ticks {
		for _, id := range slices.Sorted(maps.Keys(s.nodes)) {
			if n := s.nodes[id]; n.server != nil {
				require.NoError(s.t, n.server.Tick())
				n.due = true
			}
		}
		s.run()
	}
}

// until ticks until a condition holds. Each cluster gets one payment per tick.
func (s *site) until(what string, holds func() bool) {
	s.t.Helper()
	for range 400 {
		if holds() {
			return
		}
		s.pay(1)
	}
	for _, id := range slices.Sorted(maps.Keys(s.nodes)) {
		s.t.Logf("server %s: %s", id, s.nodes[id].statusText())
	}
	s.t.Fatalf("waited in vain until %s", what)
}

// pay runs the given number of ticks. Before each tick, it sends every leader a payment between
// accounts of that leader's shard.
func (s *site) pay(ticks int) {
	for range ticks {
		for _, c := range s.topology.Clusters {
			n := s.leader(c.Shard)
			if n == nil || n.state().Genesis() == nil {
				continue
			}
			s.payments++
			accounts, _ := n.state().Table().Range(c.Shard)
			payer := accounts.First + shard.Account(s.random.Uint64N(uint64(accounts.Len())-1))
			p := ledger.Transfer{ID: ledger.TransferID{1, byte(s.payments), byte(s.payments >> 8)}, Debit: payer, Credit: payer + 1, Amount: ledger.Units(1)}
			s.sent[s.payments] = p
			n.inbox = append(n.inbox, Input{Conn: 7, Message: &wire.TransferRequest{
				Request: s.payments, Shard: c.Shard, Placement: n.state().Version(), Records: []ledger.Record{p.Record()},
			}})
		}
		s.tick(1)
	}
}

// leader returns the leader of a cluster's highest term, if it has applied an entry of that term.
func (s *site) leader(id shard.ID) (leader *node) {
	for _, server := range s.servers(id) {
		n := s.nodes[server]
		if n != nil && n.serves() && n.group().IsLeader() && n.group().OwnTermApplied() && (leader == nil || n.group().Term() > leader.group().Term()) {
			leader = n
		}
	}
	return leader
}

// childOptions describes the cluster that a split creates.
type childOptions struct {
	parent  shard.ID
	servers int
}

// configure plans a split onto new servers, without telling the bank.
func (s *site) configure(child childOptions) {
	s.t.Helper()
	split := s.topology.NextSplit(child.parent, slices.Repeat([]string{"127.0.0.1"}, child.servers)...)
	grown, err := s.topology.Grow(split)
	require.NoError(s.t, err)
	s.topology, s.plan = grown, ledger.Plan{Number: s.plan.Number + 1, Version: grown.Version(), Split: split}
}

// log makes the parent's leader propose one step of the split plan.
func (s *site) log(kind ledger.StepKind) {
	s.t.Helper()
	s.until("the parent has a leader", func() bool { return s.leader(s.plan.Split.Parent) != nil })
	n := s.leader(s.plan.Split.Parent)
	entry := &ledger.Entry{Commands: []ledger.Command{{Kind: ledger.CmdPlacement, Steps: []ledger.Step{{Kind: kind, Plan: s.plan}}}}}
	require.NoError(s.t, n.group().Propose(ledger.EncodeEntry(entry)))
	n.due = true
	s.run()
}

// begin plans a split, logs the plan, and starts the new servers.
func (s *site) begin(child childOptions) {
	s.configure(child)
	s.log(ledger.StepAccept)
	s.startAll(s.plan.Split.Child)
}

// stage returns the handover stage of the parent's leader, or 0 if there is no plan or no leader.
func (s *site) stage() ledger.HandoverStage {
	if n := s.leader(s.plan.Split.Parent); n != nil {
		h, _ := n.state().Handover()
		return h.Stage
	}
	return 0
}

// finished reports whether the parent has ended the handover and removed the learners.
func (s *site) finished() bool {
	n := s.leader(s.plan.Split.Parent)
	return n != nil && s.stage() == 0 && len(n.group().Members().Learners) == 0
}

func (s *site) isSplit() bool { return s.stage() == ledger.HandoverSplit }

// finish starts all servers, repairs the network, lets the split end, and checks the bank.
func (s *site) finish() {
	s.t.Helper()
	s.drop, s.crash = nil, nil
	for _, id := range slices.Sorted(maps.Keys(s.nodes)) {
		require.NoError(s.t, s.nodes[id].failed, "server %s", id)
		s.start(id)
	}
	s.until("the handover ends", s.finished)
	s.checkBank()
}

// checkBank checks that every cluster takes payments, that its servers agree, and that no money and
// no acknowledged payment is lost.
func (s *site) checkBank() {
	s.t.Helper()
	for _, c := range s.topology.Clusters {
		s.until(fmt.Sprintf("all servers of %s serve", c.Shard), func() bool {
			return s.leader(c.Shard) != nil && !slices.ContainsFunc(s.servers(c.Shard), func(id shard.ServerID) bool { return s.nodes[id].statusText() != "" })
		})
	}
	before := len(s.paid)
	s.pay(1)
	s.tick(2 * raftgroup.ElectionTicks)
	got := len(s.paid) - before
	require.GreaterOrEqual(s.t, got, len(s.topology.Clusters), "clusters that took a payment")
	total := int64(0)
	for _, c := range s.topology.Clusters {
		want := s.leader(c.Shard).state()
		total += want.Total().Int64()
		_, chain := want.Chain()
		for _, id := range s.servers(c.Shard) {
			n := s.nodes[id]
			_, got := n.state().Chain()
			require.Equal(s.t, chain, got, "server %s", id)
			require.Equal(s.t, want.Hash(), n.state().Hash(), "server %s", id)
			require.Equal(s.t, c.Shard, n.state().Shard(), "server %s", id)
			m := n.group().Members()
			require.Len(s.t, m.Voters, len(c.Servers), "server %s", id)
			require.Empty(s.t, m.Learners, "server %s", id)
			require.Contains(s.t, m.Voters, n.group().ID(), "server %s", id)
		}
	}
	require.Equal(s.t, int64(siteAccounts*siteOpening), total, "the bank's total")
	table := s.topology.Map()
	for id, payer := range s.paid {
		home, _ := table.Shard(payer)
		o, _ := s.leader(home).state().Lookup(id)
		require.Equal(s.t, ledger.Committed, o.State, "acknowledged payment %s on %s", id, home)
	}
}

// replace gives a server a new directory and replaces it, as the command line does.
func (s *site) replace(id shard.ServerID) {
	s.t.Helper()
	s.empty(id)
	s.start(id)
	n := s.nodes[id]
	s.until("the empty server is refused", func() bool { return n.failed != nil })
	require.ErrorIs(s.t, n.failed, raftgroup.ErrEmptied, "server %s", id)
	n.replace = true
	s.start(id)
	_, cluster, _ := s.topology.Server(id)
	s.until("the server is replaced", func() bool {
		leader := s.leader(cluster.Shard)
		if leader == nil {
			return false
		}
		r, err := leader.group().Replace(id, 1, false)
		require.NoError(s.t, err)
		return r.Phase == raftgroup.Promoted
	})
}

// isolate drops all messages from and to some servers.
func (s *site) isolate(ids ...shard.ServerID) {
	s.drop = func(from, to shard.ServerID, _ wire.Message) bool {
		return slices.Contains(ids, from) || slices.Contains(ids, to)
	}
}
