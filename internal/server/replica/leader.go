package replica

import (
	"fmt"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/support/invariant"
	"raftbank/internal/support/quota"
)

// leadership is the volatile state of a leader. It is reset whenever the replica gains or loses
// leadership.
type leadership struct {
	term        uint64
	participant *txn.Participant // nil if and only if the replica is not acting as leader
	ledger      *participantLedger
	// genesisProposed is set once this leader has proposed GENESIS.
	genesisProposed bool
	// ungreeted has the other shards that have not answered this leader's greeting, the check for
	// lost data with which every leader begins (see greet.go). A shard is removed once its answer
	// has shown that this shard's log has lost no committed entry.
	ungreeted map[shard.ID]bool
	// auditTimer measures how long the shard has been withholding replies for the current audit.
	auditTimer auditTimer
	// finalWaits are the requests about a past time that wait until no further payment can be dated
	// at or before that time (see booktime.go).
	finalWaits []finalWait
	refunds    refundPace
	old        oldRequests
	marks      marks
	// handoverStep is the most recent proposal of advanceHandover, which proposes one step at a
	// time.
	handoverStep *proposal
}

// leadershipChanged reports whether r.lead is out of date. That includes a leader that has been
// elected again in a later term.
func (r *Replica) leadershipChanged() bool {
	leads := r.Group.IsLeader()
	return leads != (r.lead.participant != nil) || leads && r.Group.Term() != r.lead.term
}

// syncLeadership brings r.lead in line with the replica's Raft role and term.
func (r *Replica) syncLeadership() {
	if !r.leadershipChanged() {
		return
	}
	if r.lead.participant != nil {
		r.stepDown()
	}
	if r.Group.IsLeader() {
		r.becomeLeader()
	}
}

// becomeLeader creates the leader's volatile state and greets the other shards.
func (r *Replica) becomeLeader() {
	view := &participantLedger{State: r.state}
	r.lead = leadership{
		term:   r.Group.Term(),
		ledger: view,
		participant: txn.NewParticipant(txn.ParticipantOptions{
			Shard: r.options.Shard, Term: r.Group.Term(), Keys: r.options.Keys, State: view, Timing: r.options.Timing,
			Greeted: func(id shard.ID) bool { return r.mayPoison(id) }, Placement: r.participantPlacement(),
			LoadPerTick: r.options.Limits.LoadPerTick,
		}),
		ungreeted: map[shard.ID]bool{},
		old:       oldRequests{memory: quota.New(oldBytes)},
		marks:     newMarks(),
	}
	for _, id := range r.directory.Shards() {
		if id != r.options.Shard {
			r.lead.ungreeted[id] = true
		}
	}
	r.greet()
}

// proposeGenesis initializes a new shard. It proposes GENESIS, followed by the initial format level
// and decimal places (foundingChanges). The leader must first apply an entry of its own term,
// because until then the log may hold a GENESIS that it has not seen.
func (r *Replica) proposeGenesis() {
	if r.lead.participant == nil || r.lead.genesisProposed || r.state.Genesis() != nil || !r.Group.OwnTermApplied() {
		return
	}
	r.lead.genesisProposed = true
	r.queue.add(ledger.Command{Kind: ledger.CmdGenesis, Genesis: r.genesis()}, noWaiter(1), 256)
	changes := r.foundingChanges()
	r.proposeChanges(changes, noWaiter(len(changes)), nil)
}

// stepDown discards the leader's state and fails the requests that wait for it. Requests that were
// proposed get LOST, because the next leader may still commit them. All others get NOT_LEADER,
// because they are certainly not in the log.
func (r *Replica) stepDown() {
	if r.lead.participant != nil {
		r.out.Event(raftgroup.LevelInfo, "lost leadership", "term", raftgroup.Elections(r.lead.term), raftgroup.EventKey, raftgroup.EventDeposed)
	}
	for _, w := range r.lead.finalWaits {
		r.answers.status(w.call, wire.StatusNotLeader, "")
	}
	for _, c := range r.lead.old.drop() {
		r.answers.status(c, wire.StatusNotLeader, "")
	}
	r.lead = leadership{}
	for _, c := range r.queue.drop(true) {
		invariant.Sometimes("replica: lost leadership with a caller's proposal in the log")
		r.answers.status(c, wire.StatusLost, "")
	}
	r.rejectNotLeader()
	r.rejectBehindHungRead()
	for _, c := range append(r.settling.drop(), r.queries.drop((*queuedQuery).isStrong)...) {
		r.answers.status(c, wire.StatusNotLeader, "")
	}
}

// rejectNotLeader replies NOT_LEADER to all pending reads, and to the writes that have not been
// proposed yet.
func (r *Replica) rejectNotLeader() {
	for _, c := range append(r.queue.drop(false), r.reads.drop()...) {
		r.answers.status(c, wire.StatusNotLeader, "")
	}
}

// genesis returns the GENESIS that the server's configuration implies. A shard that was created by
// a split inherits the GENESIS of the original shard from which it descends.
func (r *Replica) genesis() *ledger.Genesis {
	return &ledger.Genesis{
		Bank:           r.options.Keys.Bank,
		Shard:          ledger.Lineage(r.options.Topology.Map(), r.options.Shard)[0],
		Map:            r.options.Topology.Founding().Map(),
		Members:        r.options.Members,
		OpeningBalance: r.options.Topology.OpeningBalance,
		Currency:       r.options.Topology.Currency,
		BankAccounts:   len(r.options.Topology.BankNames()),
	}
}

const genesisRemedy = "start the server with the configuration that the bank was created with, or check that --data-dir is correct"

// checkGenesis stops the server if the applied GENESIS contradicts its configuration. The company
// accounts are checked separately, in banknames.go.
func (r *Replica) checkGenesis(g *ledger.Genesis) {
	say := func(what string, config, opened any) {
		r.out.Fail(fmt.Errorf("the configuration says %s %v, but %s was created with %v: %s",
			what, config, r.options.Shard, opened, genesisRemedy))
	}
	want := r.genesis()
	switch {
	case g.Bank != want.Bank:
		say("bank", fmt.Sprintf("%x", want.Bank), fmt.Sprintf("%x", g.Bank))
	case g.Shard != want.Shard:
		say("shard", want.Shard, g.Shard)
	case !g.Map.Equal(want.Map):
		say("shard map", want.Map, g.Map)
	case g.OpeningBalance != want.OpeningBalance:
		say("opening balance", want.OpeningBalance, g.OpeningBalance)
	case g.Currency != want.Currency:
		say("currency", want.Currency, g.Currency)
	}
}
