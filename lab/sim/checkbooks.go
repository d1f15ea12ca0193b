package sim

import (
	"maps"
	"slices"
	"strings"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/server/view"
)

// This file checks the company's bookkeeping in runs with Options.Books. The chart lists the
// company's own accounts, the time zone and the locked period. A client adds each change to the
// first shard's chart and then copies it to the other shards, so every copy must be a prefix of the
// first shard's. Two more lists are copied in this way: the time zone's offsets from UTC, and the
// refund settings, which say whether a company account may pay refunds.
//
// A payment counts in the books on its effective date, which the caller may choose. Once November
// is locked, shards refuse new payments dated in November, but payments that are already prepared
// may still commit. When those have finished, November is closed, and its reports must never
// change. The report checked here is the trial balance, which lists opening balances, debits and
// credits. See docs/internals/protocol/books.md.

// followBooks runs the accounting checks for a new row, and records which accounts the row allows
// to be below their floor. It ignores continuation rows.
func (k *checker) followBooks(t *shardTruth, r *ledger.Row) {
	// A forced payment skips the check of funds, so its payers may fall below their floors. A sweep
	// (All) takes only what is available, even if it is forced.
	if !r.Continuation && r.State != ledger.Aborted && r.Record.Forced() && !ledger.TransferOf(&r.Record).All {
		for _, part := range t.state.OperationOf(r).Parts() {
			k.belowFloor[part.Debit()] = true
		}
	}
	if !k.w.o.Books || r.Continuation {
		return
	}
	switch r.Kind {
	case ledger.RowChart:
		k.chartsAgree(t)
		k.offsetsAgree(t)
	case ledger.RowSet: // a change of settings may lower the credit line
		k.belowFloor[r.Record.Credit()] = true
	case ledger.RowIntra, ledger.RowPrepare, ledger.RowCommit:
		op := t.state.OperationOf(r)
		if r.Reason == ledger.ReasonPeriodLocked {
			k.w.count("books", "refused for the lock", 1)
		}
		if r.State == ledger.Committed {
			k.closedStaysClosed(t, r, op)
		}
		// An overdraw is a payment that skips only the check of funds. Count it at its vote.
		if r.State != ledger.Aborted && r.Kind != ledger.RowCommit && overdraws(op) {
			k.w.count("books", "overdraws accepted", 1)
			for i := range op.Parts() {
				k.belowFloor[op[i].Debit()] = true
			}
		}
	default:
	}
}

// chartsAgree checks that the bank has one chart of accounts: each shard's copy is a prefix of the
// first shard's, and an account that is usable on t exists on every shard.
func (k *checker) chartsAgree(t *shardTruth) {
	own, first := &t.ref.chart, &k.truth(k.w.table.First()).ref.chart
	if n := len(own.entries); n > len(first.entries) || !slices.Equal(own.entries, first.entries[:n]) {
		k.w.fail(CheckBooks, "the chart of %s is %q, which is not a prefix of the first shard's %q", t.id, own.entries, first.entries)
	}
	for _, o := range k.shards {
		if have := len(o.ref.chart.opened); have < own.confirmed {
			k.w.fail(CheckBooks, "%s is usable on %s, but %s does not have it", own.opened[have], t.id, o.id)
		}
	}
	k.sameChart(t, t.state, t.id.String())
}

// offsetsAgree checks that all shards agree on when a day ends: each shard's time zone offsets are
// a prefix of the first shard's. In a bank that was founded at the newest format level, the offsets
// must also cover all locked days.
func (k *checker) offsetsAgree(t *shardTruth) {
	own, first := &t.ref.chart, &k.truth(k.w.table.First()).ref.chart
	if n := len(own.offsets); n > len(first.offsets) || !slices.Equal(own.offsets, first.offsets[:n]) {
		k.w.fail(CheckBooks, "the offsets of %s are %q, which is not a prefix of the first shard's %q", t.id, own.offsets, first.offsets)
	}
	// Look up the end of the UTC day after the last locked day, when the locked day is over in
	// every time zone. upgrade.from is 0 if the bank was founded at the newest format level.
	_, recorded := own.offsetAt((int64(own.locked)+2)*ledger.DayNs - 1)
	if !recorded && own.locked != 0 && own.zone != "" && k.w.load.clerks.upgrade.from == 0 {
		k.w.fail(CheckBooks, "%s is locked through day %d, but has only the offsets %q", t.id, own.locked, own.offsets)
	}
}

// sameChart checks that state has the reference model's chart. state must be at the end of the
// shard's log, and may come from a checkpoint or a backup. The last argument names the source of
// state in a failure report.
func (k *checker) sameChart(t *shardTruth, state *ledger.State, whose string) {
	want, got := &t.ref.chart, state.Chart()
	encoded, _ := state.EncodedChart()
	if string(encoded) != strings.Join(want.entries, "") || got.Zone != want.zone || got.Locked != want.locked || got.Closed != want.closed ||
		len(got.Accounts)-got.Usable != len(want.opened)-want.confirmed || string(state.EncodedList(ledger.OffsetList)) != strings.Join(want.offsets, "") {
		k.w.fail(CheckBooks, "%s has the chart %+v, the model says %+v", whose, got, want)
	}
	differs := func(a ledger.CompanyAccount) bool { return a.NoRefund != want.noRefund(a.Number) }
	if string(state.EncodedList(ledger.RefundList)) != strings.Join(want.refundSettings, "") || slices.ContainsFunc(got.Accounts, differs) {
		k.w.fail(CheckBooks, "%s has the accounts %+v, the model has the refund settings %q", whose, got.Accounts, want.refundSettings)
	}
	differs = func(a ledger.CompanyAccount) bool { return a.Payout != want.markedPayout(a.Number) }
	if string(state.EncodedList(ledger.PayoutList)) != strings.Join(want.payoutSettings, "") || slices.ContainsFunc(got.Accounts, differs) {
		k.w.fail(CheckBooks, "%s has the accounts %+v, the model has the payout settings %q", whose, got.Accounts, want.payoutSettings)
	}
	types := map[string]ledger.AccountType{}
	for _, g := range got.Groups {
		types[g.Pattern] = ledger.TypeLiability
		if g.Asset {
			types[g.Pattern] = ledger.TypeAsset
		}
	}
	if !maps.Equal(types, want.groupTypes()) {
		k.w.fail(CheckBooks, "%s has the groups %+v, the model has the entries %q", whose, got.Groups, want.groups)
	}
}

// settingsAreEverywhere checks that a client reports a change of refund or payout settings as
// complete only after every shard has it.
func (k *checker) settingsAreEverywhere(reported *ledger.Chart) {
	for _, t := range k.shards {
		k.hasSettings(t.id, t.ref.chart.refundSettings, reported.RefundSettings)
		k.hasSettings(t.id, t.ref.chart.payoutSettings, reported.PayoutSettings)
	}
}

// groupsAreEverywhere is settingsAreEverywhere for a change of the groups.
func (k *checker) groupsAreEverywhere(reported *ledger.Chart) {
	for _, t := range k.shards {
		k.hasSettings(t.id, t.ref.chart.groups, reported.GroupEntries)
	}
}

func (k *checker) hasSettings(id shard.ID, own []string, reported []ledger.ChartEntry) {
	var encoded []byte
	for _, e := range reported {
		encoded = e.AppendTo(encoded)
	}
	if !strings.HasPrefix(strings.Join(own, ""), string(encoded)) {
		k.w.fail(CheckBooks, "the settings %+v are reported as complete, but %s has %q", reported, id, own)
	}
}

// closedStaysClosed checks that a closed period never changes: no shard posts a payment with an
// effective date that the first shard has recorded as closed.
func (k *checker) closedStaysClosed(t *shardTruth, r *ledger.Row, op ledger.Operation) {
	first, day := &k.truth(k.w.table.First()).ref.chart, dateOfTerms(op)
	if day == 0 { // the caller chose no date, so the commit time determines the day
		seconds, _ := first.offsetAt(r.DateNs())
		day = dayAt(seconds, r.DateNs())
	} else {
		k.w.count("books", "dated payments posted", 1)
		if day <= t.ref.chart.locked {
			k.w.count("books", "posted behind the lock, by an earlier vote", 1)
		}
	}
	if day <= first.closed {
		k.w.fail(CheckBooks, "%s posts %s on day %d, but the books are closed through day %d", t.id, op.ID(), day, first.closed)
	}
}

// onlyOverdrawsGoBelow checks that a named account falls below its floor only through an overdraw,
// a forced payment or a change of its credit line. The exemption ends when the account recovers.
func (k *checker) onlyOverdrawsGoBelow(t *shardTruth) {
	if !k.w.o.Books {
		return
	}
	for _, named := range k.w.load.clerks.accounts {
		switch a, here := t.state.Account(named.Number); {
		case !here:
		case !a.BelowFloor():
			delete(k.belowFloor, named.Number)
		case !k.belowFloor[named.Number]:
			k.w.fail(CheckFloor, "account %s of %s is below its floor without an overdraw: %+v", named.Name, t.id, a)
		}
	}
}

// trialsAreRight checks that the trial balances that clients have read are correct and final. The
// model uses the whole history, so a later commit that changes one of them is a violation.
func (k *checker) trialsAreRight() {
	if !k.w.o.Books {
		return
	}
	trials := slices.Concat(k.w.load.accountants.trials, k.lastTrials())
	sides := k.bookedSides()
	for _, t := range trials {
		k.w.count("books", "lines of trial balances compared", len(t.lines))
		if got, want := t.lines.String(), t.modelled(sides).String(); got != want {
			k.w.fail(CheckBooks, "%s, trial balance %+v:\n%s\nthe model says:\n%s", t.by, t.query, got, want)
		}
	}
}

// lastTrials computes two trial balances at the latest final moment, directly from the shards'
// states. The first has a random period, which may end before the first payment. The second reaches
// that moment, so it has at least the opening balances.
func (k *checker) lastTrials() []*trial {
	states := k.finalStates(CheckBooks)
	if states == nil {
		return nil
	}
	knownNs := finalBefore(states) - 1
	zone := k.shards[0].ref.chart.zone
	whole := &trial{by: "at the end", lines: trialLines{}}
	whole.query.From = firstDay
	whole.query.To = max(firstDay+1, dayIn(zone, knownNs))
	trials := []*trial{k.w.load.drawTrial("at the end"), whole}
	for _, t := range trials {
		t.query.KnownNs = knownNs
		t.setZone(zone)
		for _, s := range k.shards {
			if err := t.addShard(&view.View{State: s.state}); err != nil {
				k.w.fail(CheckBooks, "the trial balance of %s at the end: %v", s.id, err)
			}
		}
		k.trialAddsUp(t)
	}
	// If a clock was ahead at the founding, no moment of the bank's life may be final yet.
	if len(whole.lines) == 0 && knownNs >= k.foundedNs() {
		k.w.fail(CheckBooks, "nothing was compared at the end, because the trial balance %+v is empty", whole.query)
	}
	return trials
}

// trialAddsUp checks double-entry bookkeeping: in each currency, the opening balances add up to
// zero and the debits equal the credits.
func (k *checker) trialAddsUp(t *trial) {
	if !t.lines.balanced() {
		k.w.fail(CheckBooks, "%s, trial balance %+v does not add up to zero:\n%s", t.by, t.query, t.lines)
	}
}
