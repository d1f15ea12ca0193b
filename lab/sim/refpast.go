package sim

import (
	"cmp"
	"maps"
	"math"
	"math/big"
	"slices"

	"raftbank/internal/client/pastaudit"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// refBooks is the model of the past. It dates every change of every account by the rules, using only
// the times of the votes, and adds them up from the beginning. The product goes the other way: it
// stores commit times, and starts from the current balances.
type refBooks struct {
	shards  []shard.ID
	entries map[shard.ID][]*refEntry // by date
	// untimed has the date on each participant of the committed transfers without a commit time.
	untimed map[ledger.Digest]*refUntimed
}

type refUntimed struct {
	id     ledger.TransferID
	shards []shard.ID
	dates  map[shard.ID]int64
}

// refEntry is a change of one account.
type refEntry struct {
	key                    refKey
	currency               shard.Currency
	dateNs                 int64
	row                    uint64
	balance, held, in, out *big.Int
	line                   bool // it is an opening or a payment on a statement
	opens, moves           bool
	settings               *ledger.Settings
}

// refThen is an account at a time.
type refThen struct {
	exists                               bool
	currency                             shard.Currency
	balance, held, pendingIn, pendingOut big.Int
	line                                 ledger.Amount
	state                                ledger.AccountState
}

func (k *checker) books() *refBooks {
	b := &refBooks{entries: map[shard.ID][]*refEntry{}, untimed: map[ledger.Digest]*refUntimed{}}
	for _, t := range k.shards {
		b.shards = append(b.shards, t.id)
		rows := t.state.Rows(0, int(t.state.RowCount()))
		for i := range rows {
			if !rows[i].Later {
				b.entries[t.id] = append(b.entries[t.id], k.entriesOf(b, t, &rows[i])...)
			}
		}
		slices.SortStableFunc(b.entries[t.id], func(x, y *refEntry) int { return cmp.Or(cmp.Compare(x.dateNs, y.dateNs), cmp.Compare(x.row, y.row)) })
	}
	return b
}

// entriesOf returns what the operation of a row does to the accounts of its shard.
func (k *checker) entriesOf(b *refBooks, t *shardTruth, r *ledger.Row) (entries []*refEntry) {
	dateNs, first := r.TimeNs, ledger.TransferOf(&r.Record)
	entry := func(a shard.Account, c shard.Currency, part int) *refEntry {
		if i := slices.IndexFunc(entries, func(e *refEntry) bool { return e.key == keyOf(a, c) }); i >= 0 {
			return entries[i]
		}
		e := &refEntry{key: keyOf(a, c), currency: c, dateNs: dateNs, row: r.Position + uint64(part)}
		e.balance, e.held, e.in, e.out = new(big.Int), new(big.Int), new(big.Int), new(big.Int)
		entries = append(entries, e)
		return e
	}
	switch r.Kind {
	case ledger.RowGenesis:
		founding := k.w.topology.Cluster(t.id).Range
		for a := founding.First; a <= founding.Last; a++ {
			e := entry(a, first.Currency, 0)
			e.opens, e.line, e.balance = true, true, new(big.Int).SetUint64(k.w.plan.opening)
		}
		e := entry(shard.World, first.Currency, 0)
		e.moves, e.line = true, true
		e.balance.Neg(first.Amount.Big())
		return entries
	case ledger.RowOpen, ledger.RowSet:
		e := entry(first.Credit, first.Currency, 0)
		e.opens, e.line, e.settings = true, r.Kind == ledger.RowOpen, &ledger.Settings{CreditLine: first.Amount, State: ledger.AccountState(first.Code)}
		return entries
	case ledger.RowHold:
		entry(first.Debit, first.Currency, 0).held = first.Amount.Big()
		return entries
	case ledger.RowHoldEnd:
		entry(first.Debit, first.Currency, 0).held.Neg(first.Amount.Big())
		return entries
	case ledger.RowIntra, ledger.RowPrepare:
		if r.State == ledger.Aborted {
			return nil
		}
	case ledger.RowCommit, ledger.RowAbort:
	default:
		return nil
	}
	op := t.state.OperationOf(r)
	sides := t.ref.sides(op)
	if r.Kind == ledger.RowCommit {
		dateNs = k.dateOf(b, t, r, sides)
	}
	for i, side := range sides {
		if side.home != t.id {
			continue
		}
		e, amount := entry(side.of, side.Currency, i/2), side.Amount.Big()
		if side.debit {
			amount.Neg(amount)
		}
		if e.balance.Add(e.balance, amount); side.debit && side.Kind == ledger.KindCapture {
			e.held.Add(e.held, amount)
		}
	}
	for _, e := range entries {
		e.settle(r.Kind)
	}
	return entries
}

// settle turns the net effect of an operation into what a row of a kind does.
func (e *refEntry) settle(kind ledger.RowKind) {
	net := new(big.Int).Sub(e.balance, e.held) // what is captured is never pending
	pending := e.in
	if net.Sign() < 0 {
		pending = e.out
	}
	if kind != ledger.RowIntra {
		pending.Abs(net)
	}
	if kind != ledger.RowPrepare {
		pending.Neg(pending)
	}
	if e.line = kind == ledger.RowIntra || kind == ledger.RowCommit; !e.line {
		e.balance, e.held = new(big.Int), new(big.Int)
	}
	e.moves = e.balance.Sign() != 0
}

// dateOf returns the date of a commit: the time of the latest vote if all votes are timed, and
// otherwise that of the row.
func (k *checker) dateOf(b *refBooks, t *shardTruth, r *ledger.Row, sides []refSide) int64 {
	u := &refUntimed{id: r.Record.ID(), dates: map[shard.ID]int64{}}
	latest, timed := int64(math.MinInt64), true
	for _, side := range sides {
		if rows := k.truth(side.home).state.RowsOf(u.id); len(rows) > 0 && !slices.Contains(u.shards, side.home) {
			u.shards, latest, timed = append(u.shards, side.home), max(latest, rows[0].TimeNs), timed && rows[0].Timed
		}
	}
	if timed {
		return latest
	}
	digest := t.state.OperationOf(r).Digest()
	b.untimed[digest] = cmp.Or(b.untimed[digest], u)
	b.untimed[digest].dates[t.id] = r.TimeNs
	return r.TimeNs
}

// accountsAt adds up the entries of a shard that are dated at or before a time.
func (b *refBooks) accountsAt(s shard.ID, atNs int64) map[refKey]*refThen {
	accounts := map[refKey]*refThen{}
	for _, e := range b.entries[s] {
		if e.dateNs > atNs {
			break
		}
		if accounts[e.key] == nil {
			accounts[e.key] = &refThen{currency: e.currency}
		}
		a := accounts[e.key]
		a.exists = a.exists || e.opens || e.moves
		a.balance.Add(&a.balance, e.balance)
		a.held.Add(&a.held, e.held)
		a.pendingIn.Add(&a.pendingIn, e.in)
		a.pendingOut.Add(&a.pendingOut, e.out)
		if e.settings != nil {
			a.line, a.state = e.settings.CreditLine, e.settings.State
		}
	}
	return accounts
}

// auditAt describes the audit of a time. Every currency must add up to zero, so it has no line that
// says otherwise.
func (b *refBooks) auditAt(atNs int64) string {
	var r pastaudit.Result
	for _, s := range b.shards {
		totals := map[shard.Currency]*pastaudit.Total{}
		for key, a := range b.accountsAt(s, atNs) { // order does not show: they are added up
			totals[a.currency] = cmp.Or(totals[a.currency], &pastaudit.Total{Currency: a.currency.String()})
			t := totals[a.currency]
			if key.account.OfBank() {
				t.Bank.Add(&t.Bank, &a.balance)
			} else {
				t.Accounts++
				t.Customers.Add(&t.Customers, &a.balance)
			}
		}
		part := pastaudit.ShardTotals{Shard: s}
		for _, c := range slices.Sorted(maps.Keys(totals)) {
			if t := totals[c]; t.Accounts > 0 || t.Bank.Sign() != 0 {
				part.Totals = append(part.Totals, t)
			}
		}
		r.Shards = append(r.Shards, part)
	}
	for _, u := range b.untimed { // order does not show: auditText sorts
		t := pastaudit.InTransit{ID: u.id}
		for _, s := range b.shards {
			if date, ok := u.dates[s]; ok && date <= atNs {
				t.Posted = append(t.Posted, s)
			}
		}
		if len(t.Posted) > 0 && len(t.Posted) < len(u.shards) {
			r.InTransit = append(r.InTransit, t)
		}
	}
	return auditText(r)
}
