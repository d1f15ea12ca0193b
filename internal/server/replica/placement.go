package replica

import (
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
)

// A request is served only under the version of the placement table by which its caller routed it
// (docs/internals/protocol/splits.md). admit checks the version when the request arrives.
// Log commands carry the version, and the ledger checks it again when it applies them. Scans and
// counts check it when they finish. All other waiting requests are rejected by changeTable.

// placement is derived from the applied placement table. Only the bank's original clusters are
// taken from the configuration, which may lack splits or list one that has not happened.
type placement struct {
	smap      shard.Map
	directory shard.Directory
	table     txn.Table // smap's splits, signed

	preferredLeader shard.ServerID // 0: none
}

// loadPlacement derives r.placement from the applied state.
func (r *Replica) loadPlacement() {
	founding := r.options.Topology.Founding()
	r.smap = r.state.Table()
	if r.state.Genesis() == nil {
		r.smap = founding.Map()
	}
	all := shard.Topology{Clusters: slices.Clone(founding.Clusters)}
	for _, s := range r.smap.Splits() {
		all.Clusters = append(all.Clusters, shard.Cluster{Shard: s.Child, Servers: s.Servers})
	}
	r.directory, r.table = all.Directory(), r.options.Keys.SignTable(r.smap.Splits())
	r.queue.version = r.smap.Version()
	r.preferredLeader = r.options.preferredLeader(r.smap.Splits())
}

// preferredLeader returns the server that should lead after the given splits, or 0. It prefers the
// hosts in the configuration to those in the splits, because a server may have moved since.
func (o *Options) preferredLeader(splits []shard.Split) shard.ServerID {
	if o.PreferredLeader == nil {
		return 0
	}
	t, err := o.Topology.Extend(splits)
	if err != nil {
		return 0 // the configuration lists a split that did not happen
	}
	return o.PreferredLeader(t, o.Shard)
}

// publishPlacement puts into the output the table that the server should offer to others, and the
// servers of a planned split, which it must be able to reach.
func (r *Replica) publishPlacement() {
	h, _ := r.state.Handover()
	r.out.Placement = &Placement{Table: r.table, Planned: h.Plan.Split.Servers}
}

// participantPlacement describes the applied table to the leader's participant.
func (r *Replica) participantPlacement() txn.Placement {
	since, _ := r.state.SplitRow(r.smap.Version())
	return txn.Placement{Version: r.smap.Version(), Since: since}
}

// syncPlacement updates the replica after an entry with a ledger.CmdPlacement has been applied.
func (r *Replica) syncPlacement(index uint64) {
	if r.state.Version() != r.smap.Version() {
		r.changeTable()
		newest := r.smap.Splits()[len(r.smap.Splits())-1]
		r.out.Event(raftgroup.LevelInfo, "placement table changed", "version", uint32(r.smap.Version()), "split", newest.String(), "index", index)
	}
	r.publishPlacement()
}

// changeTable switches to the table that the state has just applied.
func (r *Replica) changeTable() {
	r.flushAnswers() // pending certificates are about the old table, and must be signed with its version
	old := r.smap
	r.loadPlacement()
	if r.lead.participant == nil {
		return
	}
	for _, c := range r.dropWaits() {
		r.wrongShard(c)
	}
	r.lead.participant.Reroute(r.participantPlacement())
	for _, s := range r.smap.Splits()[len(old.Splits()):] {
		r.lead.ungreeted[s.Child] = true // it may know of an entry that this shard has lost
		r.greetShard(s.Child)
	}
}

// dropWaits discards the reads, deferrals and audit steps that were admitted under the old table,
// and returns their requests. Their accounts may have moved, and their transfers may have other
// participants now.
func (r *Replica) dropWaits() []call {
	calls := r.reads.dropVersioned()
	calls = append(calls, r.settling.drop()...)
	calls = append(calls, r.lead.old.drop()...)
	for _, w := range r.lead.finalWaits {
		calls = append(calls, w.call)
	}
	r.lead.finalWaits = nil
	return calls
}

// wrongShard rejects the unanswered items of a request that was routed by another version of the
// table. The reply carries this shard's table.
func (r *Replica) wrongShard(c call) {
	r.Group.Counters["wrong_shard"]++
	r.answers.status(c, wire.StatusWrongShard,
		fmt.Sprintf("%s has version %d of the placement table, and the request was routed by another", r.options.Shard, r.smap.Version()))
}

// atVersion reports whether a request can be served under the applied table, and rejects it if not.
// Apart from the exceptions below, it must have been routed by the same version.
func (r *Replica) atVersion(c call, m wire.Message) bool {
	v, own := wire.HeaderOf(m).Placement, r.smap.Version()
	switch typ := wire.TypeOf(m); {
	case v == own, typ == wire.TypeTable:
		return true
	case v < own && typ == wire.TypeFinish: // older certificates stay valid
		return true
	case v > own && !r.Group.IsLeader(): // the leader may have the table already
		r.answers.status(c, wire.StatusNotLeader, "")
	default:
		r.wrongShard(c)
	}
	return false
}

// serveTable serves a TableRequest: it logs the offered table if that is newer, and then replies
// with this shard's table.
func (r *Replica) serveTable(c call, m *wire.TableRequest) {
	if r.leading(c) {
		r.adoptTable(c, &m.Table, func() { r.answers.ok(c).Table = r.table })
	}
}

// OfferTable gives the leader a table that its server has learned of. It may be called on every
// tick. A cluster that has lost all its data, including a split that its configuration does not
// list, detects the loss this way (see checkMissingSplit).
func (r *Replica) OfferTable(t *txn.Table) {
	if r.lead.participant != nil && !r.leadershipChanged() && r.Group.Now()%greetEveryTicks == 0 {
		r.adoptTable(call{}, t, func() {})
	}
}

// adoptTable logs a table if it is newer than the applied one, and runs the callback once the
// applied table is at least as new. On failure it replies to c with the reason instead, unless c is
// the zero call. Only a leader may call it.
func (r *Replica) adoptTable(c call, t *txn.Table, then func()) {
	if t.Version() <= r.smap.Version() {
		then()
		return
	}
	err := r.options.Keys.VerifyTable(t)
	if err == nil {
		_, err = r.smap.Extend(t.Splits)
	}
	switch {
	case err != nil:
		r.answers.status(c, wire.StatusBadRequest, "invalid placement table: "+err.Error())
	case r.missingSplit(t) != nil:
		if r.canQueueRead(c) {
			r.reads.addUnversioned(c, func() { r.checkMissingSplit(c, t, then) })
		}
	case r.state.Marks().Level < ledger.LevelFacts: // servers of an older release could not read the entry
		r.answers.status(c, wire.StatusNotReady, fmt.Sprintf("%s cannot log a placement table below format level %d", r.options.Shard, ledger.LevelFacts))
	case r.hasCapacity(c, 0):
		r.proposeStep(c, ledger.Step{Kind: ledger.StepTable, Splits: t.Splits}, func(res *ledger.Result) {
			if res.Code != ledger.ResultChanged {
				r.answers.status(c, wire.StatusBadRequest, "invalid placement table: it contradicts the log of "+r.options.Shard.String())
				return
			}
			then()
		})
	}
}

// missingSplit returns a split of this shard that a table has and the applied state lacks, or nil.
func (r *Replica) missingSplit(t *txn.Table) *shard.Split {
	for i := len(r.smap.Splits()); i < len(t.Splits); i++ {
		if t.Splits[i].Parent == r.options.Shard {
			return &t.Splits[i]
		}
	}
	return nil
}

// checkMissingSplit continues adoptTable at a read index. A signed table proves that its splits
// were committed. A parent that still lacks its SPLIT has therefore lost data, and would serve
// accounts that belong to the child, so it raises the alarm.
func (r *Replica) checkMissingSplit(c call, t *txn.Table, then func()) {
	s := r.missingSplit(t)
	if s == nil {
		r.adoptTable(c, t, then)
		return
	}
	r.Group.RaiseAlarm(fmt.Sprintf("%s was split from %s, but that split is missing from the log of %s", s.Child, s.Parent, s.Parent))
	r.answers.notReady(c, r.Group.Notice())
}

// proposeStep proposes a step of a split in an entry of its own. Once the entry is applied, the
// callback, which may be nil, gets the result. If leadership is lost first, c gets LOST or
// NOT_LEADER instead.
func (r *Replica) proposeStep(c call, step ledger.Step, then func(*ledger.Result)) {
	r.queue.add(ledger.Command{Kind: ledger.CmdPlacement, Steps: []ledger.Step{step}}, []waiter{{call: c, count: 1, hasCaller: c != call{}}}, 256)
	r.queue.open[len(r.queue.open)-1].then = then
}
