package sim

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"

	"go.etcd.io/raft/v3/raftpb"
)

// This file checks three duties of a server.
//
// It signs only what its shard has applied. A fact is a shard's statement about a transfer: YES,
// COMMITTED or ABORTED. A certificate is a signed fact, and other shards act on it. If a server
// certified a yes vote that a change of leader then discarded, another shard could commit alone.
// See "Certificates" in docs/internals/protocol/data-model.md.
//
// It keeps what it has synced, because Raft's majorities rely on that. The checker records every
// synced write, and compares the record with what the server has after a restart: a checkpoint (the
// shard's state at one log index) and the log. A server whose disk was wiped or rolled back must
// stay out of its Raft group. See docs/internals/protocol/lost-data.md.
//
// As a leader, it finishes prepared transfers whose client has gone silent, so that no money stays
// reserved. See "Recovery" in docs/internals/protocol/outcome.md.

// replyIsBackedByLog checks an outgoing reply. Its certificates and its placement table must state
// only what the shard has applied. If the shard is paused for an audit (checkaudit.go), the reply
// must disclose nothing after the audit's cut. Call it after observe, so that the checker knows the
// entries that the server has just applied.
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
			// FactNumber is not about a transfer. It certifies that the shard has allocated the
			// audit number in Epoch. Audit numbers start at 1.
			if v.Fact == ledger.FactNumber {
				if v.Epoch == 0 || v.Epoch > t.ref.allocated {
					k.w.fail(CheckCertificates, "%s certifies audit number %d, which %s has not allocated", s.name(), v.Epoch, s.shard)
				}
				continue
			}
			// A block of certificates names the signer's version of the placement table. The shard
			// must have had that version at some time since its vote.
			if b.Version() < t.versionAt(t.voted[v.ID]) || b.Version() > t.version() {
				k.w.fail(CheckCertificates, "%s certifies a fact about %s under version %d of the placement table, which %s has not had since its vote", s.name(), v.ID, b.Version(), s.shard)
			}
			if state, voted := k.voteHolder(t, b.Version(), v).stateOfVote(v); !supportsFact(state, voted, v.Fact) {
				k.w.fail(CheckCertificates, "%s certifies fact %d about %s, but its state on %s is %s; a server may certify only a vote or outcome that its shard has applied", s.name(), v.Fact, v.ID, s.shard, state)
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
	// An aborted transfer had a yes vote if its first and last rows differ, because a no vote is a
	// single row. The exception is a last row that only says that a split has moved the vote.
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
	// generation is the number of the log file (segment) at which a restart from the newest
	// checkpoint would begin to read. If that checkpoint is not durable yet, a restart may begin at
	// an earlier segment.
	generation uint64
	// installing and installingTerm are the index and term of a checkpoint that the server has
	// begun to install from another replica, or 0.
	installing, installingTerm uint64
	// sentTerm and sentVote were durable when the server last sent messages. Peers may rely on
	// them, so they must survive even the loss of the log's last block.
	sentTerm, sentVote uint64
	// lostBlock is set when a fault damages the log's last block. The server discards that block
	// and may then lack synced entries, a state that the product calls "in doubt". lostBlock is
	// cleared when that state ends (docs/internals/protocol/last-block.md).
	lostBlock bool
}

// beginWrite notes that a write has begun: entries that it replaces may be gone from now on.
func (y *synced) beginWrite(entries []*raftpb.Entry) {
	if len(entries) > 0 {
		y.terms = y.terms[:min(uint64(len(y.terms)), entries[0].GetIndex()-1)]
	}
}

// endWrite notes that a synced write has ended.
func (y *synced) endWrite(hs *raftpb.HardState, entries []*raftpb.Entry) {
	if hs != nil {
		y.term, y.vote, y.commit = hs.GetTerm(), hs.GetVote(), hs.GetCommit()
	}
	for _, e := range entries {
		if e.GetIndex() == uint64(len(y.terms))+1 {
			y.terms = append(y.terms, e.GetTerm())
		}
	}
}

// completeInstall updates the record if the server has finished installing a checkpoint from
// another replica. checkpointOnDisk is the index of the server's current checkpoint. The function
// does nothing until that index has reached y.installing.
func (y *synced) completeInstall(checkpointOnDisk uint64) {
	i := y.installing
	if i == 0 || checkpointOnDisk < i {
		return
	}
	y.installing, y.checkpoint = 0, max(y.checkpoint, i)
	if uint64(len(y.terms)) >= i && y.terms[i-1] == y.installingTerm {
		return
	}
	// The log lacks the checkpoint's last entry or has it with another term, so the server discards
	// the log. Cut or pad the record so that it ends with that entry.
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
	checkpointOnDisk := s.store.Last().Index
	y.completeInstall(checkpointOnDisk)
	first, _ := s.log.FirstIndex()
	if checkpointOnDisk < y.checkpoint || first > checkpointOnDisk+1 {
		k.w.fail(CheckRecovery, "%s restarted with a checkpoint at index %d and a log that begins at %d; the checkpoint must be at %d or later, and the log must follow it without a gap",
			s.name(), checkpointOnDisk, first, y.checkpoint)
	}
	for i, want := range y.terms {
		if uint64(i)+1 < first {
			continue // compacted
		}
		if got, err := s.log.Term(uint64(i) + 1); err != nil || got != want {
			if err != nil && uint64(i) < checkpointOnDisk && s.log.Damage() != "" && (s.disk.damaged() != nil || s.disk.didMisread) {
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

// joinIsAllowed is called when a server joins its Raft group, and checks that the server is not
// known to have lost data. It must not join with a wiped disk. Nor may it join after a peer has
// shown that its disk is out of date, for example because the peer remembers an acknowledgement of
// entry 90 and the server's log now ends at 70.
func (k *checker) joinIsAllowed(s *server) {
	// A wipe gives a server a new Raft id, so the server may join if the group has added that id as
	// a new member. This happens in a split, where the child's servers first join the parent as
	// Raft learners. Until the split takes effect, the child's truth is nil.
	if s.suspect == string(faultWipe) && k.truth(s.shard) != nil && !k.truth(s.shard).ref.members.Has(s.raftID()) {
		k.w.fail(CheckIdentity, "%s joined its cluster with a wiped disk", s.name())
	}
	self := s.bootstrapper.Self()
	if s.outdatedBy != 0 {
		k.w.fail(CheckIdentity, "%s joined its cluster with term %d and last index %d, but server %s remembers that it acknowledged more",
			s.name(), self.Term, self.LastIndex, s.outdatedBy)
	}
}

// setFinishDeadlines sets a deadline for every transfer that is prepared when the faults end.
func (k *checker) setFinishDeadlines() {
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
		// A leader forces a decision after a timeout that it counts in ticks of its event loop, so
		// a slow leader takes longer. The deadline does not apply then, but CheckProgress still
		// does.
		if k.w.nemesis.hadSlowLeader(k.participants(t, id)...) {
			return
		}
		if o, _ := t.state.Lookup(id); o.State == ledger.Prepared {
			k.w.fail(CheckPendingAge, "%s has been prepared at %s for %d s on healthy shards; recovery should have finished it", id, t.id, (k.w.now-since)/second)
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
