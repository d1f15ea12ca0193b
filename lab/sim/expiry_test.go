package sim

import (
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// A hold of 60 expires while all servers are paused or down. A payment of the wallet's full 100,
// sent just before they return, must commit: the expired hold must not block it.
func TestScenarioHoldExpiresDuringAStall(t *testing.T) {
	const stallUs = 5 * second
	for name, stall := range map[string]func(*steadyBank){
		"pause": func(b *steadyBank) { b.nemesis.pauseBank(stallUs) },
		"restart": func(b *steadyBank) {
			for _, s := range b.servers {
				b.kill(s)
				b.after(stallUs, func() { b.heal(s) })
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := newSteadyBank(t, millisecond)
			wallet := b.openWallet(100)
			payment := ledger.Transfer{Debit: wallet.Number, Credit: shard.World, Currency: wallet.Currency, Amount: ledger.Units(100)}
			hold := payment
			hold.Kind = ledger.KindHold
			hold.Amount = ledger.Units(60)
			hold.UserData = uint64(b.wallUs()/second + 3) // the expiry in Unix seconds
			b.mustCommit(hold)
			stall(b)
			b.runFor(stallUs - 100*millisecond)
			b.mustCommit(payment)
			b.finish()
		})
	}
}

// openWallet opens an account that can spend its credit line.
func (b *steadyBank) openWallet(creditLine uint64) ledger.Named {
	c := b.clients[0]
	o := ledger.Opening{Name: "eva:wallet", Currency: clerkCurrencies[0], CreditLine: ledger.Units(creditLine)}
	b.load.change(c, c.home(shard.InSeries(shard.SeriesOf(shard.OwnerOf(o.Name)), 1)), o.Change())
	b.runUntil("the wallet", func() bool { return len(b.load.clerks.accounts) > 0 })
	return b.load.clerks.accounts[0]
}

// mustCommit submits a single-shard operation under a new id, and fails the test unless it commits.
func (b *steadyBank) mustCommit(x ledger.Transfer) {
	b.t.Helper()
	x.ID = b.load.newID()
	b.load.submit(b.clients[0], b.load.content(x.Record()))
	home := b.check.truth(b.home(x.Debit)).ref
	b.runUntil("the outcome", func() bool { return home.ids[x.ID] != nil })
	if o := home.ids[x.ID]; o.state != ledger.Committed {
		b.t.Fatalf("%s is %s (%s), want it committed", operationText(o.op), o.state, o.reason)
	}
	b.runFor(10 * millisecond)
}
