package raftgroup

import (
	"fmt"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// The event loop syncs a mark block after markAfterTicks without a write, and a stopping leader tries
// to hand over for stopTicks.
const (
	markAfterTicks = 4
	stopTicks      = 40
)

// A timedCluster runs its members as the event loop does, on disks that take time. While a server
// syncs, it sends nothing, its messages wait, and it misses its ticks. One customer pays all the time.
type timedCluster struct {
	*cluster
	now      int
	machines map[shard.ServerID]*machine
	// The customer sends the payment with the number entries at the tick sendAt, and the next one
	// thinkTicks after it is applied.
	sendAt, thinkTicks int
	// longestTicks is the longest time for which a payment has waited.
	longestTicks int
}

type machine struct {
	syncTicks int
	// afterSync is set during a sync, which ends at the tick syncedAt.
	afterSync func()
	syncedAt  int
	inbox     []envelope
	idleTicks int
	unmarked  bool // the log has changed since its last mark block
	// stopsIn counts down the ticks of a stopping server, which exits at 1 even if it still leads.
	stopsIn int
	// proposed is the last payment that it has proposed, and proposedTerm the term in which it did.
	proposed     int
	proposedTerm uint64
}

func newTimedCluster(c *cluster, thinkTicks int) *timedCluster {
	timed := &timedCluster{cluster: c, machines: map[shard.ServerID]*machine{}, thinkTicks: thinkTicks}
	timed.entries = 1
	for _, s := range c.up() {
		timed.machines[s] = &machine{}
	}
	return timed
}

// run lets ticks pass. The servers tick one after another, and messages take no time.
func (c *timedCluster) run(ticks int) {
	for range ticks {
		c.now++
		for _, s := range c.up() {
			c.tickServer(s)
			c.runTurns()
		}
		c.longestTicks = max(c.longestTicks, c.now-c.sendAt)
	}
}

func (c *timedCluster) tickServer(s shard.ServerID) {
	m, member := c.machines[s], c.members[s]
	if member == nil || c.now < m.syncedAt {
		return
	}
	if resume := m.afterSync; resume != nil {
		m.afterSync = nil
		resume()
	}
	if m.afterSync != nil {
		return
	}
	member.Tick()
	if m.stopsIn > 0 {
		m.stopsIn--
		member.TransferLeadership()
	}
	m.idleTicks++
	if m.idleTicks == markAfterTicks {
		c.mark(m, func() {})
	}
}

// runTurns runs turns until every server is idle or syncing.
func (c *timedCluster) runTurns() {
	for busy := true; busy; {
		busy = false
		for _, s := range c.up() {
			if c.machines[s].afterSync == nil && c.turn(s) {
				busy = true
			}
		}
	}
}

// turn takes a server's input and runs one turn. It reports whether there was anything to do.
func (c *timedCluster) turn(s shard.ServerID) bool {
	m, member := c.machines[s], c.members[s]
	for _, e := range m.inbox {
		member.Step(e.from, c.copied(e.m))
	}
	m.inbox = nil
	c.offerPayment(m, member)
	if !member.HasWork() {
		if m.stopsIn == 1 || m.stopsIn > 0 && !member.IsLeader() {
			c.kill(s)
		}
		return false
	}
	apply := func(e Entry) {
		member.apply(e)
		if string(e.Data) == c.payment() {
			c.entries++
			c.sendAt = c.now + c.thinkTicks
		}
	}
	member.Turn(apply)
	out := member.output.Take()
	c.deliver(s, out)
	require.NoError(c.t, c.logs[s].Append(out.HardState, out.Entries))
	if out.HardState != nil || len(out.Entries) > 0 {
		m.idleTicks = 0
		m.unmarked = true
	}
	persisted := func() {
		member.Persisted(apply)
		out := member.output.Take()
		if out.Mark {
			c.mark(m, func() { c.deliver(s, out) })
			return
		}
		c.deliver(s, out)
	}
	if !out.Sync {
		persisted()
		return true
	}
	syncNs := int64(m.syncTicks) * tickNs
	c.sync(m, func() {
		member.Synced(syncNs)
		persisted()
	})
	return true
}

func (c *timedCluster) payment() string { return fmt.Sprintf("entry %d", c.entries) }

// offerPayment lets each leader propose the waiting payment once in its term.
func (c *timedCluster) offerPayment(m *machine, member *member) {
	isNew := m.proposed != c.entries || m.proposedTerm != member.Term()
	if c.now >= c.sendAt && isNew && member.IsLeader() && member.Propose([]byte(c.payment())) == nil {
		m.proposed = c.entries
		m.proposedTerm = member.Term()
	}
}

func (c *timedCluster) sync(m *machine, then func()) {
	if m.syncTicks == 0 {
		then()
		return
	}
	m.syncedAt = c.now + m.syncTicks
	m.afterSync = then
}

func (c *timedCluster) mark(m *machine, then func()) {
	if !m.unmarked {
		then()
		return
	}
	m.unmarked = false
	c.sync(m, then)
}

func (c *timedCluster) deliver(from shard.ServerID, out Output) {
	require.NoError(c.t, out.Fatal)
	for _, s := range out.Sends {
		e := envelope{from: from, to: s.Server, m: s.Message}
		if c.members[e.to] != nil && (c.drop == nil || !c.drop(e)) {
			c.machines[e.to].inbox = append(c.machines[e.to].inbox, e)
		}
	}
}

// stop shuts a server down cleanly.
func (c *timedCluster) stop(s shard.ServerID) { c.machines[s].stopsIn = stopTicks }

// deafen lets a server go on sending, while it receives nothing from its peers.
func (c *timedCluster) deafen(s shard.ServerID) {
	c.drop = func(e envelope) bool { return e.to == s }
}
