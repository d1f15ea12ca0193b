package sim

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// A freeze forbids an account's debits, its credits, or both. It is not enough to compare freezes
// and caps with a transfer's net effect on the account. If Alice pays 30 to a frozen wallet, which
// pays 30 to Bob in the same transfer, the net effect is 0 although money has passed through. The
// ledger therefore also examines the individual parts (docs/internals/protocol/controls.md).
//
// With Options.Cards, customers try to get around freezes and caps with such parts that cancel out.

// evade tries one such payment on a wallet that is frozen or has a cap.
func (n *cardNetwork) evade() {
	wallets := n.clerks.accounts
	for _, i := range n.rng.Perm(len(wallets)) {
		_, a := n.model(wallets[i])
		sibling, ok := n.sibling(wallets[i])
		switch {
		case a.state != ledger.AccountClosed && a.state != ledger.AccountOpen:
			n.passThrough(wallets[i])
			return
		case a.limit.Set && ok:
			n.refundHalfOfRoundTrip(wallets[i], sibling)
			return
		}
	}
}

// sibling returns another account of a wallet's owner in the same currency.
func (n *cardNetwork) sibling(wallet ledger.Named) (shard.Account, bool) {
	for _, other := range n.clerks.accounts {
		sameOwner := shard.OwnerOf(other.Name) == shard.OwnerOf(wallet.Name)
		if sameOwner && other.Number != wallet.Number && other.Currency == wallet.Currency {
			return other.Number, true
		}
	}
	return 0, false
}

// passThrough tries to move money through a frozen wallet. In one transfer, the wallet receives an
// amount and pays the same amount to a customer or a company account.
func (n *cardNetwork) passThrough(wallet ledger.Named) {
	in := n.credit(wallet)
	if sibling, ok := n.sibling(wallet); ok && n.rng.chance(0.5) {
		in.Debit = sibling
	}
	out := in
	out.Debit = wallet.Number
	home, _ := n.model(wallet)
	company := shard.World + shard.Account(n.rng.IntN(home.bankAccounts()))
	out.Credit = pick(n.rng, []shard.Account{shard.Fees, company, n.payment(wallet).Credit})
	n.deliver(n.request(ledger.Link(in.Record(), out.Record())))
}

// refundHalfOfRoundTrip tries to exceed a wallet's cap. It pays from the wallet to its sibling and
// back in one transfer, and then refunds only the first part.
func (n *cardNetwork) refundHalfOfRoundTrip(wallet ledger.Named, sibling shard.Account) {
	out := ledger.Transfer{ID: n.newID(), Debit: wallet.Number, Credit: sibling, Currency: wallet.Currency, Amount: n.amount(60)}
	back := out
	back.Debit, back.Credit = out.Credit, out.Debit
	circle := ledger.Link(out.Record(), back.Record())
	refund, _ := ledger.NewRefund(n.newID(), circle, []ledger.Amount{out.Amount})
	n.deliver(n.request(circle))
	n.whenDecided(n.content(circle...), func(c *clientProc) { n.submitRefund(c, n.content(refund...)) })
}
