package replica

import (
	"fmt"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/support/invariant"
)

// leadership is what a replica holds only while it leads.
type leadership struct {
	term uint64
	part *txn.Participant // nil: not leading
	// founded says that this leader has proposed GENESIS.
	founded bool
	// ungreeted are the other shards that have not answered this leader's greeting.
	ungreeted map[shard.ID]bool
	// patience is with the audit that runs.
	patience patience
	// finalWaits are the requests that wait for a moment to become final.
	finalWaits []finalWait
	refunds    refundPace
	// handoverStep is the last proposal of advanceHandover.
	handoverStep *proposal
}

func (r *Replica) leadershipChanged() bool {
	leads := r.Group.IsLeader()
	return leads != (r.lead.part != nil) || leads && r.Group.Term() != r.lead.term
}

// followLeadership makes the leader's volatile part appear and vanish with leadership.
func (r *Replica) followLeadership() {
	if !r.leadershipChanged() {
		return
	}
	if r.lead.part != nil {
		r.stepDown()
	}
	if r.Group.IsLeader() {
		r.becomeLeader()
	}
}

func (r *Replica) becomeLeader() {
	r.lead = leadership{
		term: r.Group.Term(),
		part: txn.NewParticipant(txn.ParticipantOptions{
			Shard: r.options.Shard, Term: r.Group.Term(), Keys: r.options.Keys, State: r.state, Timing: r.options.Timing,
			Greeted: func(id shard.ID) bool { return r.mayPoison(id) }, Placement: r.participantPlacement(),
			LoadPerTick: r.options.Limits.LoadPerTick,
		}),
		ungreeted: map[shard.ID]bool{},
	}
	for _, id := range r.directory.Shards() {
		if id != r.options.Shard {
			r.lead.ungreeted[id] = true
		}
	}
	r.greet()
}

// found opens a new bank at the newest level. Before the leader has applied its log, it cannot know that there is no older bank in it.
func (r *Replica) found() {
	if r.lead.part == nil || r.lead.founded || r.state.Genesis() != nil || !r.Group.OwnTermApplied() {
		return
	}
	r.lead.founded = true
	r.queue.add(ledger.Command{Kind: ledger.CmdGenesis, Genesis: r.genesis()}, nobody(1), 256)
	changes := r.foundingChanges()
	r.proposeChanges(changes, nobody(len(changes)), nil)
}

// stepDown answers everybody who waits: what was proposed may still be committed (LOST), the rest
// surely was not (NOT_LEADER).
func (r *Replica) stepDown() {
	if r.lead.part != nil {
		r.out.Event(raftgroup.LevelInfo, "lost leadership", "term", raftgroup.Elections(r.lead.term), raftgroup.EventKey, raftgroup.EventDeposed)
	}
	for _, w := range r.lead.finalWaits {
		r.answers.status(w.call, wire.StatusNotLeader, "")
	}
	r.lead = leadership{}
	for _, c := range r.queue.drop(true) {
		invariant.Sometimes("replica: lost leadership with a caller's proposal in the log")
		r.answers.status(c, wire.StatusLost, "")
	}
	r.notLeading()
	for _, c := range r.settling.drop() {
		r.answers.status(c, wire.StatusNotLeader, "")
	}
}

// notLeading sends away those whose requests have left no trace.
func (r *Replica) notLeading() {
	for _, c := range append(r.queue.drop(false), r.reads.drop()...) {
		r.answers.status(c, wire.StatusNotLeader, "")
	}
}

// genesis is what the first leader proposes. A shard that came from a split has its founding ancestor's.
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

// checkGenesis compares the bank that was opened with this server's configuration, except for the
// bank's own accounts (banknames.go).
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
