package trace

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/text/human"
)

// This file records the amounts of accounts. It only reads the ledger.

// maxAccounts is the most accounts that an event describes.
const maxAccounts = 2 * maxTransfers

// addAccounts adds the accounts of an operation that are on this shard. It reports whether the
// event had room for all of them.
func (e *Event) addAccounts(op ledger.Operation, state *ledger.State) bool {
	for _, part := range op.Parts() {
		for _, number := range part.Accounts() {
			account, found := state.Account(number)
			described := slices.ContainsFunc(e.Accounts, func(a Account) bool { return a.Number == uint64(number) })
			if !found || described || number.OfBank() {
				continue
			}
			if len(e.Accounts) == maxAccounts {
				return false
			}
			e.Accounts = append(e.Accounts, describeAccount(number, &account, state))
		}
	}
	return true
}

func describeAccount(number shard.Account, a *ledger.Account, state *ledger.State) Account {
	applied, _ := state.Applied()
	places := decimalPlaces(a.Currency, state)
	return Account{
		Number:    uint64(number),
		Cluster:   state.Shard().String(),
		Applied:   applied,
		Currency:  a.Currency.String(),
		Balance:   human.Decimal(a.Balance().String(), places),
		Reserved:  human.Decimal(a.DebitsPending.String(), places),
		PendingIn: human.Decimal(a.CreditsPending.String(), places),
		Available: human.Decimal(a.Spendable().String(), places),
	}
}

// decimalPlaces returns 0 for a currency that the shard has not recorded.
func decimalPlaces(c shard.Currency, state *ledger.State) int {
	table, _ := state.Decimals()
	for _, d := range table {
		if d.Currency == c {
			return int(d.Digits)
		}
	}
	return 0
}

// customer returns the number of a customer's account, or 0 for a company account, of which each
// shard has only a share.
func customer(a shard.Account) uint64 {
	if a.OfBank() {
		return 0
	}
	return uint64(a)
}
