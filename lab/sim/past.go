package sim

import (
	"encoding/json"

	"raftbank/internal/client/pastaudit"
	"raftbank/internal/client/session"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// The bank can report balances, audits (totals over all shards) and statements for past times. A
// time is final on a shard once no further payment there can be dated at or before it. Until then,
// results are marked as provisional. For example, a transfer that was prepared at 11:59 may be
// posted at 12:01 with the date 11:59, and so change the balance at 12:00. A final result must
// never change (docs/internals/protocol/commit-time.md).
//
// In two seeds of three, clients imitate reporting jobs: they read audits and balances at past
// times, and statements of periods. They record the results, which checkpast.go compares with the
// model at the end of the run.

// historians is the workload that queries the past. It holds the settings and the results.
type historians struct {
	rng        random
	share      float64 // fraction of the clients' operations
	scanBudget int     // limits a server's scan for one page of a reply; 0 means the default
	moments    []int64 // times that were queried, kept so that they can be queried again
	audits     []pastAuditResult
	balances   []pastBalanceResult
	statements []*periodResult
	feed       feedReaders
}

// place is the target of a query: a shard, and the version of the placement table by which the
// client chose that shard.
type place struct {
	shard   shard.ID
	version shard.Version
}

// pastAudit is a running audit of a past time. It is dropped when the placement table changes.
type pastAudit struct {
	*pastaudit.Audit
	atNs     int64
	version  shard.Version
	upgraded bool // all shards recorded commit times when the audit began
}

// pastAuditResult is the result that a client got for an audit of the time atNs.
type pastAuditResult struct {
	by     string // the client's name
	atNs   int64
	result string // formatted by auditText or auditErrorText
}

// pastBalanceResult is the result that a client got for some balances at the time atNs.
type pastBalanceResult struct {
	by   string // the client's name
	atNs int64
	place
	asked    []shard.Account
	accounts []serverapi.Account
}

// periodResult is the statement that a client got for one account and period.
type periodResult struct {
	by           string // the client's name
	fromNs, toNs int64
	place
	account          refKey
	lines            []serverapi.HistoryLine
	opening, closing string
	provisional      bool
}

// maxPastWaits is how often a simulated audit waits, or repeats a failed round, before it gives up.
const maxPastWaits = 8

func newHistorians(seed uint64) historians {
	h := historians{rng: newRandom(seed, "historians"), feed: newFeedReaders(seed)}
	h.share = pick(h.rng, []float64{0, 0.03, 0.1})
	h.scanBudget = pick(h.rng, []int{24, 200, 0})
	return h
}

// readPast may draw a query about the past, and reports whether it did.
func (l *workload) readPast(c *clientProc) bool {
	h := &l.historians
	if !h.rng.chance(h.share) {
		return false
	}
	t, version := l.w.check.truth(pick(h.rng, c.view().Clusters).Shard), c.view().Version()
	if t.state.Genesis() == nil {
		return false
	}
	atNs := h.drawMoment(t)
	switch n := h.rng.IntN(10); {
	case n < 4:
		l.auditPast(c, &pastAudit{pastaudit.New(c.view().Map(), atNs), atNs, version, l.w.check.recordsCommitTimes()}, maxPastWaits)
	case n < 8:
		f := pastBalanceResult{by: c.name(), atNs: atNs, place: place{t.id, version}, asked: []shard.Account{shard.World, shard.Fees}}
		for range 6 {
			f.asked = append(f.asked, l.pastAccount(c, t).account)
		}
		l.readPastBalances(c, f, "")
	default:
		from := h.drawMoment(t)
		f := &periodResult{by: c.name(), fromNs: min(from, atNs), toNs: max(from, atNs) + 1, place: place{t.id, version}, account: l.pastAccount(c, t)}
		l.readPastStatement(c, f, "")
	}
	return true
}

// drawMoment draws a time to query. The time was queried before, or is near the present, or is at
// or just before the time of a history row, where results change.
func (h *historians) drawMoment(t *shardTruth) int64 {
	rows := t.state.RowCount()
	back := h.rng.between(1, int64(rows))
	switch n := h.rng.IntN(10); {
	case n < 2 && len(h.moments) > 0:
		return pick(h.rng, h.moments)
	case n < 4:
		// Up to 100 ms after the book time, which is the time that the shard gives its new rows.
		return t.state.BookNs() + h.rng.between(0, 100*millisecond)*1000
	case n < 7:
		back = min(back, h.rng.between(1, 12)) // one of the newest rows
	}
	row := t.state.Rows(rows-uint64(back), 1)[0]
	h.moments = append(h.moments, pick(h.rng, []int64{row.DateNs(), row.DateNs() - 1, row.TimeNs}))
	return h.moments[len(h.moments)-1]
}

// pastAccount draws an account of a shard: a founding account, a named account that clerks.go has
// opened, or a company account.
func (l *workload) pastAccount(c *clientProc, t *shardTruth) refKey {
	h := &l.historians
	if len(l.clerks.accounts) > 0 && h.rng.chance(0.5) {
		a := pick(h.rng, l.clerks.accounts)
		if c.home(a.Number) == t.id {
			return keyOf(a.Number, a.Currency)
		}
		return keyOf(pick(h.rng, []shard.Account{shard.World, shard.Fees}), a.Currency)
	}
	r := c.view().Cluster(t.id).Range
	if r.Len() == 0 {
		return keyOf(shard.World, 0)
	}
	return keyOf(r.First+shard.Account(h.rng.IntN(int(r.Len()))), 0)
}

// query sends a strong (linearizable) query to a shard's leader. The callback receives the reply's
// body, or nil if the query has failed.
func (l *workload) query(c *clientProc, at place, q wire.QueryRequest, then func(body []byte)) {
	op := c.call(session.Call{Shard: at.shard, Version: at.version, Build: func(h wire.Header) wire.Message {
		m := q
		m.Header, m.Strong = h, true
		return &m
	}})
	l.track(c, op, &submission{kind: askPast, shard: at.shard, query: &q, then: then})
}

// handleQueryResult handles the result of a query. It schedules s.then as a separate event, to
// avoid re-entering the client.
func (l *workload) handleQueryResult(c *clientProc, s *submission, r *session.Result) {
	var body []byte
	if r.Reply != nil && r.Reply.Status == wire.StatusOK {
		body = r.Reply.Body
	}
	period := query.Period.Args(s.query) // empty for another kind
	if r.Reply != nil && r.Reply.Status == wire.StatusBadRequest && !(period.Account.OfBank() && period.Cursor == "") {
		// All queries are valid. The only permitted refusal is for the first page of a company
		// account's statement, because the shard may have no share of that account.
		l.w.fail(CheckPast, "%s: %s was refused as a bad request, although the query is valid: %s", c.name(), s.name(), r.Reply.Text)
	}
	if !l.w.faultsStopped {
		c.after(0, func() { s.then(body) })
	}
}

// decodeReply reports whether a query has succeeded, and if so decodes its body into page. Faults
// can make a query fail, but never make its reply unreadable.
func (l *workload) decodeReply(body []byte, page any) bool {
	if body == nil {
		return false
	}
	err := json.Unmarshal(body, page)
	if err != nil {
		l.w.fail(CheckPast, "cannot decode a reply as %T: %v", page, err)
	}
	return err == nil
}

// auditPast sends the next round of an audit's queries, or records the result if the audit is
// complete. waits is how many more times the audit may wait and try again.
func (l *workload) auditPast(c *clientProc, a *pastAudit, waits int) {
	queries := a.Round()
	if len(queries) == 0 {
		l.w.count("past", "audits", 1)
		l.historians.audits = append(l.historians.audits, pastAuditResult{c.name(), a.atNs, auditText(a.Result())})
		return
	}
	bodies, open, failed := make([][]byte, len(queries)), len(queries), false
	for i, q := range queries {
		l.query(c, place{q.Shard, a.version}, q.Request, func(body []byte) {
			bodies[i], open, failed = body, open-1, failed || body == nil
			switch {
			case open > 0: // other replies of this round are outstanding
			case !failed && !l.takeRound(c, a, bodies):
			case !failed && a.Waiting() == nil:
				l.auditPast(c, a, waits)
			case waits > 0:
				c.after(200*millisecond, func() { l.auditPast(c, a, waits-1) })
			}
		})
	}
}

// takeRound passes a round's replies to an audit, and reports whether the audit can continue. An
// error is recorded as the audit's result, unless an unfinished upgrade explains it.
func (l *workload) takeRound(c *clientProc, a *pastAudit, bodies [][]byte) bool {
	err := a.Take(bodies)
	if err == nil {
		return true
	}
	result := auditErrorText(err)
	if result != auditNeedsUpgrade || a.upgraded {
		l.historians.audits = append(l.historians.audits, pastAuditResult{c.name(), a.atNs, result})
	}
	return false
}

// readPastBalances reads balances at a past time, and records them unless they are provisional.
func (l *workload) readPastBalances(c *clientProc, f pastBalanceResult, cursor string) {
	q := *query.PastAccounts.With(query.PastAccountsArgs{Accounts: f.asked, AtNs: f.atNs, Cursor: cursor}).Message(wire.Header{}, false)
	l.query(c, f.place, q, func(body []byte) {
		var page serverapi.PastAccounts
		switch {
		case !l.decodeReply(body, &page):
		case page.Next != "":
			l.readPastBalances(c, f, page.Next)
		case page.Provisional:
			l.w.count("past", "provisional balances", 1)
		default:
			l.w.count("past", "final balances", 1)
			f.accounts = page.Accounts
			l.historians.balances = append(l.historians.balances, f)
		}
	})
}

// readPastStatement reads a period's statement from cursor on, and records it after the last page.
func (l *workload) readPastStatement(c *clientProc, f *periodResult, cursor string) {
	page := query.StatementArgs{Account: f.account.account, Currency: f.account.currency, Cursor: cursor, Limit: uint32(l.historians.rng.between(1, 40))}
	args := query.PeriodArgs{StatementArgs: page, Period: query.Interval{FromNs: f.fromNs, ToNs: f.toNs}}
	q := *query.Period.With(args).Message(wire.Header{}, false)
	l.query(c, f.place, q, func(body []byte) {
		var page serverapi.Period
		if !l.decodeReply(body, &page) {
			return
		}
		f.lines = append(f.lines, page.Lines...)
		if page.Next != "" {
			l.readPastStatement(c, f, page.Next)
			return
		}
		l.w.count("past", "statements", 1)
		f.opening, f.closing, f.provisional = page.OpeningBalance, page.ClosingBalance, page.Provisional
		l.historians.statements = append(l.historians.statements, f)
	})
}
