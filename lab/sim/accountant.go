package sim

import (
	"errors"
	"fmt"
	"slices"

	"raftbank/internal/client/chart"
	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// The chart is the bookkeeping setup that all shards must agree on: the company accounts, their
// types, the time zone, and the last day that is closed to new payments. Each shard has its
// own copy, a list of chart entries. There is no coordinator: a client adds an entry on the first
// shard and copies it to the others, so an update can race with another update or stop halfway.
//
// A trial balance is a report of the accounts' totals over a range of days. It must add up to zero,
// and must not change once those days are closed (docs/internals/protocol/books.md).
//
// With Options.Books, clients also imitate the company's accountants. They change the chart through
// package chart, as package client does, and read trial balances. The checks are in checkbooks.go.

// accountants holds the settings and the results of the bookkeeping workload.
type accountants struct {
	rng      random
	groupRNG random
	share    float64         // fraction of the clients' operations
	accounts []shard.Account // company accounts whose opening has completed
	trials   []*trial        // trial balances that were read to the last page
}

// maxChartRounds bounds the rounds in which an accountant reads the charts for one task.
const maxChartRounds = 30

var chartKindNames = map[ledger.ChartKind]string{
	ledger.ChartOpen: "open", ledger.ChartType: "type", ledger.ChartZone: "zone", ledger.ChartLock: "close", ledger.ChartReopen: "reopen",
	ledger.ChartGroup: "group", ledger.ChartNoGroup: "removal of a group",
}

func newAccountants(o Options) accountants {
	a := accountants{rng: newRandom(o.Seed, "accountants"), groupRNG: newRandom(o.Seed, "groups")}
	if o.Books {
		a.share = pick(a.rng, []float64{0.03, 0.08, 0.15})
	}
	return a
}

// keepBooks may begin a trial balance or a chart update, and reports whether it did. Sometimes it
// begins two updates, which race with each other.
func (l *workload) keepBooks(c *clientProc) bool {
	rng := l.accountants.rng
	if !rng.chance(l.accountants.share) {
		return false
	}
	if rng.chance(0.35) {
		l.beginTrial(c, l.drawTrial(c.name()), maxChartRounds)
		return true
	}
	l.updateChart(c, l.drawChartUpdate(), 0, maxChartRounds)
	l.changeGroup(c)
	other := pick(rng, l.w.clients)
	if rng.chance(0.3) {
		l.soon(other, 20*millisecond, func() { l.updateChart(other, l.drawChartUpdate(), 0, maxChartRounds) })
	}
	return true
}

// changeGroup may begin to set or remove a group of customers' accounts.
func (l *workload) changeGroup(c *clientProc) {
	rng := l.accountants.groupRNG
	if !rng.chance(0.15) {
		return
	}
	e := ledger.ChartEntry{Kind: ledger.ChartNoGroup, Text: pick(rng, groupPatterns)}
	if rng.chance(0.8) {
		e.Kind = ledger.ChartGroup
		e.Type = pick(rng, []ledger.AccountType{ledger.TypeAsset, ledger.TypeAsset, ledger.TypeLiability})
	}
	l.updateChart(c, &chart.Update{Entry: e}, 0, maxChartRounds)
}

// drawChartUpdate draws a chart entry. Some updates also set whether the account allows refunds, or
// whether it is a payout account.
func (l *workload) drawChartUpdate() *chart.Update {
	rng := l.accountants.rng
	u := &chart.Update{Entry: l.drawChartEntry()}
	switch {
	case u.Entry.Kind == ledger.ChartOpen && rng.chance(0.3):
		u.Refundable = new(false)
	case u.Entry.Kind == ledger.ChartType && rng.chance(0.7):
		u.Refundable = new(rng.chance(0.5))
		u.Entry.Type = pick(rng, []ledger.AccountType{u.Entry.Type, ledger.TypeUnclassified})
	}
	ofAccount := u.Entry.Kind == ledger.ChartOpen || u.Entry.Kind == ledger.ChartType
	if ofAccount && rng.chance(0.4) {
		u.Payout = new(rng.chance(0.8))
	}
	return u
}

func (l *workload) drawChartEntry() ledger.ChartEntry {
	rng := l.accountants.rng
	name, accountType := fmt.Sprintf("@books:%d", rng.IntN(8)), ledger.AccountType(rng.between(int64(ledger.TypeAsset), int64(ledger.TypeExpense)))
	switch n := rng.IntN(100); {
	case n < 25:
		return ledger.ChartEntry{Kind: ledger.ChartOpen, Text: name, Type: accountType}
	case n < 32:
		return ledger.ChartEntry{Kind: ledger.ChartType, Text: pick(rng, []string{name, "@fees"}), Type: accountType}
	case n < 45:
		return ledger.ChartEntry{Kind: ledger.ChartZone, Text: pick(rng, []string{"Sim/East", "Sim/West"})}
	case n < 80: // firstDay may not have ended yet
		return ledger.ChartEntry{Kind: ledger.ChartLock, Day: firstDay - ledger.Day(rng.IntN(3))}
	}
	return ledger.ChartEntry{Kind: ledger.ChartReopen, Day: pick(rng, []ledger.Day{0, firstDay - 3, firstDay - 2, firstDay - 1})}
}

// readCharts reads the chart from every shard in the client's placement table, and passes the
// copies to the callback. It passes nil if any of the reads fails. If finalNs is not 0, the client
// is waiting for that moment to become final.
func (l *workload) readCharts(c *clientProc, finalNs int64, then func([]chart.Copy, shard.Version)) {
	table, q := c.view().Map(), *query.Chart.With(query.AtTime{AtNs: finalNs}).Message(wire.Header{}, false)
	copies := make([]chart.Copy, len(table.Shards()))
	open, failed := len(copies), false
	for i, s := range table.Shards() {
		l.query(c, place{s, table.Version()}, q, func(body []byte) {
			var answer serverapi.ChartCopy
			var err error
			if !l.decodeReply(body, &answer) {
				failed = true
			} else if copies[i], err = chart.Read(s, answer, l.w.plan.bankAccounts); err != nil {
				failed = true
				l.w.fail(CheckBooks, "%s read an invalid chart: %v", c.name(), err)
			}
			if open--; open == 0 && failed {
				then(nil, 0)
			} else if open == 0 {
				then(copies, table.Version())
			}
		})
	}
}

// updateChart runs one round of an update: it reads all copies of the chart and takes the step that
// u.Next derives from them. Clients are killed too rarely to interrupt updates at every step, so
// some updates are abandoned at random.
func (l *workload) updateChart(c *clientProc, u *chart.Update, finalNs int64, rounds int) {
	rng := l.accountants.rng
	if rounds == 0 || rng.chance(0.04) {
		l.w.count("books", "updates abandoned", 1)
		return
	}
	again := func(withinUs, finalNs int64) { l.soon(c, withinUs, func() { l.updateChart(c, u, finalNs, rounds-1) }) }
	l.readCharts(c, finalNs, func(copies []chart.Copy, version shard.Version) {
		if copies == nil {
			again(400*millisecond, finalNs)
			return
		}
		l.setZone(c, u, chart.Longest(copies).Chart)
		switch step, err := u.Next(copies); {
		case errors.Is(err, chart.ErrInvalid):
			l.w.fail(CheckBooks, "%s, update %+v: %v", c.name(), u.Entry, err)
		case err != nil:
			l.w.count("books", "updates refused", 1)
		case step.Done():
			l.finishChartUpdate(u, copies[0].Chart)
		case step.Waiting != 0: // step.FinalNs is not final on all shards yet
			l.w.count("books", "waits for a final time", 1)
			again(400*millisecond, step.FinalNs)
		default: // sometimes delay the step, so that it is based on stale copies
			if step.Adds && u.Entry.Kind == ledger.ChartLock && rng.chance(0.5) {
				l.payAcrossLock(u.Entry.Day)
			}
			l.soon(c, pick(rng, []int64{0, 0, 0, 500 * millisecond}), func() { l.sendStep(c, u, step, version, func() { again(0, 0) }) })
		}
	})
}

// sendStep sends the changes of a step, and runs the callback when all shards have answered or
// failed.
func (l *workload) sendStep(c *clientProc, u *chart.Update, step chart.Step, version shard.Version, then func()) {
	open := len(step.Send)
	for _, s := range step.Send {
		op := c.call(session.Call{Shard: s.Shard, Version: version, Build: func(h wire.Header) wire.Message {
			return &wire.ChangeRequest{Header: h, Changes: s.Changes}
		}})
		l.track(c, op, &submission{kind: askChart, shard: s.Shard, change: s.Changes[0], answered: func(r *session.Result) {
			if r.Reply != nil && len(r.Reply.Results) > 0 {
				code := r.Reply.Results[0].Code
				if code == ledger.ResultChanged {
					u.Accepted(step)
				}
				if code == ledger.ResultConflict {
					l.w.count("books", "entries that lost a race", 1)
				}
			}
			if open--; open == 0 && !l.w.faultsStopped {
				then()
			}
		}})
	}
}

// finishChartUpdate checks that a completed update has taken effect in result, the chart that
// package client would return. A newly opened account becomes available for payments.
func (l *workload) finishChartUpdate(u *chart.Update, result *ledger.Chart) {
	if u.Refundable != nil || u.Payout != nil {
		l.w.count("books", "completed: account setting", 1)
		l.w.check.settingsAreEverywhere(result)
	}
	e := u.Entry
	if e.Kind.List() == ledger.GroupList {
		l.w.check.groupsAreEverywhere(result)
	}
	l.w.count("books", "completed: "+chartKindNames[e.Kind], 1)
	switch a := result.Named(e.Text); {
	case e.Kind == ledger.ChartLock && result.Closed < e.Day:
		l.w.fail(CheckBooks, "a close through day %d has completed, but the books are closed through %d", e.Day, result.Closed)
	case e.Kind == ledger.ChartOpen && (a == nil || int(a.Number-shard.World) >= result.Usable):
		l.w.fail(CheckBooks, "the opening of %s has completed, but the account is not usable", e.Text)
	case e.Kind == ledger.ChartOpen && !slices.Contains(l.accountants.accounts, a.Number):
		l.accountants.accounts = append(l.accountants.accounts, a.Number)
	}
}

// drawTrial draws the period and the groups of a trial balance.
func (l *workload) drawTrial(by string) *trial {
	rng := l.accountants.rng
	t := &trial{by: by, lines: trialLines{}}
	t.query.To = firstDay + 1 - ledger.Day(rng.IntN(4))
	t.query.From = pick(rng, []ledger.Day{0, t.query.To - 1, t.query.To})
	if rng.chance(0.3) {
		t.query.Patterns = shard.Grouping{trialPattern}
	}
	return t
}

// beginTrial chooses a trial balance's time, waits until it is final, and then reads all pages.
func (l *workload) beginTrial(c *clientProc, t *trial, rounds int) {
	l.readCharts(c, t.query.KnownNs, func(copies []chart.Copy, version shard.Version) {
		if slices.ContainsFunc(copies, func(c chart.Copy) bool { return c.Level < ledger.LevelFacts }) {
			return
		}
		rng := l.accountants.rng
		// The report covers the payments that were committed up to KnownNs. The first successful
		// round chooses that time: the present, or up to 10 s earlier.
		if copies != nil && t.query.KnownNs == 0 {
			t.query.KnownNs = max(1, chart.NewestNs(copies)-pick(rng, []int64{0, 0, rng.between(0, 10e9)}))
		}
		if wait := chart.AwaitFinal(copies, t.query.KnownNs); copies != nil && wait.Done() {
			t.setZone(chart.Longest(copies).Chart.Zone)
			t.query.ChartGroups = copies[0].ForReport(&t.query.Span, l.w.plan.bankAccounts).Groups
			l.readTrial(c, t, copies, version, 0)
		} else if rounds > 0 {
			l.soon(c, 400*millisecond, func() { l.beginTrial(c, t, rounds-1) })
		}
	})
}

// readTrial reads the remaining pages of a trial balance, starting at row on the shard of left[0].
// It abandons the trial balance if a page cannot be read.
func (l *workload) readTrial(c *clientProc, t *trial, left []chart.Copy, version shard.Version, row uint64) {
	if len(left) == 0 {
		l.w.count("books", "trial balances", 1)
		l.w.check.trialAddsUp(t)
		l.accountants.trials = append(l.accountants.trials, t)
		return
	}
	l.query(c, place{left[0].Shard, version}, t.request(row, left[0].Rows), func(body []byte) {
		var page serverapi.TrialPage
		if !l.decodeReply(body, &page) {
			return
		}
		t.addPage(&page)
		if page.Next == 0 {
			left = left[1:]
		}
		l.readTrial(c, t, left, version, page.Next)
	})
}
