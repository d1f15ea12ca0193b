package search

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/server/view"
	"raftbank/internal/support/mix"
)

// A declined hold or transfer is indexed on the shard that refused it. Only that shard is sure to
// have its records: the other participants may have a tombstone, or may never have been asked.

// isDecline reports whether the first row of an operation records that this shard refused a hold or
// a transfer. Captures and refunds count as transfers.
func isDecline(kind ledger.RowKind, state ledger.TransferState, op ledger.Operation) bool {
	return state == ledger.Aborted && (kind == ledger.RowIntra || kind == ledger.RowPrepare) && !op.AdjustsHold()
}

// declineTerm returns the term of a payer's declined holds, or of its declined transfers. With the
// account 0, it is the term of all payers' declines. An account's own term would not do: a search
// for its few declines would have to step through all of its payments.
func declineTerm(payer shard.Account, hold bool) term {
	list := declinedTransferList
	if hold {
		list = declinedHoldList
	}
	if payer == 0 {
		return newTerm(list, 0)
	}
	hash := mix.Fold(uint64(payer)^mix.K3, uint64(list)^mix.K4)
	return newTerm(payerLists+listID(hash>>16%payerListCount), uint16(hash))
}

// postDecline adds the postings of the current operation, which was declined.
func (x *indexer) postDecline(s *segment, row uint64) {
	hold := x.op.PlacesHold()
	s.queue(declineTerm(0, hold), row)
	x.parties = appendPayers(x.parties[:0], x.op)
	for _, payer := range x.parties {
		s.queue(declineTerm(payer, hold), row)
		s.queue(accountTerm(payer), row) // for searches by owner
	}
	x.postWords(s, row)
}

// appendPayers appends the accounts that would have paid more than they received. A shop that
// would have paid a fee out of its customer's payment is therefore not a payer.
func appendPayers(payers []shard.Account, op ledger.Operation) []shard.Account {
	parts := op.Eventual().Parts()
	for i := range parts {
		payer := parts[i].Debit()
		if !slices.Contains(payers, payer) && paysNet(parts, payer, parts[i].Currency()) {
			payers = append(payers, payer)
		}
	}
	return payers
}

func paysNet(parts ledger.Operation, a shard.Account, currency shard.Currency) bool {
	var paid, received ledger.Amount
	for i := range parts {
		switch p := &parts[i]; {
		case p.Currency() != currency:
		case p.Debit() == a:
			paid = paid.WideAdd(p.Amount())
		case p.Credit() == a:
			received = received.WideAdd(p.Amount())
		}
	}
	return paid.Cmp(received) > 0
}

// matchDecline reports whether this shard lists a decline, and whether one of its payers passes all
// filters on accounts. It completes the match.
func (m *matcher) matchDecline(a *ledger.Archive, found *view.Match) bool {
	q, position := m.query, found.Row.Position
	selected := func(payer shard.Account) bool {
		return (q.Series == 0 || m.owns(payer)) && (q.Account == 0 || q.Account == uint64(payer))
	}
	if (q.Series != 0 || q.Account != 0) && !slices.ContainsFunc(appendPayers(nil, found.Operation), selected) {
		return false
	}
	lister, before := listerOf(a, position, found.Operation)
	if lister != a.Shard() {
		return false
	}
	found.Before = before
	for _, r := range a.Rows(position, len(found.Operation.WithoutText())) {
		if r.Account != 0 { // only the rows that name the account have it
			found.Cause = r.Account
			found.Available = r.Available
			break
		}
	}
	return true
}

// listerOf returns the shard that lists the refusal at a row, which a parent and its child both have
// after a split. It is the shard that now has the first side that the row's writer had. before has
// the shards of the earlier sides, as in serverapi.Refusal.
func listerOf(a *ledger.Archive, position uint64, op ledger.Operation) (lister shard.ID, before []shard.ID) {
	writer := a.ShardAt(position)
	then, _ := a.RouteAt(position, op)
	now, _ := a.Route(op)
	for part := range op.Parts() {
		for _, debit := range [2]bool{true, false} {
			home := now.Side(part, debit)
			if then.Side(part, debit) == writer {
				return home, before
			}
			if home != 0 && !slices.Contains(before, home) {
				before = append(before, home)
			}
		}
	}
	return writer, nil // no shard has any of its accounts
}
