package ledger

import (
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/invariant"
)

// applyFinish gives a prepared transfer its outcome, or writes a tombstone if an abort arrives
// before this shard has voted. The leader has verified the facts' certificates. Whether the facts
// suffice is checked here, against the stored transfer.
func (s *State) applyFinish(f *Finish) Result {
	if s.genesis == nil || f.ID.IsZero() {
		return Result{Code: ResultNoEffect}
	}
	if at := s.prepared.at(f.ID); at != 0 {
		return s.finishPrepared(at, f)
	}
	if row, ok := s.known(f.ID); ok {
		return s.answerRow(row, s.matches(row, &f.Digest))
	}
	if f.Commit {
		invariant.Sometimes("ledger: finish(commit) of an unknown transfer")
		return Result{Code: ResultUnknownHere}
	}
	// This shard has not voted, so an abort is always safe. It still requires an ABORTED fact.
	aborted := slices.ContainsFunc(f.Facts, func(x ShardFact) bool { return x.Fact == FactAborted && !s.outdated(&x) })
	if !aborted {
		return Result{Code: ResultNoEffect}
	}
	s.noteFacts(f.Facts)
	invariant.Sometimes("ledger: tombstone by finish(abort)")
	return s.tombstone(f.ID, f.Digest, f.Reason)
}

func (s *State) finishPrepared(at ref, f *Finish) Result {
	if s.prepared.nodes[at].digest != f.Digest {
		return s.answerRow(nil, false)
	}
	return s.finishVote(at, -1, f, &decision{})
}

// decision caches what the facts of a FINISH decided for one operation. The result also holds for
// the next operation if that has the same peer and vote epoch, which saves routing it.
type decision struct {
	peer shard.ID
	// own is this shard's vote epoch, and epoch is the resulting commit epoch.
	own, epoch    uint32
	othersNs      int64 // JoinTimes of the times in the facts
	ok            bool
	textElsewhere bool // FinishVotes.TextElsewhere of the current run
}

func (d *decision) appliesTo(peer shard.ID, own uint32) bool {
	return peer != 0 && d.peer == peer && d.own == own
}

// peerOf returns the only other participant of a prepared operation, or 0 if that is not known. It
// is not known if any shard has split since the vote, because the participants may have changed.
func (s *State) peerOf(n *node) shard.ID {
	if eras := s.placement.eras; n.position < eras[len(eras)-1].first {
		return 0
	}
	return n.peer
}

// Concluded is the outcome of a transfer that was prepared.
type Concluded struct {
	ID     TransferID
	State  TransferState
	Reason Reason
}

// Finished returns the prepared transfers that the last applied entry finished, and those that it
// could not finish because its facts were insufficient.
func (s *State) Finished() (done []Concluded, insufficient []TransferID) {
	return s.finished, s.insufficient
}

// finishVote gives a prepared transfer its outcome, if the facts suffice. vote is as in
// preparedSet.remove. last is what f decided for the previous transfer, or zero; finishVote updates
// it for this transfer.
func (s *State) finishVote(at ref, vote int, f *Finish, last *decision) Result {
	n, v := &s.prepared.nodes[at], s.preparedAt(at, vote)
	if peer := s.peerOf(n); !last.appliesTo(peer, n.epoch) {
		route, unroutable := s.Route(v.op)
		invariant.Check(unroutable == ReasonNone, "the participants of a prepared transfer are known")
		last.peer, last.own = peer, n.epoch
		if last.epoch, last.ok = s.factsSuffice(f, route.Shards(), n.epoch); last.ok {
			s.noteFacts(f.Facts)
			last.othersNs = s.certifiedByOthers(f.Facts, &route)
		}
	}
	epoch := last.epoch
	if !last.ok {
		invariant.Sometimes("ledger: finish with insufficient facts")
		s.insufficient = append(s.insufficient, n.record.ID())
		return Result{Code: ResultNoEffect, State: Prepared, Epoch: n.epoch}
	}
	if f.Commit && epoch > s.audit.epoch {
		// Another shard has disclosed a vote that it cast after its cut for this audit, so the
		// audit is void. This shard still makes the cut, to keep the invariant that every row
		// before a cut has an epoch below the cut's number.
		invariant.Sometimes("ledger: a FINISH advanced the audit epoch")
		s.makeCut(epoch, StageVoid)
	}
	if !f.Commit {
		return s.conclude(&v, Aborted, f.Reason, epoch)
	}
	v.commitNs = JoinTimes(n.certifiedNs(), last.othersNs)
	v.textElsewhere = last.textElsewhere
	result := s.conclude(&v, Committed, ReasonNone, epoch)
	s.endIfEmptied(v.postings)
	s.lowerLinkedHold(v.op)
	return result
}

// factsSuffice reports whether the facts justify the outcome that f asks for. For a commit it also
// returns the commit epoch, which is the highest vote epoch. Facts of shards that are not
// participants are ignored, because a bystander's tombstone must not undo a vote.
func (s *State) factsSuffice(f *Finish, participants []shard.ID, ownEpoch uint32) (epoch uint32, ok bool) {
	epoch = ownEpoch
	var memory [MaxShards]bool
	voted := memory[:len(participants)]
	committed, aborted := false, false
	for k := range f.Facts {
		fact := &f.Facts[k]
		if s.outdated(fact) {
			invariant.Sometimes("ledger: ignored a fact that was certified in an earlier term")
			continue
		}
		i, found := slices.BinarySearch(participants, fact.Shard)
		if !found {
			invariant.Sometimes("ledger: ignored a bystander's fact")
			continue
		}
		switch fact.Fact {
		case FactYes:
			voted[i] = true
			epoch = max(epoch, fact.Epoch)
		case FactCommitted:
			voted[i], committed = true, true
			epoch = max(epoch, fact.Epoch)
		case FactAborted:
			aborted = true
		}
	}
	if !f.Commit {
		return ownEpoch, aborted
	}
	if i, found := slices.BinarySearch(participants, s.shard); found {
		voted[i] = true // being prepared is this shard's own YES
	}
	return epoch, committed || !slices.Contains(voted, false)
}

// applyPoison writes a tombstone for one content of an unused id, so that this shard can never vote
// yes on it. For a known id, it returns the recorded state or a conflict.
func (s *State) applyPoison(p *Poison) Result {
	if s.genesis == nil || p.ID.IsZero() {
		return Result{Code: ResultNoEffect}
	}
	if row, ok := s.known(p.ID); ok {
		return s.answerRow(row, s.matches(row, &p.Digest))
	}
	return s.tombstone(p.ID, p.Digest, p.Reason)
}

// applyCancel is like applyPoison, but for any content of the id. For a known id, it returns the
// recorded state.
func (s *State) applyCancel(id TransferID, reason Reason) Result {
	if s.genesis == nil || id.IsZero() {
		return Result{Code: ResultNoEffect}
	}
	if row, ok := s.known(id); ok {
		return s.answerRow(row, true)
	}
	row := s.newRow(RowTombstone, Aborted, s.audit.epoch)
	row.Reason, row.Wildcard = reason, true
	s.write(row, Operation{Transfer{ID: id}.Record()}, nil)
	return row.result()
}

func (s *State) tombstone(id TransferID, digest Digest, reason Reason) Result {
	row := s.newRow(RowTombstone, Aborted, s.audit.epoch)
	row.Reason, row.Digest = reason, digest
	s.write(row, Operation{Transfer{ID: id}.Record()}, nil)
	return row.result()
}
