package replica

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/serverapi/query"
)

// This file defines what each strong query waits for after its read index. An answer must include
// every acknowledged transfer, and such a transfer may still be prepared on this shard
// (docs/internals/protocol/reads.md). Only the first page of a statement or a report waits.

func noWait[A any](q *pendingQuery, _ A) { q.answer() }

func awaitStatement(q *pendingQuery, a query.StatementArgs) {
	if a.Cursor != "" {
		q.answer()
		return
	}
	q.afterAccounts(a.Account)
}

func awaitRefunds(q *pendingQuery, a query.ByID) {
	q.afterTransfers(q.r.state.PreparedAbout(a.ID))
}

// awaitForcedCaptures settles the prepared forced captures of a payer's holds. A forced capture
// reserves nothing in its hold while it is prepared. Without this wait, the answer would show no
// trace of a capture that was already acknowledged.
func awaitForcedCaptures(q *pendingQuery, a query.HoldsArgs) {
	payer := a.Account
	if h, ok := q.r.state.Hold(a.ID); ok {
		payer = h.Payer
	}
	var captures []ledger.TransferID
	for id, link := range q.r.state.PreparedLinks(payer) {
		if a.ID.IsZero() || link.Hold == a.ID {
			captures = append(captures, id)
		}
	}
	if len(captures) == 0 {
		q.answer()
		return
	}
	q.afterTransfers(captures)
}

func awaitTotals(q *pendingQuery, _ query.TotalsArgs) {
	q.r.settleAll(q.call, q.answer, func() {
		q.unsettled = true
		q.answer()
	})
}

func awaitTime(q *pendingQuery, a query.AtTime) {
	if a.AtNs == 0 {
		q.answer()
		return
	}
	q.afterFinal(a.AtNs)
}

func awaitDated(q *pendingQuery, a query.DatedArgs) { awaitTime(q, query.AtTime{AtNs: a.AtNs}) }

func awaitPastAccounts(q *pendingQuery, a query.PastAccountsArgs) {
	if a.Cursor != "" {
		q.answer()
		return
	}
	q.afterFinal(a.AtNs, a.Accounts...)
}

func awaitPeriod(q *pendingQuery, a query.PeriodArgs) {
	if a.Cursor != "" {
		q.answer()
		return
	}
	q.afterFinal(a.Period.LastNs(), a.Account)
}

// afterFinal answers once a time is final (see booktime.go). If it does not become final soon, the
// answer is provisional, and the transfers prepared on the accounts are settled as for any strong
// read.
func (q *pendingQuery) afterFinal(atNs int64, accounts ...shard.Account) {
	q.r.whenFinal(q.call, atNs, func() {
		if q.r.state.Final(atNs) || len(accounts) == 0 {
			q.answer()
			return
		}
		q.afterAccounts(accounts...)
	})
}

// afterAccounts answers once the transfers prepared on the given accounts are settled (settle.go).
func (q *pendingQuery) afterAccounts(accounts ...shard.Account) {
	q.r.settlePrepared(q.call, accounts, func(*txn.Settlement) { q.answer() })
}

// afterTransfers answers once the given prepared transfers are settled.
func (q *pendingQuery) afterTransfers(prepared []ledger.TransferID) {
	if q.r.canSettle(q.call) {
		q.r.settleForRead(q.call, prepared, func(*txn.Settlement) { q.answer() })
	}
}
