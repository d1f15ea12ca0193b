package sim

import (
	"math/big"
	"slices"
	"sort"

	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// A card payment begins with a hold, which sets money aside in a wallet (any named account). An
// adjustment changes the hold's amount, and a partial approval holds less than was requested. The
// payment ends with a clearing: a forced capture, which skips the checks of funds, freezes and
// caps. A clearing of 30 must be booked in full even if its hold has expired. If a hold of 50 is
// still there, the clearing must lower it to 20 or release it, or the 30 would be both paid and
// held.
//
// This file compares wallets and holds with the reference model after each entry, and in reads,
// statements and restores. It also checks caps: a wallet with a balance of 80, a prepared credit of
// 15 and a cap of 100 must not accept another 10. See docs/internals/protocol/holds.md and
// controls.md.

// cardChecker checks card payments and caps in runs with Options.Cards.
type cardChecker struct {
	w         *world
	shortages shortages
	placedAt  map[ledger.TransferID]uint64 // the position of the row that placed each hold
	wallets   map[shard.Account]*walletFacts
	numbers   []shard.Account // the wallets' account numbers, oldest first
}

// walletFacts is the checker's record of a wallet. It stays valid when a split moves the wallet.
type walletFacts struct {
	// limit is the cap, and highest is the balance plus the prepared credits. Both are computed
	// from the history rows, independently of the reference model.
	limit   ledger.Cap
	highest big.Int
	// points has the reference model's wallet after each entry that changed it.
	points []walletPoint
}

type walletPoint struct {
	index uint64
	walletState
}

type walletState struct {
	sums     ledger.Sums
	limit    ledger.Cap
	prepared int // the number of prepared operations on the wallet
	// frees is set if the wallet's only prepared operation is a clearing. It is the amount by which
	// that clearing will lower its hold.
	frees ledger.Amount
}

func newCardChecker(w *world) *cardChecker {
	return &cardChecker{
		w: w, shortages: shortages{w: w, real: map[refShortage]bool{}},
		placedAt: map[ledger.TransferID]uint64{}, wallets: map[shard.Account]*walletFacts{},
	}
}

// at returns the wallet's state after the log entry at index.
func (f *walletFacts) at(index uint64) walletState {
	i := sort.Search(len(f.points), func(i int) bool { return f.points[i].index > index })
	if i == 0 {
		return walletState{}
	}
	return f.points[i-1].walletState
}

// follow checks the rows that an entry has added, and records the new state of each changed wallet.
func (k *cardChecker) follow(t *shardTruth, rows []ledger.Row) {
	k.shortages.recheckAfterEntry(t)
	if len(rows) == 0 {
		return
	}
	for i := range rows {
		// Currency 0 is the currency of the founding accounts, which are not wallets.
		if r := &rows[i]; !r.Continuation && ledger.TransferOf(&r.Record).Currency != 0 {
			k.followRow(t, r)
		}
	}
	k.sameWallets(t, t.state, t.id.String())
	if got := t.state.RowCount(); got != t.ref.rows {
		k.w.fail(CheckModel, "%s has %d rows, the model has %d", t.id, got, t.ref.rows)
	}
	for _, number := range k.numbers {
		a, f := t.ref.accounts[keyOf(number, 0)], k.wallets[number]
		if a != nil && t.ref.wallet(a) != f.at(rows[0].Index) {
			f.points = append(f.points, walletPoint{rows[0].Index, t.ref.wallet(a)})
		}
	}
}

// wallet returns a snapshot of an account of the reference model.
func (s *refShard) wallet(a *refAccount) walletState {
	w := walletState{limit: a.limit, prepared: a.preparedCount, sums: ledger.Sums{
		CreditsPosted: amountOf(a.in), DebitsPosted: amountOf(a.out),
		CreditsPending: amountOf(a.incoming), DebitsPending: amountOf(a.reserved), Held: amountOf(a.held),
	}}
	if a.preparedCount != 1 {
		return w
	}
	for _, vote := range s.votes { // order does not matter: only one vote involves the account
		if h, freed := s.holdLoweredBy(vote.op, a); h != nil {
			w.frees = amountOf(freed)
		}
	}
	return w
}

func (k *cardChecker) followRow(t *shardTruth, r *ledger.Row) {
	switch r.Kind {
	case ledger.RowOpen:
		k.numbers = append(k.numbers, r.Record.Credit())
		k.wallets[r.Record.Credit()] = &walletFacts{limit: decodeCap(r.Record[:])}
	case ledger.RowSet:
		k.wallets[r.Record.Credit()].limit = decodeCap(r.Record[:])
	case ledger.RowHold:
		k.placedAt[r.Record.ID()] = r.Position
		// In a partial approval, Available is the requested amount.
		if r.Available.Cmp(r.Record.Amount()) > 0 {
			k.w.count("cards", "partial approvals", 1)
		}
	case ledger.RowAdjust:
		k.w.count("cards", "adjustments", 1)
	case ledger.RowHoldLowered:
		k.w.count("cards", "holds lowered by a clearing", 1)
	case ledger.RowIntra, ledger.RowPrepare, ledger.RowCommit, ledger.RowAbort:
		op := t.state.OperationOf(r)
		if r.State == ledger.Aborted && r.Kind != ledger.RowAbort {
			o, _ := t.state.Lookup(op.ID()) // the first row alone may lack the account
			k.refusalIsAllowed(&o, op)
		} else {
			k.staysUnderCaps(t, r, op)
		}
	default:
	}
}

// refusalIsAllowed checks a refusal. A forced operation is never refused for a freeze or a cap, nor
// for funds unless it is a sweep. A clearing is never refused because of its hold. A refusal for a
// cap carries no amount, which would reveal the payee's balance.
func (k *cardChecker) refusalIsAllowed(r *ledger.Outcome, op ledger.Operation) {
	k.shortages.refusalIsJustified(r, op)
	skipped := []ledger.Reason{ledger.ReasonNoDebits, ledger.ReasonNoCredits, ledger.ReasonMaxBalance}
	if !ledger.TransferOf(&op[0]).All {
		skipped = append(skipped, ledger.ReasonInsufficientFunds)
	}
	if _, clearing := op.HoldLink(); clearing {
		skipped = append(skipped, ledger.ReasonNoHold, ledger.ReasonHoldExceeded)
	}
	if forces(op) && slices.Contains(skipped, r.Reason) {
		k.w.fail(CheckCards, "the forced operation %s was refused as %s, but must skip that check", operationText(op), r.Reason)
	}
	if r.Reason == ledger.ReasonMaxBalance {
		k.w.count("cards", "refused for a cap", 1)
		if !obeysCaps(op) {
			k.w.count("cards", "refunds refused for a cap", 1)
		}
		if !r.Available.IsZero() {
			k.w.fail(CheckCaps, "%s was refused for a cap, and the refusal reveals the amount %s", operationText(op), r.Available)
		}
	}
}

// forcedIsNotPoisoned checks that a timeout does not abort a forced single-shard request. To poison
// a request is to ask a shard to abort it unless the shard has already voted. An honest client must
// not do that to such a request at its deadline.
func (k *cardChecker) forcedIsNotPoisoned(by string, m *wire.InquireRequest) {
	for _, item := range m.Items {
		c := k.w.load.contents[item.Digest]
		if c == nil || !forces(c.op) || len(c.participants) != 1 || !m.Poison || m.Reason != ledger.ReasonTimedOut {
			continue
		}
		if k.w.check.truth(c.participants[0]).stateOf(c) == ledger.None {
			k.w.fail(CheckCards, "%s poisons the forced operation %s at its deadline, but a timeout must not abort it", by, operationText(c.op))
		}
	}
}

// staysUnderCaps checks that a credit is accepted only if the balance stays within the cap,
// whichever prepared operations commit. Refunds and forced operations are exempt.
func (k *cardChecker) staysUnderCaps(t *shardTruth, r *ledger.Row, op ledger.Operation) {
	for _, n := range netsOf(op) {
		f := k.wallets[n.account]
		switch {
		case f == nil || k.w.home(n.account) != t.id:
		case n.credit && r.Kind == ledger.RowAbort, !n.credit && r.State == ledger.Committed:
			// An aborted credit or a posted debit lowers the highest possible balance.
			f.highest.Sub(&f.highest, n.amount.Big())
		case n.credit && r.Kind != ledger.RowCommit:
			// A credit counts from its vote on, so its RowCommit adds nothing.
			f.highest.Add(&f.highest, n.amount.Big())
			if obeysCaps(op) && f.limit.Set && f.highest.Cmp(f.limit.Max.Big()) > 0 {
				k.w.fail(CheckCaps, "%s may take account %d to %s, above its cap of %s", operationText(op), n.account, &f.highest, f.limit)
			}
		}
	}
}

// sameWallets checks that state has the reference model's wallets, caps and holds. state must be at
// the end of the shard's log, and may come from a checkpoint or a backup.
func (k *cardChecker) sameWallets(t *shardTruth, state *ledger.State, whose string) {
	if !k.w.o.Cards {
		return
	}
	for _, number := range k.numbers {
		a := t.ref.accounts[keyOf(number, 0)]
		if a == nil {
			continue
		}
		if got, _ := state.Account(number); got.Sums != t.ref.wallet(a).sums || got.State != a.state || got.CreditLine != amountOf(a.creditLine) {
			k.w.fail(CheckCards, "%s has account %d as %+v, the model says %+v", whose, number, got, a)
		}
		if got := state.CapOf(number); got != a.limit {
			k.w.fail(CheckCaps, "%s has the cap %q for account %d, the model says %q", whose, got, number, a.limit)
		}
	}
	for id, want := range t.ref.holds { // order does not matter, except for which failure is reported
		got, _ := state.Hold(id)
		if got.Amount != amountOf(want.amount) || got.Rest != amountOf(want.rest) || got.Reserved != amountOf(want.reserved) || got.End != want.expirySeconds {
			k.w.fail(CheckHolds, "%s has hold %s as %+v, the model says %s of %s, %s reserved, until %d", whose, id, got, want.rest, want.amount, want.reserved, want.expirySeconds)
		}
	}
}

// reportedAmountIsRight checks that adjustments and partial approvals are idempotent: every retry
// gets the original outcome, with the amount that was actually applied.
func (k *cardChecker) reportedAmountIsRight(request ledger.Operation, r *session.Result) {
	var o *refOutcome
	if t := k.w.check.truth(k.w.home(request[0].Debit())); t != nil { // a malformed request may name any account
		o = t.ref.ids[request.ID()]
	}
	accepted := o != nil && o.state == ledger.Committed && o.op.Same(request)
	// In the result of an accepted request, Available is the amount that was applied.
	if r.Decision == txn.DecidedAborted && accepted || r.Decision == txn.DecidedCommitted && (!accepted || r.Available != o.applied) {
		k.w.fail(CheckCards, "%s was answered as %s with the amount %s, the model has %+v", operationText(request), r.Decision, r.Available, o)
	}
}

// readIsRight checks a strong read of a wallet against the model at its read index. The read may
// also include operations that were prepared at that index, but they never raise the held amount.
// If it shows a clearing as paid, it must show the hold as lowered.
func (k *cardChecker) readIsRight(reply *wire.Reply) {
	got := &reply.Balances[0]
	if k.w.loss.struck {
		return
	}
	want := k.wallets[got.Account].at(reply.Applied)
	if got.DebitsPosted != want.sums.DebitsPosted {
		want.sums.Held = want.sums.Held.MustSub(want.frees)
	}
	// The sums must match exactly only if nothing was prepared at the read index.
	if want.prepared == 0 && got.Sums != want.sums || less(want.sums.Held, got.Held) || got.MaxBalance != want.limit {
		k.w.fail(CheckReads, "a read at index %d shows %+v with the cap %q, the model says %+v", reply.Applied, got, got.MaxBalance, want)
	}
}

// statementsAreRight checks that the wallets' statements show the model's sums after every entry. s
// must have applied the whole log.
func (k *cardChecker) statementsAreRight(t *shardTruth, s *server) {
	for _, number := range k.numbers {
		if k.w.home(number) != t.id {
			continue
		}
		lines, _, err := s.machine.State().Statement(number, 0, nil, 1<<20) // all lines, newest first
		if err != nil {
			k.w.fail(CheckCards, "%s, statement of account %d: %v", s.name(), number, err)
			return
		}
		for i := range lines {
			l := &lines[i]
			lastOfEntry := i == 0 || lines[i-1].Row.Index != l.Row.Index
			if want := k.wallets[number].at(l.Row.Index).sums; lastOfEntry && l.After.Sums != want {
				k.w.fail(CheckCards, "%s, statement of account %d at row %d: %+v, the model says %+v", s.name(), number, l.Row.Position, l.After.Sums, want)
			}
		}
		k.bookedOnce(t, number, lines)
	}
}

// bookedOnce checks a wallet's statement against the submitted requests. Each payment on which all
// participants voted yes must appear once and in full, whatever happened to its hold. No other
// payment may appear.
func (k *cardChecker) bookedOnce(t *shardTruth, wallet shard.Account, lines []ledger.StatementLine) {
	booked := map[ledger.TransferID][]net{}
	for i := range lines {
		if l := &lines[i]; l.Row.Kind == ledger.RowIntra || l.Row.Kind == ledger.RowCommit {
			id := l.Row.Record.ID()
			booked[id] = append(booked[id], net{wallet, !l.Debit && !l.Amount.IsZero(), l.Amount})
		}
	}
	for _, c := range k.w.load.order {
		i := slices.IndexFunc(c.nets, func(n net) bool { return n.account == wallet })
		if i < 0 || k.w.check.refunds.acceptedAt[c] == 0 || t.stateOf(c) == ledger.Prepared {
			continue
		}
		if !slices.Equal(booked[c.ID], c.nets[i:i+1]) {
			k.w.fail(CheckCards, "%s must be booked once and in full, but account %d has %+v", operationText(c.op), wallet, booked[c.ID])
		}
		delete(booked, c.ID)
	}
	if len(booked) > 0 {
		k.w.fail(CheckCards, "account %d has bookings that were not accepted: %+v", wallet, booked)
	}
}

// watchRestore is called before a restore finishes the prepared operations. The function that it
// returns checks afterwards that the clearings among them have lowered their holds.
func (k *cardChecker) watchRestore(p *ledger.Replay, endings []ledger.Ending) func() {
	most := map[ledger.TransferID]*big.Int{}
	for _, e := range endings {
		op := p.Prepared(e.ID)
		link, _ := op.HoldLink()
		if h, active := p.State().Hold(link.Hold); active && e.Commit && h.Payer == op[0].Debit() {
			taken := smallerOf(op[0].Amount().Big(), h.Rest.MustSub(h.Reserved).Big())
			most[h.ID] = taken.Sub(h.Rest.Big(), taken)
			k.w.count("cards", "holds lowered by a restore", 1)
		}
	}
	return func() {
		for id, rest := range most { // order does not matter, except for which failure is reported
			if h, _ := p.State().Hold(id); h.Rest.Big().Cmp(rest) > 0 {
				k.w.fail(CheckBackup, "a restore books a clearing, but leaves %s of its hold %s instead of at most %s", h.Rest, id, rest)
			}
		}
	}
}
