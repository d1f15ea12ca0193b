package sim

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// A card purchase consists of several messages, which map to the ledger as follows
// (docs/internals/protocol/holds.md):
//
//	authorization  places a hold on the cardholder's account, the wallet
//	adjustment     increases or decreases the hold
//	clearing       a forced payment that names the hold by its id, and lowers it
//	reversal       cancels or releases the hold
//
// A forced operation skips the checks of funds, freezes and caps. With partial approval (UpTo), a
// request to hold 80 in a wallet that has 50 holds 50.
//
// Real networks delay, repeat and reorder these messages, so a clearing can arrive twice, before
// its authorization, or after the hold has expired. It must still be booked exactly once. With
// Options.Cards, this file produces such traffic. The checks are in checkcards.go.

// cardNetwork sends the messages of card purchases to the clients. Each message is one request
// under one id. The wallets are the accounts of the clerks' workload (clerks.go), so the messages
// interleave with the clerks' own captures, releases, refunds and changes.
type cardNetwork struct {
	*workload
	rng   random
	share float64 // fraction of the clients' operations
}

// cardMessage makes a client process one copy of a message.
type cardMessage func(*clientProc)

func newCardNetwork(l *workload) *cardNetwork {
	rng := newRandom(l.w.o.Seed, "cards")
	return &cardNetwork{workload: l, rng: rng, share: pick(rng, []float64{0.2, 0.3, 0.5})}
}

// act may begin a purchase or another operation on a wallet, and reports whether it did.
func (n *cardNetwork) act() bool {
	wallets := n.clerks.accounts
	if !n.w.o.Cards || !n.rng.chance(n.share) {
		return false
	}
	if len(wallets) < 3 || n.rng.chance(0.02) {
		n.openWallets()
		return true
	}
	wallet := pick(n.rng, wallets)
	if n.rng.chance(n.w.plan.hot) {
		wallet = pick(n.rng, wallets[:2])
	}
	if _, a := n.model(wallet); a.available().Sign() <= 0 && n.rng.chance(0.7) {
		n.payOff(wallet, -a.available().Int64())
	}
	if n.rng.chance(0.2) {
		n.evade()
	}
	switch draw := n.rng.IntN(100); {
	case draw < 40:
		n.purchase(wallet)
	case draw < 48:
		n.topUp(wallet)
	case draw < 80:
		n.abandonPayment(wallet)
	case draw < 84:
		n.forcePost(wallet)
	default:
		n.administer(wallet)
	}
	return true
}

// deliver hands one to three copies of each message to random clients. The messages are sent in
// order, but each copy is delayed by up to ten times the gap between them, so they may be
// reordered.
func (n *cardNetwork) deliver(messages ...cardMessage) {
	gapUs := pick(n.rng, []int64{2, 50, 300}) * millisecond
	delayUs := pick(n.rng, []int64{1, 3, 10}) * gapUs
	for i, message := range messages {
		for range pick(n.rng, []int{1, 1, 2, 3}) {
			n.w.after(int64(i)*gapUs+n.rng.between(0, delayUs), func() { n.arrive(message) })
		}
	}
}

// arrive hands one copy of a message to a random client. The copy is lost if that client is down or
// the safety phase has ended.
func (n *cardNetwork) arrive(message cardMessage) {
	if c := pick(n.rng, n.w.clients); c.up && !n.w.faultsStopped {
		message(c)
	}
}

// request returns the message that submits an operation.
func (n *cardNetwork) request(op ledger.Operation) cardMessage {
	return func(c *clientProc) { n.submit(c, n.content(op...)) }
}

// precedesItsLevel reports whether an operation needs ledger.LevelCorrections or higher, and one of
// its shards is below the level that it needs. Package client would not send it, but a faulty
// client may.
func (k *checker) precedesItsLevel(c *content) bool {
	lacks := func(id shard.ID) bool { return k.truth(id).ref.level < c.op.Level() }
	return c.op.Level() >= ledger.LevelCorrections && slices.ContainsFunc(c.participants, lacks)
}

func (n *cardNetwork) amount(most int64) ledger.Amount {
	return ledger.Units(uint64(n.rng.between(1, most)))
}

// payment draws a payment from a wallet to another customer, or to a company account.
func (n *cardNetwork) payment(wallet ledger.Named) ledger.Transfer {
	t := ledger.Transfer{ID: n.newID(), Debit: wallet.Number, Credit: shard.World, Currency: wallet.Currency, Amount: n.amount(25)}
	for range 3 {
		if other := pick(n.rng, n.clerks.accounts); other.Currency == wallet.Currency && other.Number != wallet.Number {
			t.Credit = other.Number
		}
	}
	return t
}

// credit draws a payment to a wallet.
func (n *cardNetwork) credit(wallet ledger.Named) ledger.Transfer {
	t := n.payment(wallet)
	t.Debit, t.Credit = t.Credit, t.Debit
	return t
}

// purchase sends an authorization, followed by a random selection of adjustments, a capture,
// clearings, refunds and a reversal.
func (n *cardNetwork) purchase(wallet ledger.Named) {
	hold := n.payment(wallet)
	hold.Kind = ledger.KindHold
	home, _ := n.model(wallet)
	// A hold's UserData is its expiry in Unix seconds.
	hold.UserData = uint64(home.timeNs/1e9 + pick(n.rng, []int64{1, 2, 10, 86400}))
	messages := []cardMessage{n.authorization(hold)}
	if n.rng.chance(0.3) {
		n.spendAtExpiry(wallet, hold)
	}
	for n.rng.chance(0.55) {
		messages = append(messages, n.adjustment(hold))
	}
	if n.rng.chance(0.4) {
		messages = append(messages, n.capture(wallet, hold))
	}
	for range pick(n.rng, []int{0, 1, 1, 1, 2}) {
		clearing := n.clearing(wallet, hold)
		if n.rng.chance(0.3) { // deliver it after a short hold has expired
			n.w.after(3*second, func() { n.deliver(n.request(clearing)) })
			continue
		}
		messages = append(messages, n.request(clearing))
		if n.rng.chance(0.2) {
			messages = append(messages, n.refund(clearing))
		}
	}
	if n.rng.chance(0.25) {
		messages = append(messages, n.reversal(hold))
	}
	n.deliver(messages...)
}

// authorization returns a message that places a hold. It is an ordinary authorization, an advice (a
// forced hold), or an authorization that allows partial approval.
func (n *cardNetwork) authorization(hold ledger.Transfer) cardMessage {
	hold.UpTo = n.rng.chance(0.35)
	hold.Terms.Force = !hold.UpTo && n.rng.chance(0.5)
	if hold.UpTo {
		hold.Amount = n.amount(80)
	}
	op := n.withText(ledger.Operation{hold.Record()})
	if !hold.UpTo {
		return n.request(op)
	}
	// The shard chooses the amount, so the stored row differs from the request. Such a hold is
	// therefore not registered as a content.
	return func(c *clientProc) {
		n.track(c, c.driver.Transfer(op, n.originOf(op)), &submission{kind: askHold, id: hold.ID, answered: func(r *session.Result) {
			n.w.check.cards.reportedAmountIsRight(op, r)
			if r.Decision == txn.DecidedAborted {
				n.w.check.final.noteRefusal(op, c.name())
			}
		}})
	}
}

func (n *cardNetwork) withText(op ledger.Operation) ledger.Operation {
	if n.rng.chance(0.7) {
		return op
	}
	n.clerks.texts = append(n.clerks.texts, op.ID())
	return op.WithText("card ending in 4242")
}

// onHold returns a message that submits t with a reference to the hold's row. A copy that arrives
// before the hold has been placed is dropped.
func (n *cardNetwork) onHold(hold, t ledger.Transfer) cardMessage {
	return func(c *clientProc) {
		if row, placed := n.w.check.cards.placedAt[hold.ID]; placed {
			t.UserData = row + 1 // names the hold: the position of its row, plus 1
			n.request(ledger.Operation{t.Record()})(c)
		}
	}
}

// adjustment draws an incremental authorization or a partial reversal.
func (n *cardNetwork) adjustment(hold ledger.Transfer) cardMessage {
	t := hold
	t.ID = n.newID()
	t.Amount = n.amount(12)
	t.Kind = pick(n.rng, []ledger.Kind{ledger.KindIncrease, ledger.KindDecrease})
	t.Terms.Force = t.Kind == ledger.KindIncrease && n.rng.chance(0.3)
	return n.onHold(hold, t)
}

// capture draws an unforced capture, often for a payee other than the hold's. Sometimes its client
// dies after the payer's vote, so that later messages find part of the hold reserved.
func (n *cardNetwork) capture(wallet ledger.Named, hold ledger.Transfer) cardMessage {
	t := n.payment(wallet)
	t.Kind = ledger.KindCapture
	t.Amount = n.amount(int64(hold.Amount.Lo))
	if n.rng.chance(0.6) {
		return n.onHold(hold, t)
	}
	return func(*clientProc) {
		if row, placed := n.w.check.cards.placedAt[hold.ID]; placed {
			t.UserData = row + 1 // names the hold: the position of its row, plus 1
			n.leavePrepared(ledger.Operation{t.Record()}, wallet.Number)
		}
	}
}

// clearing draws a forced capture, with or without a fee. Its amount may differ from the authorized
// amount. A few clearings name the hold of another wallet.
func (n *cardNetwork) clearing(wallet ledger.Named, hold ledger.Transfer) ledger.Operation {
	if n.rng.chance(0.1) {
		wallet = pick(n.rng, n.clerks.accounts)
	}
	t := n.payment(wallet)
	if n.rng.chance(0.3) {
		t.Amount = hold.Amount
	}
	t.Terms.Force = true
	op := ledger.Operation{t.Record()}
	if n.rng.chance(0.3) {
		t.Credit = shard.Fees
		t.Amount = n.amount(2)
		op = append(op, t.Record())
	}
	link := ledger.HoldLink{Hold: hold.ID, ReleaseRest: n.rng.chance(0.5)}
	return n.withText(n.withTerms(ledger.Link(op...)).WithHoldLink(link))
}

// refund draws a refund of a clearing. The refund may be forced, and may exceed the clearing's
// amount.
func (n *cardNetwork) refund(clearing ledger.Operation) cardMessage {
	amounts := make([]ledger.Amount, len(clearing.Parts()))
	amounts[0] = n.amount(int64(clearing[0].Amount().Lo) + 2)
	op, reason := ledger.NewRefund(n.newID(), clearing, amounts)
	if reason != ledger.ReasonNone {
		panic("a clearing cannot be refunded: " + reason.String())
	}
	op.SetTerms(ledger.Terms{Force: n.rng.chance(0.7)})
	return n.request(op)
}

// reversal cancels a hold's id on its payer's shard and then releases the hold, as package client
// does.
func (n *cardNetwork) reversal(hold ledger.Transfer) cardMessage {
	return func(c *clientProc) {
		op := c.call(session.Call{Shard: c.home(hold.Debit), Build: func(h wire.Header) wire.Message {
			return &wire.CancelRequest{Header: h, IDs: []ledger.TransferID{hold.ID}}
		}})
		n.track(c, op, &submission{kind: askHold, id: hold.ID, answered: func(*session.Result) {
			n.soon(c, millisecond, func() { n.endHold(c, placedHold{Transfer: hold}, ledger.KindRelease) })
		}})
	}
}

// forcePost sends a debit without an authorization, or a merchant's credit.
func (n *cardNetwork) forcePost(wallet ledger.Named) {
	t := pick(n.rng, []func(ledger.Named) ledger.Transfer{n.payment, n.credit})(wallet)
	t.Terms.Force = true
	n.deliver(n.request(n.withTerms(ledger.Operation{t.Record()})))
}

// topUp sends credits that compete for the room under a wallet's maximum balance.
func (n *cardNetwork) topUp(wallet ledger.Named) {
	var messages []cardMessage
	for range n.rng.between(2, 4) {
		t := n.credit(wallet)
		if n.rng.chance(0.4) {
			t.Debit = shard.World
		}
		messages = append(messages, n.request(ledger.Operation{t.Record()}))
	}
	n.deliver(messages...)
}

// model returns a wallet's shard and account in the reference model.
func (n *cardNetwork) model(wallet ledger.Named) (*refShard, *refAccount) {
	s := n.w.check.truth(n.w.home(wallet.Number)).ref
	// The model lacks a wallet that was opened after a loss of data.
	return s, cmp.Or(s.accounts[keyOf(wallet.Number, 0)], newRefAccount(wallet.Currency))
}

// payOff brings a wallet back above its floor. Otherwise forced debits would soon leave all
// wallets unable to pay.
func (n *cardNetwork) payOff(wallet ledger.Named, debt int64) {
	t := n.credit(wallet)
	t.Debit = shard.World
	t.Amount = n.amount(60).WideAdd(ledger.Units(uint64(debt)))
	t.Terms.Force = true
	n.deliver(n.request(ledger.Operation{t.Record()}))
}

// abandonPayment leaves a credit or a clearing prepared on a wallet. Once all shards have voted, it
// sends a request that must take the outcome into account: a payment at the wallet's limit, a
// strong read or an audit.
func (n *cardNetwork) abandonPayment(wallet ledger.Named) {
	op := ledger.Operation{n.credit(wallet).Record()}
	probes := []cardMessage{n.exceedLimit(wallet, false)}
	holds := n.w.check.truth(n.w.home(wallet.Number)).state.HoldsOf(wallet.Number, math.MaxUint64, 1)
	if len(holds) > 0 && n.rng.chance(0.6) {
		op = n.clearing(wallet, ledger.Transfer{ID: holds[0].ID, Amount: holds[0].Amount})
		probes = []cardMessage{n.exceedLimit(wallet, true), n.readWallet(wallet.Number), n.audit}
	}
	n.leavePrepared(op, wallet.Number)
	n.whenDecided(n.content(op...), pick(n.rng, probes))
}

// whenDecided delivers a message once all of k's shards have voted. It gives up one second after k
// was created.
func (n *cardNetwork) whenDecided(k *content, message cardMessage) {
	switch {
	case !slices.ContainsFunc(k.participants, func(id shard.ID) bool { return n.w.check.truth(id).ref.ids[k.ID] == nil }):
		n.arrive(message)
	case n.w.now < k.createdAt+second:
		n.w.after(10*millisecond, func() { n.whenDecided(k, message) })
	}
}

// exceedLimit returns a message that debits or credits a wallet with one unit more than its funds
// or its cap allow when the message arrives. The outcome then depends on the transfers that are
// prepared on the wallet.
func (n *cardNetwork) exceedLimit(wallet ledger.Named, debit bool) cardMessage {
	return func(c *clientProc) {
		_, a := n.model(wallet)
		t := ledger.Transfer{ID: n.newID(), Debit: shard.World, Credit: wallet.Number, Currency: wallet.Currency}
		limit := a.room()
		if debit || !a.limit.Set {
			t.Debit, t.Credit = t.Credit, t.Debit
			limit = a.available()
		}
		t.Amount = ledger.Units(uint64(max(0, limit.Int64()) + 1))
		n.submit(c, n.content(t.Record()))
	}
}

// leavePrepared imitates a client that dies after sending PREPARE to the wallet's shard. Each other
// participant gets a PREPARE, a request never to vote yes (a tombstone), or no message.
func (n *cardNetwork) leavePrepared(op ledger.Operation, wallet shard.Account) {
	k := n.content(op...)
	if len(k.participants) < 2 {
		return
	}
	for _, id := range k.participants {
		if id == n.w.home(wallet) || n.rng.chance(0.6) {
			n.sendPrepare(k, id)
		} else if n.rng.chance(0.7) {
			n.requestTombstone(id, k, 0)
		}
	}
}

// openWallets opens a few wallets, about half of them with a cap. Names repeat, so some requests
// name an existing wallet with a different cap.
func (n *cardNetwork) openWallets() {
	for range 4 {
		name := fmt.Sprintf("holder-%d:card-%d", n.rng.IntN(4), n.rng.IntN(2))
		o := ledger.Opening{Name: name, Currency: clerkCurrencies[0], CreditLine: ledger.Units(40)}
		if n.rng.chance(0.5) {
			o.Cap = ledger.Cap{Set: true, Max: n.amount(60)}
		}
		// An owner's accounts are all in one series (range) of account numbers, so the first number
		// of that series identifies the shard.
		first := shard.InSeries(shard.SeriesOf(shard.OwnerOf(o.Name)), 1)
		n.deliver(func(c *clientProc) { n.change(c, c.home(first), o.Change()) })
	}
}

// administer imitates support staff who change a wallet's cap or state. Some requests misuse a
// freeze to try to unfreeze or close the wallet.
func (n *cardNetwork) administer(wallet ledger.Named) {
	now, _ := n.w.check.truth(n.w.home(wallet.Number)).state.Account(wallet.Number)
	balance := ledger.Remaining(now.CreditsPosted, now.DebitsPosted)
	settings := ledger.Settings{Account: wallet.Number, Version: now.Version, CreditLine: now.CreditLine, SetsCap: true}
	if n.rng.chance(0.9) {
		// The new cap is between 9 below and 60 above the balance.
		settings.Cap = ledger.Cap{Set: true, Max: ledger.Remaining(balance.WideAdd(n.amount(70)), ledger.Units(10))}
	}
	change := settings.Change()
	switch draw := n.rng.IntN(100); {
	case draw < 25:
		states := []ledger.AccountState{ledger.AccountNoDebits, ledger.AccountNoDebits, ledger.AccountNoCredits, ledger.AccountFrozen, ledger.AccountOpen, ledger.AccountClosed}
		change = ledger.Freeze{Account: wallet.Number, Version: now.Version, State: pick(n.rng, states)}.Change()
	case draw < 28 && len(n.clerks.accounts) > 4:
		settings.State = ledger.AccountClosed
		change = settings.Change()
	}
	n.deliver(func(c *clientProc) { n.change(c, c.home(wallet.Number), change) })
}

// readWallet returns a message that makes a strong (linearizable) read of a wallet.
func (n *cardNetwork) readWallet(wallet shard.Account) cardMessage {
	return func(c *clientProc) {
		op := c.call(session.Call{Shard: c.home(wallet), Build: func(h wire.Header) wire.Message {
			return &wire.BalanceRequest{Header: h, Strong: true, Accounts: []shard.Account{wallet}}
		}})
		n.track(c, op, &submission{kind: askWallet, account: []shard.Account{wallet}, answered: func(r *session.Result) {
			if r.Reply != nil && len(r.Reply.Balances) == 1 {
				n.w.check.cards.readIsRight(r.Reply)
			}
		}})
	}
}
