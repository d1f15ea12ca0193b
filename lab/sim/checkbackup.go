package sim

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/invariant"
)

// A backup consists of each shard's history rows up to the cut of one audit. A restore replays the
// rows, and must then end the transfers that were prepared at the cut in the same way on all
// shards. Otherwise it could keep Bob's credit of 30 and lose Alice's debit. It commits a transfer
// if the backup has the yes votes of all participants, and discards it otherwise. The restored bank
// must therefore have exactly the audit's totals.
//
// At the end of a run, this file runs the product's restore logic on the checker's copy of the
// history. It writes no backup files. See docs/internals/protocol/backups.md.

// backupsAreRight checks that the bank can be rebuilt from its history. Replaying all rows must
// reproduce the current accounts, and restoring at an audit's cut must reproduce that audit's
// totals.
func (k *checker) backupsAreRight() {
	for _, t := range k.shards {
		if t.state.Genesis() == nil {
			return // the progress check reports a shard without GENESIS
		}
		p := k.replayHistory(t, t.state.RowCount(), t.state.Table())
		if p == nil {
			return
		}
		k.sameHolds(t, p.State(), "a backup")
		k.cards.sameWallets(t, p.State(), "a backup")
		k.sameChart(t, p.State(), "a backup")
		k.refundIndexIsRight(t, p.State(), "a backup")
		if got, want := p.State().Customers(), t.state.Customers(); got != want {
			k.w.fail(CheckBackup, "%s has %d customer accounts, but replaying the history gives %d", t.id, want, got)
		}
		if got, want := currentSubtotal(p.State()).String(), currentSubtotal(t.state).String(); got != want {
			k.w.fail(CheckBackup, "%s has %s, but replaying the history gives %s", t.id, want, got)
		}
		for key := range t.ref.accounts { // order does not matter, except for which failure is reported
			for _, want := range t.state.Shares(key.account) {
				if got, _ := p.State().Share(key.account, want.Currency); got != want {
					k.w.fail(CheckBackup, "account %d of %s is %+v, but replaying the history gives %+v", key.account, t.id, want, got)
					return
				}
			}
		}
	}
	// Restore at the last audit of each version of the placement table. With Options.Cards, also
	// restore at the last four audits, because the run's final audit finds no payment in flight.
	restored := map[shard.Version]bool{}
	for i, a := range slices.Backward(k.audits) {
		recent := k.w.o.Cards && i >= len(k.audits)-4
		if !restored[a.version] || recent {
			restored[a.version] = true
			k.restoreMatchesAudit(a)
		}
	}
}

// replayHistory rebuilds a shard from the given number of history rows, as a restore does. It
// reports a violation and returns nil if a row is rejected.
func (k *checker) replayHistory(t *shardTruth, rows uint64, table shard.Map) *ledger.Replay {
	genesis := *t.state.Genesis()
	genesis.Shard, genesis.Map = t.id, table
	p := ledger.NewReplay(ledger.New(t.id), genesis)
	// Collect the rows of one operation, and add them when the next operation or the end is
	// reached.
	var op []ledger.Row
	for at, raw := uint64(0), t.state.RawRows(0, int(rows)); ; at, raw = at+1, raw[ledger.RowSize:] {
		var row ledger.Row
		if len(raw) > 0 {
			if err := row.Decode(raw[:ledger.RowSize]); err != nil {
				k.w.fail(CheckBackup, "a restore cannot decode row %d of %s: %v", at, t.id, err)
				return nil
			}
			row.Position = at
		}
		if !row.Continuation && len(op) > 0 {
			if err := p.Add(op); err != nil {
				k.w.fail(CheckBackup, "a restore cannot replay the history of %s: %v", t.id, err)
				return nil
			}
			op = op[:0]
		}
		if len(raw) == 0 {
			return p
		}
		op = append(op, row)
	}
}

// restoreMatchesAudit restores the bank at an audit's cut, and checks that it has the audit's
// totals. Like a backup, it takes the cut from the audit, because a shard forgets old cuts.
func (k *checker) restoreMatchesAudit(a *auditFact) {
	shards := k.shards[:len(a.parts)] // omit the shards that were created after the audit
	// Replay each shard up to its cut.
	replays, votes := map[shard.ID]*ledger.Replay{}, map[shard.ID][]ledger.Vote{}
	for i, t := range shards {
		if replays[t.id] = k.replayHistory(t, a.parts[i].CutRows, k.w.table.At(a.version)); replays[t.id] == nil {
			return
		}
		votes[t.id] = replays[t.id].Votes()
	}
	states := map[shard.ID]*ledger.State{}
	for _, t := range shards {
		states[t.id] = replays[t.id].State()
	}
	finalBeforeNs := finalBefore(states)
	// Decide and finish the transfers that were prepared at the cut, then compare the totals.
	endings := ledger.Endings(votes, func(s shard.ID, id ledger.TransferID) (ledger.Commit, bool) {
		o, _ := replays[s].State().Lookup(id)
		return ledger.Commit{Digest: o.Digest, Epoch: o.CommitEpoch, TimeNs: o.CertifiedNs()}, o.State == ledger.Committed
	})
	for i, t := range shards {
		for _, e := range endings[t.id] {
			if e.Commit {
				k.restoredTimeIsRight(t, e)
				invariant.Sometimes("ledger: a restore committed what was prepared at the cut")
			} else {
				invariant.Sometimes("ledger: a restore left out what was prepared at the cut")
			}
		}
		checkLoweredHolds := k.cards.watchRestore(replays[t.id], endings[t.id])
		if err := replays[t.id].End(a.number, endings[t.id]); err != nil {
			k.w.fail(CheckBackup, "a restore cannot end the prepared transfers of %s at cut %d: %v", t.id, a.number, err)
			return
		}
		checkLoweredHolds()
		if got, want := currentSubtotal(states[t.id]).String(), reportedSubtotal(&a.parts[i]).String(); got != want {
			k.w.fail(CheckBackup, "after a restore at cut %d, %s has %s, but the audit has %s", a.number, t.id, got, want)
			return
		}
	}
	k.w.count("audit", "compared with a restore", 1)
	if a.version > shard.FirstVersion {
		invariant.Sometimes("sim: restored a bank that had split")
	}
	// refBooks, which predicts the audits of past moments, assumes the run's final set of shards.
	if len(shards) == len(k.shards) {
		k.restoredPastIsRight(states, finalBeforeNs)
	}
}
