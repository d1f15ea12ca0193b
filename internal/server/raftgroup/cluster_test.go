package raftgroup

import (
	"bufio"
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// memoryLog is an in-memory log. Everything that was appended survives a simulated restart.
type memoryLog struct {
	*raft.MemoryStorage
}

func newMemoryLog() *memoryLog { return &memoryLog{raft.NewMemoryStorage()} }

func (l *memoryLog) Append(hs *raftpb.HardState, entries []*raftpb.Entry) error {
	if hs != nil {
		if err := l.SetHardState(hs); err != nil {
			return err
		}
	}
	return l.MemoryStorage.Append(entries)
}

// member is a Group whose applied state has no accounts.
type member struct {
	*Group
	state  *ledger.State
	output *Output
	data   []string // applied entries
}

func (m *member) apply(e Entry) {
	m.state.Skip(e.Index, e.Term)
	m.data = append(m.data, string(e.Data))
}

// cluster is one shard's group, with a message bus, in one goroutine.
type cluster struct {
	t       *testing.T
	shard   *shard.Cluster
	members map[shard.ServerID]*member // nil: down
	logs    map[shard.ServerID]*memoryLog
	cut     map[shard.ServerID]bool // servers that are cut off from the network
	// doubts has each server's Options.DoubtTerm. A server is in doubt if recovery discarded the
	// end of its log, so it may lack entries that it acknowledged up to that term.
	doubts   map[shard.ServerID]uint64
	warned   []shard.ServerID // servers that have raised Output.PossibleLoss
	bus      []envelope
	fatal    map[shard.ServerID]error
	drop     func(envelope) bool
	installs []shard.ServerID // servers that have fetched a checkpoint
	silent   int              // Options.SilentTicks
	entries  int              // number of entries that commit has proposed
}

type envelope struct {
	from, to shard.ServerID
	m        wire.Message
}

func newCluster(t *testing.T, servers int) *cluster {
	c := &cluster{t: t, shard: &shard.Cluster{Shard: 1}, members: map[shard.ServerID]*member{}, logs: map[shard.ServerID]*memoryLog{},
		cut: map[shard.ServerID]bool{}, fatal: map[shard.ServerID]error{}, doubts: map[shard.ServerID]uint64{}}
	for i := range servers {
		c.shard.Servers = append(c.shard.Servers, shard.Server{ID: shard.ServerID(i + 1)})
	}
	return c
}

func (c *cluster) boot() *cluster {
	for _, s := range c.shard.Servers {
		c.logs[s.ID] = newMemoryLog()
		c.start(s.ID)
	}
	c.waitLeader()
	return c
}

func (c *cluster) founders() []uint64 {
	var ids []uint64
	for _, s := range c.shard.Servers {
		ids = append(ids, RaftID(s.ID, 100+uint32(s.ID)))
	}
	return ids
}

func (c *cluster) start(s shard.ServerID) { c.startAs(s, 100+uint32(s)) }

func (c *cluster) startAs(s shard.ServerID, incarnation uint32) {
	c.t.Helper()
	m := &member{state: ledger.New(1), output: &Output{}}
	var err error
	m.Group, err = New(Options{
		Server: s, Cluster: c.shard, Incarnation: incarnation, Founders: c.founders(), Log: c.logs[s], State: m.state, SilentTicks: c.silent,
		DoubtTerm: c.doubts[s],
	}, m.output)
	require.NoError(c.t, err)
	c.members[s] = m
}

func (c *cluster) kill(s shard.ServerID) { delete(c.members, s) }

func (c *cluster) up() []shard.ServerID {
	var ids []shard.ServerID
	for _, s := range c.shard.Servers {
		if c.members[s.ID] != nil {
			ids = append(ids, s.ID)
		}
	}
	return ids
}

// settle runs turns and delivers messages until all servers are idle.
func (c *cluster) settle() {
	c.t.Helper()
	for range 10_000 {
		moved := false
		for _, s := range c.up() {
			for m := c.members[s]; m != nil && m.HasWork(); m = c.members[s] {
				moved = true
				m.Turn(m.apply)
				out := m.output.Take()
				require.NoError(c.t, c.logs[s].Append(out.HardState, out.Entries))
				c.take(s, out)
				m.Persisted(m.apply)
				c.take(s, m.output.Take())
			}
		}
		bus := c.bus
		c.bus = nil
		for _, l := range bus {
			moved = true
			if m := c.members[l.to]; m != nil && !c.cut[l.from] && !c.cut[l.to] && (c.drop == nil || !c.drop(l)) {
				m.Step(l.from, c.copied(l.m))
			}
		}
		if !moved {
			return
		}
	}
	c.t.Fatal("the cluster never becomes idle")
}

// copied returns a copy of a message, made by encoding and decoding it.
func (c *cluster) copied(m wire.Message) wire.Message {
	c.t.Helper()
	out, err := wire.ReadFrame(bufio.NewReader(bytes.NewReader(wire.Append(nil, m))))
	require.NoError(c.t, err, "%T does not survive its encoding", m)
	return out
}

func (c *cluster) take(from shard.ServerID, out Output) {
	if out.DoubtEnded {
		delete(c.doubts, from)
	}
	if out.PossibleLoss != nil {
		c.warned = append(c.warned, from)
	}
	if out.Install {
		c.installs = append(c.installs, from)
	}
	for _, s := range out.Sends {
		c.bus = append(c.bus, envelope{from: from, to: s.Server, m: s.Message})
	}
	if out.Fatal != nil {
		c.fatal[from] = out.Fatal
		c.kill(from)
	}
}

// answer delivers a message to member at, and returns its immediate replies to the sender.
func (c *cluster) answer(at, from shard.ServerID, m wire.Message) []wire.Message {
	c.members[at].Step(from, m)
	var answers []wire.Message
	for _, s := range c.members[at].output.Take().Sends {
		if s.Server == from {
			answers = append(answers, s.Message)
		}
	}
	return answers
}

func (c *cluster) tick(n int) {
	c.t.Helper()
	for range n {
		for _, s := range c.up() {
			c.members[s].Tick()
		}
		c.settle()
	}
}

func (c *cluster) leader() shard.ServerID {
	for _, s := range c.up() {
		if !c.cut[s] && c.members[s].IsLeader() {
			return s
		}
	}
	return 0
}

func (c *cluster) waitLeader() {
	c.t.Helper()
	for range 200 {
		c.tick(1)
		if c.leader() != 0 {
			c.tick(3)
			return
		}
	}
	c.t.Fatal("no leader after 200 ticks")
}

// commit proposes an entry, which the leader must apply at once.
func (c *cluster) commit() {
	c.t.Helper()
	c.entries++
	data := fmt.Sprintf("entry %d", c.entries)
	m := c.members[c.leader()]
	require.NoError(c.t, m.Propose([]byte(data)))
	c.settle()
	require.Contains(c.t, m.data, data)
}

// wantAppliedOnce checks that every running server has applied each committed entry exactly once.
func (c *cluster) wantAppliedOnce() {
	c.t.Helper()
	for _, s := range c.up() {
		for n := range c.entries {
			data := fmt.Sprintf("entry %d", n+1)
			applied := c.members[s].data
			require.Contains(c.t, applied, data, "server %s", s)
			later := applied[slices.Index(applied, data)+1:]
			require.NotContains(c.t, later, data, "server %s has applied it twice", s)
		}
	}
}
