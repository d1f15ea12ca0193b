package legacy

import (
	"math/bits"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

const (
	// currency is the currency of every record in 0.1.
	currency shard.Currency = 1
	// equityBase plus a shard's number is the account that paid its opening balances.
	equityBase shard.Account = 1 << 63
)

// apply applies a log entry as 0.1 did.
func (s *state) apply(index, term uint64, timeNs int64, items []item) error {
	s.index, s.term, s.item, s.timeNs = index, term, 0, max(s.timeNs, timeNs)
	for i := range items {
		it := &items[i]
		if it.kind != ledger.CmdFinishVotes {
			if err := s.applyItem(it); err != nil {
				return err
			}
			s.item++
			continue
		}
		for n := range uint64(it.number) {
			if vote := s.voteAt[it.first+n]; vote != nil {
				if err := s.finish(vote, it); err != nil {
					return err
				}
			}
			s.item++
		}
	}
	return nil
}

func (s *state) applyItem(it *item) error {
	if it.kind == ledger.CmdGenesis {
		return s.applyGenesis(it.genesis)
	}
	if s.genesis == nil {
		return nil
	}
	id := it.record.ID()
	fresh := !id.IsZero() && !s.known[id]
	tombstone := ledger.Row{
		Kind: ledger.RowTombstone, State: ledger.Aborted, Reason: it.reason, Epoch: s.epoch, Record: it.record, Digest: it.digest,
	}
	first := s.shard == s.genesis.accounts.First()
	switch vote := s.prepared[id]; {
	case (it.kind == ledger.CmdTransfer || it.kind == ledger.CmdPrepare) && fresh:
		return s.submit(it)
	case it.kind == ledger.CmdFinish && vote != nil && vote.Digest == it.digest:
		return s.finish(vote, it)
	case it.kind == ledger.CmdFinish && fresh && !it.commit && slices.ContainsFunc(it.facts, isAborted),
		it.kind == ledger.CmdPoison && fresh:
		return s.write(tombstone)
	case it.kind == ledger.CmdCancel && fresh:
		tombstone.Reason, tombstone.Wildcard = ledger.ReasonCancelled, true
		return s.write(tombstone)
	case it.kind == ledger.CmdAllocate && first:
		s.allocated = max(s.allocated, s.epoch) + 1
	case it.kind == ledger.CmdBarrier && (!first || it.number <= s.allocated):
		s.epoch = max(s.epoch, it.number)
	}
	return nil // duplicates and the ends of audits write no row
}

func isAborted(f ledger.ShardFact) bool { return f.Fact == ledger.FactAborted }

func (s *state) applyGenesis(g *genesis) error {
	if !s.create(g) {
		return nil
	}
	hi, lo := bits.Mul64(s.own.Len(), g.openingBalance)
	t := ledger.Transfer{Debit: equityBase + shard.Account(s.shard), Amount: ledger.Amount{Lo: lo, Hi: hi}, Currency: currency}
	return s.write(ledger.Row{Kind: ledger.RowGenesis, State: ledger.Committed, Record: t.Record()})
}

// wellFormed reports whether a record could have any effect.
func wellFormed(r *ledger.Record) bool {
	t := ledger.TransferOf(r)
	return r[62] == 0 && r[63] == 0 && // flags
		!t.Amount.IsZero() && t.Amount.Cmp(ledger.MaxAmount) <= 0 && t.Currency == currency &&
		t.Debit < equityBase && t.Credit < equityBase && t.Debit != t.Credit
}

// submit posts a transfer within the shard, or votes on one between shards. Its id is new.
func (s *state) submit(it *item) error {
	t := ledger.TransferOf(&it.record)
	payer, payee := s.account(t.Debit), s.account(t.Credit)
	_, payerExists := s.genesis.accounts.Shard(t.Debit)
	_, payeeExists := s.genesis.accounts.Shard(t.Credit)
	row := ledger.Row{Kind: ledger.RowIntra, State: ledger.Committed, Epoch: s.epoch, Record: it.record}
	misrouted := payerExists && payer == nil || payeeExists && payee == nil
	if it.kind == ledger.CmdPrepare {
		row.Kind, row.State, row.Digest = ledger.RowPrepare, ledger.Prepared, it.digest
		misrouted = (payer == nil) == (payee == nil)
	}
	switch {
	case !wellFormed(&it.record) || misrouted:
		return nil
	case !payerExists:
		row.Reason, row.Account = ledger.ReasonNoAccount, t.Debit
	case !payeeExists:
		row.Reason, row.Account = ledger.ReasonNoAccount, t.Credit
	case payer != nil && t.Amount.Cmp(payer.spendable) > 0:
		if payer.prepared > 0 && !it.settled {
			return nil // deferred: the leader proposed it again after the prepared transfers had finished
		}
		row.Reason, row.Account, row.Available = ledger.ReasonInsufficientFunds, t.Debit, payer.spendable
	case payee != nil && !payee.hasRoom(t.Amount):
		row.Reason, row.Account = ledger.ReasonOverflow, t.Credit
	}
	if row.Reason != ledger.ReasonNone {
		row.State = ledger.Aborted
	}
	return s.write(row)
}

// finish commits or aborts a prepared transfer, if the item's facts are sufficient.
func (s *state) finish(vote *ledger.Row, it *item) error {
	other, _ := s.genesis.accounts.Shard(vote.Record.Debit())
	if other == s.shard {
		other, _ = s.genesis.accounts.Shard(vote.Record.Credit())
	}
	epoch, committed, aborted := vote.Epoch, false, false
	for _, f := range it.facts {
		switch {
		case f.Shard != s.shard && f.Shard != other: // only participants count
		case f.Fact == ledger.FactYes || f.Fact == ledger.FactCommitted:
			epoch = max(epoch, f.Epoch)
			committed = committed || f.Shard == other || f.Fact == ledger.FactCommitted
		case isAborted(f):
			aborted = true
		}
	}
	row := ledger.Row{Record: vote.Record, Digest: vote.Digest, Prev: vote.Position + 1}
	switch {
	case it.commit && committed:
		row.Kind, row.State, row.Epoch = ledger.RowCommit, ledger.Committed, epoch
		s.epoch = max(s.epoch, epoch)
	case !it.commit && aborted:
		row.Kind, row.State, row.Epoch, row.Reason = ledger.RowAbort, ledger.Aborted, vote.Epoch, it.reason
	default:
		return nil
	}
	return s.write(row)
}
