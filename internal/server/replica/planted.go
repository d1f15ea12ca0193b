package replica

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/planted"
)

// What planted bugs do (package planted). In a normal build these functions do nothing, or return what the rule says.

// plantedLost is the status for what was appended by a leader that is none any more.
func plantedLost() wire.Status {
	if planted.On(planted.LostAsRefused) {
		return wire.StatusNotLeader
	}
	return wire.StatusLost
}

// plantedOpen reports whether what is known of an id does not keep a copy out, as the ledger has it.
func plantedOpen(o *ledger.Outcome) bool {
	return planted.On(planted.PostedTwice) && o.State == ledger.Committed || !o.HasRecord && (planted.On(planted.WildcardMissed) && o.Wildcard || planted.On(planted.TombstoneDropped) && !o.Wildcard)
}

// plantedSwapped turns the waiters of a command's items round.
func plantedSwapped(ws []waiter) []waiter {
	if !planted.On(planted.AnswersSwapped) {
		return ws
	}
	var out []waiter
	for _, w := range ws {
		for i := range int(w.count) {
			out = append(out, w.at(i))
		}
	}
	slices.Reverse(out)
	return out
}

// plantedTwice doubles the transfers of the last entry that a restarted replica replays, under ids of their own.
func (r *Replica) plantedTwice(index uint64, e *ledger.Entry) {
	if !planted.On(planted.AppliedTwice) || index != r.Group.ReplaysTo() {
		return
	}
	for i := range e.Commands {
		c := &e.Commands[i]
		if c.Kind != ledger.CmdTransfer && c.Kind != ledger.CmdPrepare {
			continue
		}
		c.Digests = append(slices.Clone(c.Digests), c.Digests...)
		for _, r := range slices.Clone(c.Records) {
			r[15] ^= 0x80
			c.Records = append(c.Records, r)
		}
	}
}

// plantedSettled is for which account what was pending counts as settled, of records that nobody has deferred.
func plantedSettled(records []ledger.Record) shard.Account {
	if planted.On(planted.PrecheckOnly) {
		return records[0].Debit()
	}
	return 0
}

// plantedShort reports whether a transfer lacks funds here and now, with others prepared on the account.
func (r *Replica) plantedShort(op ledger.Operation) bool {
	payer := op[0].Debit()
	funds := r.state.FundsFor(op, payer)
	_, ok := r.state.Account(payer)
	return ok && funds.Short() && len(r.state.PreparedOn(payer)) > 0
}

// plantedCredits drops those of the ids whose debit is on the account.
func (r *Replica) plantedCredits(ids []ledger.TransferID, a shard.Account) []ledger.TransferID {
	if !planted.On(planted.RefusalOfDebit) {
		return ids
	}
	return slices.DeleteFunc(ids, func(id ledger.TransferID) bool {
		o, _ := r.state.Lookup(id)
		return o.Record.Debit() == a
	})
}

// plantedRefusal refuses a deferred transfer after one deferral, or unless something is prepared on its account that was not at the
// deferral.
func (r *Replica) plantedRefusal(d *deferral, s *txn.Settlement) bool {
	return planted.On(planted.DeferredOnce) ||
		planted.On(planted.DeferredForNew) && !slices.ContainsFunc(r.state.PreparedOn(d.account), func(id ledger.TransferID) bool {
			return !slices.Contains(s.Transfers, id)
		})
}

// plantedLeak reports whether a reply leaves though the shard withholds.
func (r *Replica) plantedLeak(c call, m *wire.Reply) bool {
	return planted.On(planted.AuditNotHeld) ||
		planted.On(planted.AuditReadsNotHeld) && len(m.Balances) > 0 ||
		planted.On(planted.AuditInquiriesNotHeld) && c.server != 0 ||
		planted.On(planted.AuditFollowerLeaks) && r.lead.part == nil
}

// plantedPatience lets a follower give up withholding.
func (r *Replica) plantedPatience() {
	if planted.On(planted.AuditFollowerPatience) && r.lead.part == nil && r.Group.Now()%auditPatienceTicks == 0 {
		r.release()
	}
}

// plantedTaken votes before the vote is in the log, or defers a transfer before it is. It returns true if the transfer is done with.
func (r *Replica) plantedTaken(op ledger.Operation, digest *ledger.Digest, w waiter) bool {
	if planted.On(planted.VoteBeforeApply) && digest != nil {
		r.answerTransfer(op, digest, &ledger.Result{Code: ledger.ResultState, State: ledger.Prepared}, w)
	}
	if planted.On(planted.PrecheckOnly) && r.plantedShort(op) {
		r.deferItem(op, digest, op[0].Debit(), w)
		return true
	}
	return false
}
