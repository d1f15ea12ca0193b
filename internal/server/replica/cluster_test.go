package replica

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
)

// latest is the stamp of a certificate that no greeting has made outdated.
var latest = txn.Stamp{Term: math.MaxUint64}

// memoryLog is an in-memory Log. Everything that was appended survives a simulated restart.
type memoryLog struct {
	*raft.MemoryStorage
	voters []uint64
}

func newMemoryLog(voters []uint64) *memoryLog {
	return &memoryLog{MemoryStorage: raft.NewMemoryStorage(), voters: voters}
}

func (l *memoryLog) InitialState() (*raftpb.HardState, *raftpb.ConfState, error) {
	hs, _, err := l.MemoryStorage.InitialState()
	return hs, &raftpb.ConfState{Voters: l.voters}, err
}

func (l *memoryLog) Append(hs *raftpb.HardState, entries []*raftpb.Entry, _ bool) error {
	if hs != nil {
		if err := l.SetHardState(hs); err != nil {
			return err
		}
	}
	return l.MemoryStorage.Append(entries)
}

// bank is a whole bank of replicas in one goroutine, with a message bus.
type bank struct {
	t        *testing.T
	topology *shard.Topology // with the planned split, if there is one
	version  shard.Version   // the default placement version of requests sent by call
	keys     *txn.KeyRing
	replicas map[shard.ServerID]*Replica // nil: down
	logs     map[shard.ServerID]*memoryLog
	cut      map[shard.ServerID]bool // servers that are cut off from the network
	bus      []envelope
	clockNs  int64 // added to the time of every server
	nextCall uint64
	replies  map[uint64][]*wire.Reply
	limits   Limits
	timing   txn.Timing
	events   []raftgroup.Event
	fatal    map[shard.ServerID]error
	alarms   map[shard.ServerID]string // kept over restarts
	drop     func(envelope) bool
	installs []shard.ServerID // servers that have fetched a checkpoint

	afterTurn func(Output)             // sees the output of each Turn; may be nil
	holdPages bool                     // the test runs the jobs of event pages itself
	aheadNs   map[shard.ServerID]int64 // added to the time of single servers
}

type envelope struct {
	from, to shard.ServerID
	m        wire.Message
}

func newBank(t *testing.T) *bank {
	b := &bank{
		t: t, topology: shard.DefaultTopology(), version: shard.FirstVersion,
		keys:     &txn.KeyRing{Bank: txn.BankID{1}, Keys: []txn.Key{{ID: 1, Secret: [32]byte{7}}}},
		replicas: map[shard.ServerID]*Replica{}, logs: map[shard.ServerID]*memoryLog{},
		cut: map[shard.ServerID]bool{}, replies: map[uint64][]*wire.Reply{}, fatal: map[shard.ServerID]error{},
		alarms: map[shard.ServerID]string{},
		timing: txn.DefaultTiming,
	}
	return b
}

func (b *bank) boot() *bank {
	for _, c := range b.topology.Clusters {
		for _, s := range c.Servers {
			b.logs[s.ID] = newMemoryLog(b.members(c.Shard))
			b.start(s.ID)
		}
	}
	b.waitLeaders()
	for range 20 {
		if !slices.ContainsFunc(b.servers(), func(s shard.ServerID) bool { return len(b.replicas[s].lead.ungreeted) > 0 }) {
			return b
		}
		b.tick(1)
	}
	b.t.Fatal("the shards have not greeted each other after 20 ticks")
	return b
}

// members returns the founders of a shard's log.
func (b *bank) members(id shard.ID) []uint64 {
	var m []uint64
	for _, s := range b.topology.Cluster(ledger.Lineage(b.topology.Map(), id)[0]).Servers {
		m = append(m, raftgroup.RaftID(s.ID, 100+uint32(s.ID)))
	}
	return m
}

func (b *bank) start(s shard.ServerID) {
	b.t.Helper()
	_, c, _ := b.topology.Server(s)
	_, since, _ := b.topology.Map().Origin(c.Shard) // no server is reconfigured for a later split
	r, err := New(Options{
		Server: s, Shard: c.Shard, Incarnation: 100 + uint32(s), Members: b.members(c.Shard),
		Topology: b.topology.At(since), Keys: b.keys, Log: b.logs[s], Limits: b.limits, Timing: b.timing, Alarm: b.alarms[s],
	})
	require.NoError(b.t, err)
	b.replicas[s] = r
}

func (b *bank) kill(s shard.ServerID) { delete(b.replicas, s) }

func (b *bank) servers() []shard.ServerID {
	var ids []shard.ServerID
	for _, c := range b.topology.Clusters {
		for _, s := range c.Servers {
			if b.replicas[s.ID] != nil {
				ids = append(ids, s.ID)
			}
		}
	}
	return ids
}

// settle runs turns and delivers messages until all servers are idle.
func (b *bank) settle() {
	b.t.Helper()
	for range 10_000 {
		moved := false
		for _, s := range b.servers() {
			r := b.replicas[s]
			for r != nil && r.HasWork() {
				moved = true
				out := r.Turn(b.clockNs + b.aheadNs[s] + int64(r.Group.Now()))
				if b.afterTurn != nil {
					b.afterTurn(out)
				}
				b.take(s, out)
				if out.HardState != nil || len(out.Entries) > 0 {
					require.NoError(b.t, b.logs[s].Append(out.HardState, out.Entries, out.Sync))
				}
				b.take(s, r.Persisted())
				runPages(r)
				runAuditScans(r)
				if !b.holdPages {
					runPools(r, eventPool)
				}
				r = b.replicas[s]
			}
		}
		bus := b.bus
		b.bus = nil
		for _, l := range bus {
			moved = true
			if r := b.replicas[l.to]; r != nil && !b.cut[l.from] && !b.cut[l.to] && (b.drop == nil || !b.drop(l)) {
				r.StepPeer(l.from, b.copied(l.m))
			}
		}
		if !moved {
			return
		}
	}
	b.t.Fatal("the bank never becomes idle")
}

// runPages runs the jobs that read a few ids or one page.
func runPages(r *Replica) { runPools(r, idCheckPool, oldIDPool, lookupPool, pagePool, longPagePool) }

// runPools runs workers until none of some pools can start one.
func runPools(r *Replica, ids ...poolID) {
	for ran := true; ran; {
		ran = false
		for _, id := range ids {
			if w := r.startWorker(id); w != nil {
				w.Run()
				r.WorkerDone(w)
				ran = true
			}
		}
	}
}

// copied returns a copy of a message, made by encoding and decoding it.
func (b *bank) copied(m wire.Message) wire.Message {
	b.t.Helper()
	out, err := wire.ReadFrame(bufio.NewReader(bytes.NewReader(wire.Append(nil, m))))
	require.NoError(b.t, err, "%T does not survive its encoding", m)
	return out
}

func (b *bank) take(from shard.ServerID, out Output) {
	b.events = append(b.events, out.Events...)
	if out.Install {
		b.installs = append(b.installs, from)
	}
	if out.Alarm != "" {
		b.alarms[from] = out.Alarm
	}
	for _, s := range out.Sends {
		if s.Server != 0 {
			b.bus = append(b.bus, envelope{from: from, to: s.Server, m: s.Message})
			continue
		}
		reply := b.copied(s.Message).(*wire.Reply)
		b.replies[reply.Request] = append(b.replies[reply.Request], reply)
	}
	if out.Fatal != nil {
		b.fatal[from] = out.Fatal
		delete(b.replicas, from)
	}
}

func (b *bank) tick(n int) {
	b.t.Helper()
	for range n {
		for _, s := range b.servers() {
			b.replicas[s].Tick()
		}
		b.settle()
	}
}

func (b *bank) leader(id shard.ID) shard.ServerID {
	for _, s := range b.topology.Cluster(id).Servers {
		if r := b.replicas[s.ID]; r != nil && !b.cut[s.ID] && r.Group.IsLeader() {
			return s.ID
		}
	}
	return 0
}

func (b *bank) waitLeaders(ids ...shard.ID) {
	b.t.Helper()
	if len(ids) == 0 {
		ids = []shard.ID{1, 2, 3}
	}
	for range 200 {
		b.tick(1)
		if !slices.ContainsFunc(ids, func(id shard.ID) bool { return b.leader(id) == 0 }) {
			b.tick(3)
			return
		}
	}
	b.t.Fatal("no leaders after 200 ticks")
}

// call sends a request to a server as a client and returns the request's number.
func (b *bank) call(s shard.ServerID, m wire.Message) uint64 {
	b.t.Helper()
	b.nextCall++
	h := wire.HeaderOf(m)
	h.Request, h.Placement = b.nextCall, cmp.Or(h.Placement, b.version)
	if h.Shard == 0 {
		_, c, _ := b.topology.Server(s)
		h.Shard = c.Shard
	}
	b.replicas[s].StepClient(1, b.copied(m))
	return b.nextCall
}

// ask sends a request, runs the bank until it is answered, and returns its only reply.
func (b *bank) ask(s shard.ServerID, m wire.Message) *wire.Reply {
	b.t.Helper()
	n := b.call(s, m)
	b.settle()
	if r := b.replicas[s]; r != nil && wire.TypeOf(m) == wire.TypeFinish {
		r.queue.releaseFinishes() // otherwise a check that FINISH has no effect could not fail
		b.settle()
	}
	for range 100 { // an expensive query may be rate limited
		if len(b.replies[n]) > 0 {
			break
		}
		b.tick(1)
	}
	return b.onlyReply(n)
}

func (b *bank) onlyReply(n uint64) *wire.Reply {
	b.t.Helper()
	require.Len(b.t, b.replies[n], 1, "request %d", n)
	return b.replies[n][0]
}

func id(n byte) ledger.TransferID { return ledger.TransferID{15: n} }

// transfer describes a plain transfer. C1 has the accounts 1 to 1000, C2 those up to 2000, and C3
// those up to 3000. Each account opens with a balance of 10.
type transfer struct {
	id       byte
	from, to shard.Account
	amount   uint64
}

func (x transfer) record() ledger.Record {
	return ledger.Transfer{ID: id(x.id), Debit: x.from, Credit: x.to, Amount: ledger.Units(x.amount)}.Record()
}

func transferOf(records ...ledger.Record) *wire.TransferRequest {
	return &wire.TransferRequest{Records: records}
}

func (b *bank) transfer(rec ledger.Record) *wire.Reply {
	b.t.Helper()
	s, _ := b.topology.ShardOf(ledger.TransferOf(&rec).Debit)
	return b.ask(b.leader(s), transferOf(rec))
}

func prepareOf(op ...ledger.Record) *wire.PrepareRequest {
	return &wire.PrepareRequest{Records: op, Digests: []ledger.Digest{ledger.DigestOf(op...)}}
}

func (b *bank) prepare(s shard.ID, op ...ledger.Record) *wire.Reply {
	b.t.Helper()
	return b.ask(b.leader(s), prepareOf(op...))
}

// balanceAt formats an account's balance on one server. For example, "10 out 4 in 2" is a balance
// of 10 with 4 pending out and 2 pending in.
func (b *bank) balanceAt(s shard.ServerID, a shard.Account) string {
	acc, ok := b.replicas[s].state.Account(a)
	if !ok {
		return "none"
	}
	text := acc.Balance().String()
	if !acc.DebitsPending.IsZero() {
		text += " out " + acc.DebitsPending.String()
	}
	if !acc.CreditsPending.IsZero() {
		text += " in " + acc.CreditsPending.String()
	}
	return text
}

func (b *bank) wantBalances(want map[shard.Account]string) {
	b.t.Helper()
	for a, w := range want {
		id, _ := b.topology.ShardOf(a)
		for _, s := range b.topology.Cluster(id).Servers {
			if b.replicas[s.ID] == nil || b.cut[s.ID] {
				continue
			}
			require.Equal(b.t, w, b.balanceAt(s.ID, a), "account %d at server %d", a, s.ID)
		}
	}
}

// wantConsistent checks that no money appeared or vanished and that replicas agree.
func (b *bank) wantConsistent() {
	b.t.Helper()
	total := uint64(0)
	for _, c := range b.topology.Clusters {
		var first *Replica
		for _, s := range c.Servers {
			r := b.replicas[s.ID]
			if r == nil {
				continue
			}
			if first == nil {
				first = r
				total += r.state.Total().Uint64()
				continue
			}
			a, _ := first.state.Applied()
			o, _ := r.state.Applied()
			if a == o {
				require.Equal(b.t, r.state.Hash(), first.state.Hash(), "%s", c.Shard)
				require.Equal(b.t, r.state.Rows(0, 1<<30), first.state.Rows(0, 1<<30), "%s", c.Shard)
			}
		}
	}
	require.Equal(b.t, b.topology.Total().Uint64(), total, "the bank's total")
}

func resultText(r *wire.Reply) string {
	if r.Status != wire.StatusOK {
		return fmt.Sprintf("status %d %s", r.Status, r.Text)
	}
	s := ""
	for _, run := range r.Committed {
		s += strings.Repeat("committed ", int(run.Count))
	}
	for _, run := range r.Voted {
		s += strings.Repeat("prepared ", int(run.Count))
	}
	for _, res := range r.Results {
		switch {
		case res.Code == ledger.ResultConflict:
			s += "conflict "
		case res.Reason != ledger.ReasonNone:
			s += res.State.String() + "(" + res.Reason.String() + ") "
		default:
			s += res.State.String() + " "
		}
	}
	return strings.TrimSuffix(s, " ")
}

func wantResult(t *testing.T, r *wire.Reply, want string) {
	t.Helper()
	require.Equal(t, want, resultText(r))
}

func (b *bank) admin(s shard.ServerID, kind string, q, into any) {
	b.t.Helper()
	body, err := json.Marshal(q)
	require.NoError(b.t, err)
	r := b.ask(s, &wire.AdminRequest{Kind: kind, Body: body})
	require.Equal(b.t, wire.StatusOK, r.Status, "%s: %s", kind, r.Text)
	require.NoError(b.t, json.Unmarshal(r.Body, into))
}
