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

// This file computes the expected answers to the queries about the past that past.go sends.
//
// Each row of the history has the time at which its shard wrote it. A change's date is the time
// from which it counts in balances. The two can differ for a cross-shard transfer, which all
// participants date at its commit time: the time of its latest vote. With votes at 10 and 12, and
// commit rows at 13 and 15, both sides count from 12, so the books balance at every moment.
//
// A vote below the format level ledger.LevelFacts is untimed, and its transfer has no commit time.
// The two sides then count from 13 and from 15, and the money is in transit in between
// (docs/internals/protocol/commit-time.md).

// refBooks is the reference model for queries about the past. It derives commit times from the
// times of the votes, and adds up each account's changes from the beginning. The product works the
// other way round: it stores commit times, and goes back from the current balances.
type refBooks struct {
	shards    []shard.ID
	foundedNs int64 // the time of the earliest GENESIS
	// entries has each shard's changes, sorted by date. All changes of a customer account are
	// listed under the shard that stores the account at the end of the run.
	entries map[shard.ID][]*refEntry
	origins map[shard.ID]refOrigin // for the shards that a split created
	// untimed has the committed transfers without a commit time. Each participant dates such a
	// transfer by its own row, so its money can be in transit.
	untimed map[ledger.Digest]*refUntimed
}

// refOrigin is the split that made a shard.
type refOrigin struct {
	parent shard.ID
	tableChange
}

// refUntimed is a transfer without a commit time, with the date that each participant gave it.
type refUntimed struct {
	id     ledger.TransferID
	shards []shard.ID
	dates  map[shard.ID]int64
}

// refEntry is a dated change of one account. balance, held, in and out are added to the account's
// balance, held amount, pending credits and pending debits.
type refEntry struct {
	key                    refKey
	currency               shard.Currency
	dateNs                 int64
	row                    uint64
	balance, held, in, out *big.Int
	onStatement            bool // it is an opening or a posted payment
	opens, moves           bool // whether it opens or configures the account, and changes its balance
	settings               *ledger.Settings
}

// refPastAccount is the state of an account at a past moment.
type refPastAccount struct {
	exists                               bool
	currency                             shard.Currency
	balance, held, pendingIn, pendingOut big.Int
	line                                 ledger.Amount // the credit line
	state                                ledger.AccountState
	limit                                ledger.Cap
}

// books builds the reference model for queries about the past from the history of all shards.
func (k *checker) books() *refBooks {
	b := &refBooks{entries: map[shard.ID][]*refEntry{}, origins: map[shard.ID]refOrigin{}, untimed: map[ledger.Digest]*refUntimed{}}
	b.foundedNs = k.foundedNs()
	for _, t := range k.shards {
		b.shards = append(b.shards, t.id)
		if split, since, ok := k.w.table.Origin(t.id); ok {
			// since is the version of the table that added t, and changes[0] created version 2.
			b.origins[t.id] = refOrigin{split.Parent, t.changes[since-2]}
		}
		rows := t.state.Rows(0, int(t.state.RowCount()))
		for i := range rows {
			if !rows[i].Continuation { // an operation's first row stands for all its rows
				b.entries[t.id] = append(b.entries[t.id], k.entriesOf(b, t, &rows[i])...)
			}
		}
		slices.SortStableFunc(b.entries[t.id], func(x, y *refEntry) int { return cmp.Or(cmp.Compare(x.dateNs, y.dateNs), cmp.Compare(x.row, y.row)) })
	}
	return b
}

// foundedNs returns the time of the bank's earliest row, or math.MaxInt64 if it has none.
func (k *checker) foundedNs() int64 {
	founded := int64(math.MaxInt64)
	for _, t := range k.shards {
		if t.state.RowCount() > 0 {
			founded = min(founded, t.state.Rows(0, 1)[0].TimeNs)
		}
	}
	return founded
}

// rowEntries collects what one row does to accounts.
type rowEntries struct {
	row    *ledger.Row
	dateNs int64
	list   []*refEntry
}

// of returns the entry of an account. If there is none yet, it creates one at the row of the given
// part.
func (r *rowEntries) of(a shard.Account, c shard.Currency, part int) *refEntry {
	if i := slices.IndexFunc(r.list, func(e *refEntry) bool { return e.key == keyOf(a, c) }); i >= 0 {
		return r.list[i]
	}
	e := &refEntry{key: keyOf(a, c), currency: c, dateNs: r.dateNs, row: r.row.Position + uint64(part)}
	e.balance, e.held, e.in, e.out = new(big.Int), new(big.Int), new(big.Int), new(big.Int)
	r.list = append(r.list, e)
	return e
}

// entriesOf returns a row's changes to the accounts that t owns at the end of the run. A child's
// shares of company accounts start at zero, so inherited rows do not count for them.
func (k *checker) entriesOf(b *refBooks, t *shardTruth, r *ledger.Row) []*refEntry {
	origin, isChild := b.origins[t.id]
	return slices.DeleteFunc(k.entriesAsWritten(b, t, r), func(e *refEntry) bool {
		if e.key.account.OfBank() {
			return isChild && r.Position <= origin.row
		}
		return k.w.home(e.key.account) != t.id
	})
}

// entriesAsWritten returns the changes that a row made on the shard that wrote it, which is t or an
// ancestor of t.
func (k *checker) entriesAsWritten(b *refBooks, t *shardTruth, r *ledger.Row) []*refEntry {
	entries, first := &rowEntries{row: r, dateNs: r.TimeNs}, ledger.TransferOf(&r.Record)
	// Find the version of the placement table under which the row was written.
	version := shard.FirstVersion
	for _, c := range t.changes {
		if c.row < r.Position {
			version++
		}
	}
	switch r.Kind {
	case ledger.RowGenesis:
		founding := k.w.founding.Cluster(k.w.ancestor(t.id, version)).Range
		for a := founding.First; a <= founding.Last; a++ {
			e := entries.of(a, first.Currency, 0)
			e.opens, e.onStatement, e.balance = true, true, new(big.Int).SetUint64(k.w.plan.opening)
		}
		e := entries.of(shard.World, first.Currency, 0)
		e.moves, e.onStatement = true, true
		e.balance.Neg(first.Amount.Big())
	case ledger.RowOpen, ledger.RowSet:
		e := entries.of(first.Credit, first.Currency, 0)
		e.opens = true
		e.onStatement = r.Kind == ledger.RowOpen
		// These rows reuse the fields of a transfer: the amount is the credit line, the code is the
		// state, and the cap takes the place of the id.
		e.settings = &ledger.Settings{CreditLine: first.Amount, State: ledger.AccountState(first.Code), Cap: decodeCap(r.Record[:])}
	case ledger.RowHold:
		entries.of(first.Debit, first.Currency, 0).held = first.Amount.Big()
	case ledger.RowAdjust:
		e := entries.of(first.Debit, first.Currency, 0)
		e.held = r.Available.Big() // in this kind of row, the amount by which the hold changed
		if first.Kind == ledger.KindDecrease {
			e.held.Neg(e.held)
		}
	case ledger.RowHoldEnd, ledger.RowHoldLowered:
		entries.of(first.Debit, first.Currency, 0).held.Neg(first.Amount.Big())
	case ledger.RowIntra, ledger.RowPrepare:
		if r.State != ledger.Aborted {
			return k.post(entries, t, version, r.Kind)
		}
	case ledger.RowCommit:
		entries.dateNs = k.dateOf(b, t, r)
		return k.post(entries, t, version, r.Kind)
	case ledger.RowAbort:
		return k.post(entries, t, version, r.Kind)
	case ledger.RowMoved:
		// A split may have moved a prepared transfer's pending amounts on company accounts. Treat
		// the vote as if it had been cast under the new table: the parent undoes the old amounts,
		// and each side adds its new amounts, all at the time of the vote.
		entries.dateNs = t.state.RowsOf(first.ID)[0].TimeNs
		var undone []*refEntry
		if k.w.ancestor(t.id, version-1) == t.id {
			undone = k.post(&rowEntries{row: r, dateNs: entries.dateNs}, t, version-1, ledger.RowAbort)
		}
		return slices.DeleteFunc(append(undone, k.post(entries, t, version, ledger.RowPrepare)...), func(e *refEntry) bool { return !e.key.account.OfBank() })
	default:
	}
	return entries.list
}

// post adds the debits and credits of the row's operation to entries. It includes only the sides
// that belonged to t, or to t's ancestor, under the given version of the placement table. It treats
// the row as if it had the given kind.
func (k *checker) post(entries *rowEntries, t *shardTruth, version shard.Version, kind ledger.RowKind) []*refEntry {
	for i, side := range (&refShard{smap: k.w.table.At(version)}).sides(t.state.OperationOf(entries.row)) {
		if side.home != k.w.ancestor(t.id, version) {
			continue
		}
		e, amount := entries.of(side.account, side.Currency, i/2), side.Amount.Big() // two sides per part
		if side.debit {
			amount.Neg(amount)
		}
		e.balance.Add(e.balance, amount)
		if side.debit && side.Kind == ledger.KindCapture {
			e.held.Add(e.held, amount)
		}
	}
	for _, e := range entries.list {
		e.adaptToRowKind(kind)
	}
	return entries.list
}

// adaptToRowKind turns an operation's net effect into the effect of one row. A prepare adds a
// pending amount, an abort removes it, a commit removes and posts it, and a single-shard transfer
// only posts.
func (e *refEntry) adaptToRowKind(kind ledger.RowKind) {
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
	if e.onStatement = kind == ledger.RowIntra || kind == ledger.RowCommit; !e.onStatement {
		e.balance, e.held = new(big.Int), new(big.Int)
	}
	e.moves = e.balance.Sign() != 0
}

// dateOf returns the date of a commit: the time of the latest vote if all votes are timed, and
// otherwise the time of the commit's own row.
func (k *checker) dateOf(b *refBooks, t *shardTruth, r *ledger.Row) int64 {
	u := &refUntimed{id: r.Record.ID(), dates: map[shard.ID]int64{}}
	latest, timed := int64(math.MinInt64), true
	for _, side := range (&refShard{smap: k.w.table}).sides(t.state.OperationOf(r)) {
		if rows := k.truth(side.home).state.RowsOf(u.id); len(rows) > 0 && !slices.Contains(u.shards, side.home) {
			u.shards, latest, timed = append(u.shards, side.home), max(latest, rows[0].TimeNs), timed && rows[0].Timed
		}
	}
	if timed {
		return latest
	}
	digest := t.state.OperationOf(r).Digest()
	b.untimed[digest] = cmp.Or(b.untimed[digest], u)
	if slices.Contains(u.shards, t.id) { // otherwise a split has put the accounts on another shard
		b.untimed[digest].dates[t.id] = r.TimeNs
	}
	return r.TimeNs
}

// accountsAt adds up the entries of a shard that are dated at or before a time.
func (b *refBooks) accountsAt(s shard.ID, atNs int64) map[refKey]*refPastAccount {
	accounts := map[refKey]*refPastAccount{}
	for _, e := range b.entries[s] {
		if e.dateNs > atNs {
			break
		}
		if accounts[e.key] == nil {
			accounts[e.key] = &refPastAccount{currency: e.currency}
		}
		a := accounts[e.key]
		a.exists = a.exists || e.opens || e.moves
		a.balance.Add(&a.balance, e.balance)
		a.held.Add(&a.held, e.held)
		a.pendingIn.Add(&a.pendingIn, e.in)
		a.pendingOut.Add(&a.pendingOut, e.out)
		if e.settings != nil {
			a.line, a.state = e.settings.CreditLine, e.settings.State
			a.limit = e.settings.Cap
		}
	}
	return accounts
}

// shardAt returns s if it existed at a time, and otherwise the ancestor that had its accounts then.
func (b *refBooks) shardAt(s shard.ID, atNs int64) shard.ID {
	if o, ok := b.origins[s]; ok && atNs < o.timeNs {
		return b.shardAt(o.parent, atNs)
	}
	return s
}

// auditAt returns the expected audit of a time, formatted by auditText. It never has a line about a
// currency that does not add up to zero, so such a line in the product's audit is a mismatch.
func (b *refBooks) auditAt(atNs int64) string {
	if atNs < b.foundedNs {
		return auditTooEarly
	}
	var r pastaudit.Result
	byShard := map[shard.ID]map[shard.Currency]*pastaudit.Total{}
	for _, s := range b.shards {
		byShard[s] = map[shard.Currency]*pastaudit.Total{}
		totals := byShard[b.shardAt(s, atNs)]
		for key, a := range b.accountsAt(s, atNs) { // order does not matter: they are added up
			totals[a.currency] = cmp.Or(totals[a.currency], &pastaudit.Total{Currency: a.currency.String()})
			t := totals[a.currency]
			if key.account.OfBank() {
				t.Bank.Add(&t.Bank, &a.balance)
			} else {
				t.Accounts++
				t.Customers.Add(&t.Customers, &a.balance)
			}
		}
	}
	for _, s := range b.shards {
		totals := byShard[s]
		part := pastaudit.ShardTotals{Shard: s}
		for _, c := range slices.Sorted(maps.Keys(totals)) {
			if t := totals[c]; t.Accounts > 0 || t.Bank.Sign() != 0 {
				part.Totals = append(part.Totals, t)
			}
		}
		r.Shards = append(r.Shards, part)
	}
	for _, u := range b.untimed { // order does not matter: auditText sorts
		t := pastaudit.InTransit{ID: u.id}
		for _, s := range b.shards {
			if date, ok := u.dates[s]; ok && date <= atNs {
				t.Posted = append(t.Posted, b.shardAt(s, atNs))
			}
		}
		if len(t.Posted) > 0 && len(t.Posted) < len(u.shards) {
			t.Posted = slices.Compact(slices.Sorted(slices.Values(t.Posted)))
			r.InTransit = append(r.InTransit, t)
		}
	}
	return auditText(r)
}
