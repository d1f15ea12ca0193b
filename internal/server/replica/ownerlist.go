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

// awaitOwnerList settles the transfers that are prepared on a page of one owner's accounts, so that
// the page shows a payment that was just acknowledged. If that takes too long, or another shard is
// silent, the page shows those transfers as pending. Other queries for accounts do not wait.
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
// query is not part of an owner's list.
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
	case !strings.Contains(a.Prefix, ":"): // the prefix selects several owners
		return nil
	case a.Currency != 0 || o.ByState || o.Overdrawn: // any examined account can be on the page
		return s.ListWithPrepared(a.Prefix, a.Cursor, ledger.MaxAccountsScanned)
	}
	return s.ListWithPrepared(a.Prefix, a.Cursor, view.Lines(a.Limit))
}
