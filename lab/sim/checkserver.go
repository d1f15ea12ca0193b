package sim

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"

	"go.etcd.io/raft/v3/raftpb"
)

// replyIsBackedByLog checks an outgoing reply. Its certificates and its placement table must state
// only what the shard has applied, and it must disclose nothing that an audit withholds. Call it
// after observe, so that the checker knows the entries applied in this turn.
func (k *checker) replyIsBackedByLog(s *server, r *wire.Reply) {
	if k.w.loss.struck {
		return
	}
	k.withholdsBalances(s, r)
	k.tableIsLogged(s, r)
	t := k.truthFollowedBy(s)
	for i := range r.Blocks {
		b := &r.Blocks[i]
		for j := range b.Votes {
			v := &b.Votes[j]
			k.withholdsCertificate(s, v)
			if v.Fact == ledger.FactNumber {
				if v.Epoch == 0 || v.Epoch > t.ref.allocated {
					k.w.fail(CheckCertificates, "%s certifies audit number %d, which %s has not allocated", s.name(), v.Epoch, s.shard)
				}
				continue
			}
			if b.Version() < t.versionAt(t.voted[v.ID]) || b.Version() > t.version() {
				k.w.fail(CheckCertificates, "%s certifies a fact about %s with version %d, which %s did not have then", s.name(), v.ID, b.Version(), s.shard)
			}
			if state, voted := k.voteHolder(t, b.Version(), v).stateOfVote(v); !supportsFact(state, voted, v.Fact) {
				k.w.fail(CheckCertificates, "%s certifies fact %d about %s, which at %s is %s", s.name(), v.Fact, v.ID, s.shard, state)
			}
		}
	}
}

// stateOfVote returns the state of the content that v names, and whether the shard ever voted yes
// on it.
func (t *shardTruth) stateOfVote(v *txn.Vote) (state ledger.TransferState, votedYes bool) {
	o, ok := t.state.Lookup(v.ID)
	switch {
	case !ok:
		return ledger.None, false
	case o.HasRecord && o.Operation().Digest() != v.Digest,
		!o.HasRecord && !o.Wildcard && o.Digest != v.Digest:
		return ledger.Aborted, false // the id is taken by other content
	}
	// An abort after a yes vote has a row of its own, whereas a no vote is a single row.
	return o.State, o.State != ledger.Aborted || o.FinalPos != o.VotePos && !o.Moved()
}

// supportsFact reports whether a shard may certify f. YES stays valid after an abort, because a
// lagging replica may still certify it.
func supportsFact(state ledger.TransferState, votedYes bool, f ledger.Fact) bool {
	switch f {
	case ledger.FactYes:
		return votedYes
	case ledger.FactCommitted:
		return state == ledger.Committed
	case ledger.FactAborted:
		return state == ledger.Aborted
	case ledger.FactNone, ledger.FactNumber:
	}
	return false
}

// synced records what a server has made durable, and must therefore still have after a restart.
type synced struct {
	term, vote uint64
	commit     uint64   // a lower bound of the commit index on disk
	terms      []uint64 // terms[i] is the term of entry i+1
	checkpoint uint64   // index of the last durable checkpoint
	// generation identifies the log segment that the newest checkpoint names, even if that
	// checkpoint is not durable yet. A restart reads the log from this segment or an earlier one.
	generation uint64
	// installing and installingTerm are the index and term of a checkpoint that the server has
	// begun to install from another replica, or 0.
	installing, installingTerm uint64
	// sentTerm and sentVote were durable when the server last sent messages. Peers may rely on
	// them, so they must survive even the loss of the log's last block.
	sentTerm, sentVote uint64
	// lostBlock is set from the time a fault damages the log's last block until the server is no
	// longer in doubt. Synced entries may be missing meanwhile.
	lostBlock bool
}

// writing notes that a write has begun: entries that it replaces may be gone from now on.
func (y *synced) writing(entries []*raftpb.Entry) {
	if len(entries) > 0 {
		y.terms = y.terms[:min(uint64(len(y.terms)), entries[0].GetIndex()-1)]
	}
}

// written notes that a synced write has ended.
func (y *synced) written(hs *raftpb.HardState, entries []*raftpb.Entry) {
	if hs != nil {
		y.term, y.vote, y.commit = hs.GetTerm(), hs.GetVote(), hs.GetCommit()
	}
	for _, e := range entries {
		if e.GetIndex() == uint64(len(y.terms))+1 {
			y.terms = append(y.terms, e.GetTerm())
		}
	}
}

// installed records that a checkpoint from another replica has been installed. kept is the index of
// the checkpoint on disk; if it is below y.installing, the installation is not complete yet. If the
// log lacks the checkpoint's last entry or has it with another term, the server discards the log,
// so the entries after the checkpoint are no longer expected.
func (y *synced) installed(kept uint64) {
	i := y.installing
	if i == 0 || kept < i {
		return
	}
	y.installing, y.checkpoint = 0, max(y.checkpoint, i)
	if uint64(len(y.terms)) >= i && y.terms[i-1] == y.installingTerm {
		return
	}
	y.terms = append(y.terms[:min(uint64(len(y.terms)), i)], make([]uint64, i)...)[:i]
	y.terms[i-1] = y.installingTerm
}

// keptSyncedData checks that a restarted server still has the term, Raft vote, checkpoint and log
// entries that it had synced.
func (k *checker) keptSyncedData(s *server, hs *raftpb.HardState) {
	if s.suspect != "" || k.w.loss.struck {
		return // a fault has deliberately taken synced data from this disk
	}
	y := &s.synced
	switch {
	case hs.GetTerm() < y.term, hs.GetTerm() == y.term && y.vote != 0 && hs.GetVote() != y.vote:
		k.w.fail(CheckRecovery, "%s restarted with term %d, vote %x, but had synced term %d, vote %x",
			s.name(), hs.GetTerm(), hs.GetVote(), y.term, y.vote)
	}
	kept := s.store.Last().Index
	y.installed(kept)
	first, _ := s.log.FirstIndex()
	if kept < y.checkpoint || first > kept+1 {
		k.w.fail(CheckRecovery, "%s restarted with a checkpoint at index %d and a log that begins at %d; its durable checkpoint was at %d",
			s.name(), kept, first, y.checkpoint)
	}
	for i, want := range y.terms {
		if uint64(i)+1 < first {
			continue // compacted
		}
		if got, err := s.log.Term(uint64(i) + 1); err != nil || got != want {
			if err != nil && uint64(i) < kept && s.log.Damage() != "" && (s.disk.damaged() != nil || s.disk.didMisread) {
				continue // the read hit injected damage, but the checkpoint covers the entry
			}
			if y.lostBlock {
				y.terms = y.terms[:i]
				return
			}
			k.w.fail(CheckRecovery, "%s restarted with term %d at index %d (error: %v), but had synced %d entries, with term %d at that index",
				s.name(), got, i+1, err, len(y.terms), want)
			return
		}
	}
}

// noStartOnDamage is called when a server has started, and checks that it has not ignored fatal
// damage in a file that it read. This promise applies however many disks of the shard are damaged.
func (k *checker) noStartOnDamage(s *server, fatal *damage) {
	if fatal != nil {
		k.w.fail(CheckRecovery, "%s started although %s is damaged: %s", s.name(), fatal.name, fatal.fault)
	}
}

// mayTakePart checks that a server that has lost data stays out of its Raft group. It must not join
// with a wiped disk, or after a peer has replied that the server once acknowledged more than it now
// has.
func (k *checker) mayTakePart(s *server) {
	// A wiped server of a future shard may be added as a learner again, under its new Raft id.
	if s.suspect == string(faultWipe) && k.truth(s.shard) != nil && !k.truth(s.shard).ref.members.Has(s.raftID()) {
		k.w.fail(CheckIdentity, "%s joined its cluster with a wiped disk", s.name())
	}
	self := s.bootstrapper.Self()
	if s.outdatedBy != 0 {
		k.w.fail(CheckIdentity, "%s joined its cluster with term %d and last index %d, but server %s remembers that it acknowledged more",
			s.name(), self.Term, self.LastIndex, s.outdatedBy)
	}
}

// nothingStaysPrepared sets a deadline for every transfer that is prepared when the faults end.
func (k *checker) nothingStaysPrepared() {
	for _, t := range k.shards {
		for _, id := range t.state.Prepared() {
			k.expectFinishInTime(t, id)
		}
	}
}

// expectFinishInTime checks, in the liveness phase, that recovery does not leave money reserved.
// The transfer must be finished within pendingUs, counted from now or from when the shards should
// be healthy, whichever is later.
func (k *checker) expectFinishInTime(t *shardTruth, id ledger.TransferID) {
	since := max(k.w.now, k.w.healedAtUs+healthyUs)
	k.w.after(since+pendingUs-k.w.now, func() {
		// The recovery timeout t2 is counted in the leader's ticks, and a slow leader gets few. The
		// deadline does not apply then, but CheckProgress still does.
		if k.w.nemesis.hadSlowLeader(k.participants(t, id)...) {
			return
		}
		if o, _ := t.state.Lookup(id); o.State == ledger.Prepared {
			k.w.fail(CheckPendingAge, "%s has been prepared at %s for %d s on healthy shards", id, t.id, (k.w.now-since)/second)
		}
	})
}

// participants returns t and the participants of every content under id, possibly with duplicates.
func (k *checker) participants(t *shardTruth, id ledger.TransferID) []shard.ID {
	parts := []shard.ID{t.id}
	for _, c := range k.w.load.byID[id] {
		parts = append(parts, c.participants...)
	}
	return parts
}
