package replica

import (
	"strings"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi/query"
)

// ownerListTicks is the longest wait of a list of one owner's accounts.
const ownerListTicks = 10

func awaitAccounts(q *pendingQuery, a query.AccountsArgs) {
	if isPlainList(a) {
		awaitFirstPage(q, a.AccountList)
		return
	}
	awaitOwnerList(q, a)
}

func awaitAccountSearch(q *pendingQuery, a query.AccountSearchArgs) { awaitFirstPage(q, a.AccountList) }

func awaitRanking(q *pendingQuery, a query.RankingArgs) { awaitFirstPage(q, a.AccountList) }

// isPlainList reports whether a query lists the accounts of several owners. A lookup asks for no
// metadata.
func isPlainList(a query.AccountsArgs) bool {
	return a.Options.Metadata && len(a.Names)+len(a.Accounts) == 0 && !strings.Contains(a.Prefix, ":")
}

// awaitFirstPage settles all prepared transfers before the first page of a list. All of its pages
// then show the payments that were acknowledged before it began, so the later ones need not wait.
// Transfers that cannot be settled are shown as pending.
func awaitFirstPage(q *pendingQuery, list query.AccountList) {
	if list.Cursor != "" {
		q.answer()
		return
	}
	q.r.settleAll(q.call, q.answer, q.answer)
}

// awaitOwnerList settles the transfers that are prepared on a page of one owner's accounts, so that
// the page shows a payment that was just acknowledged. If that takes too long, or another shard is
// silent, the page shows those transfers as pending. Lookups of accounts do not wait.
func awaitOwnerList(q *pendingQuery, a query.AccountsArgs) {
	r := q.r
	if r.state.PreparedCount() == 0 || r.settling.transfers[settleRead] >= maxSettles {
		q.answer()
		return
	}
	prepared := r.preparedOn(awaitedAccounts(r.state, a))
	if len(prepared) == 0 {
		q.answer()
		return
	}
	r.settle(prepared, &settleWait{
		kind:         settleRead,
		call:         q.call,
		timeoutTicks: ownerListTicks - (giveUpEveryTicks - 1), // expireWaits can notice it that late
		done:         func(*txn.Settlement) { q.answer() },
		giveUp:       func(shard.ID) { q.answer() },
	})
}

// awaitedAccounts returns the accounts whose prepared transfers a query waits for, or none if the
// query is a lookup. It must not be a plain list.
//
// A client lists an owner with a query for the prefix "owner:", and if necessary one for the name
// that is the owner alone. Both ask for metadata, which a lookup of names never does.
func awaitedAccounts(s *ledger.State, a query.AccountsArgs) []shard.Account {
	o := a.Options
	switch {
	case !o.Metadata || len(a.Accounts) > 0 || len(a.Names) > 1:
		return nil
	case len(a.Names) == 1:
		if n, ok := s.Find(a.Names[0]); ok {
			return []shard.Account{n.Number}
		}
		return nil
	case a.Currency != 0 || o.ByState || o.Overdrawn: // any examined account can be on the page
		return s.ListWithPrepared(a.Prefix, a.Cursor, ledger.MaxAccountsScanned)
	}
	return s.ListWithPrepared(a.Prefix, a.Cursor, view.Lines(a.Limit))
}
