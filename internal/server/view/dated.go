package view

import (
	"cmp"
	"math/big"
	"slices"

	"raftbank/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// Dated returns a scan for a page of an account's statement by effective date. The first page
// starts from the account's current balance. The pages then follow the account's chain backwards,
// until the rows are too old to affect the period.
func (v *View) Dated(m query.DatedArgs) (*Scan, error) {
	q, err := v.finalReport(m.Query)
	if err != nil {
		return nil, err
	}
	at := ledger.Cursor{}
	for _, c := range v.State.Rewind([]shard.Account{m.Account}) {
		if !m.Account.OfBank() || c.Currency == m.Currency {
			at = c
		}
	}
	var head *serverapi.History
	if at.Account != 0 && q.Row == 0 {
		head, _ = v.statementHead(query.StatementArgs{Account: m.Account, Currency: m.Currency}) // it fails only for a missing account
	} else if at.Account != 0 {
		at.Row = q.Row
	}
	if q.Limit == 0 {
		return v.datedBalance(at, &q.Span, head, m.Encoding), nil
	}
	cache := cmp.Or(v.Statements, new(StatementCache))
	id := statementOf(&at, &q.Span, v.State.Version())
	r := &datedReader{at: at, query: q, head: head, budget: v.budget(), cached: cache.use(id, q.Below)}
	scan := scanOnly(func(a *ledger.Archive) (encoded, error) { return r.page(a, m.Encoding) })
	return &Scan{Run: scan.Run, Answer: func(v *View) (any, error) {
		if r.worthCaching() {
			cache.add(cachedRun{r.read, id, q.Below})
		}
		return scan.Answer(v)
	}}, nil
}

// datedReader builds one page from datedRuns. It uses any number of cached runs, but reads at most
// one run from the history.
type datedReader struct {
	at     ledger.Cursor
	query  *serverapi.ReportQuery
	head   *serverapi.History
	budget int
	cached map[uint64]*datedRun // keyed by datedRun.start
	read   *datedRun            // the run read from the history, or nil
}

// worthCaching reports whether a new run was read and should be cached. A run that covers a whole
// statement of only one page is not cached, because no further page will need it.
func (r *datedReader) worthCaching() bool {
	if r.read == nil {
		return false
	}
	whole := r.query.Row == 0 && len(r.cached) == 0 && r.read.next == 0
	return !whole || len(r.read.keys) >= r.query.Limit
}

func (r *datedReader) page(a *ledger.Archive, e serverapi.Encoding) (encoded, error) {
	page := &serverapi.DatedPage{Head: r.head, Later: new(big.Int), Debits: new(big.Int), Credits: new(big.Int)}
	var candidates [][]serverapi.LineKey
	for r.at.Row > 0 {
		run, err := r.nextRun(a)
		if err != nil {
			return nil, err
		}
		if run == nil {
			break
		}
		page.Later.Add(page.Later, run.later)
		page.Debits.Add(page.Debits, run.debits)
		page.Credits.Add(page.Credits, run.credits)
		if keys := run.below(r.query.Below); len(keys) > 0 {
			candidates = append(candidates, keys)
		}
		r.at.Row = run.next
	}
	page.Next = r.at.Row
	for _, key := range highest(candidates, r.query.Limit) {
		line, err := datedLine(a, r.at, key)
		if err != nil {
			return nil, err
		}
		page.Lines = append(page.Lines, serverapi.DatedLine{Key: key, Line: line})
	}
	return page.Encode(e), nil
}

// nextRun returns the run that starts at r.at.Row. It returns nil if that run is not cached and
// this request has already read one.
func (r *datedReader) nextRun(a *ledger.Archive) (*datedRun, error) {
	q := r.query
	if run := r.cached[r.at.Row]; run != nil && run.covers(q) {
		return run, nil
	}
	if r.read != nil {
		return nil, nil
	}
	limit := ledger.ChainLimit{SinceNs: min(q.From.EarliestNs(), q.To.EarliestNs(), q.KnownNs), Budget: r.budget}
	for start := range r.cached { // order does not matter: it finds a maximum
		if start < r.at.Row {
			limit.StopRow = max(limit.StopRow, start)
		}
	}
	run, err := readRun(a, r.at, q, limit)
	if err != nil {
		return nil, err
	}
	r.read = run
	return run, nil
}

// highest merges the lists and returns the n highest keys. Each list must be in descending order
// and not empty.
func highest(lists [][]serverapi.LineKey, n int) (keys []serverapi.LineKey) {
	byFirst := func(a, b []serverapi.LineKey) int { return a[0].Compare(b[0]) }
	slices.SortFunc(lists, byFirst)
	for len(lists) > 0 && len(keys) < n {
		top := lists[len(lists)-1]
		lists = lists[:len(lists)-1]
		keys = append(keys, top[0])
		if rest := top[1:]; len(rest) > 0 {
			i, _ := slices.BinarySearchFunc(lists, rest, byFirst)
			lists = slices.Insert(lists, i, rest)
		}
	}
	return keys
}

// datedLine reads the statement line that a key identifies. Only keys are cached, never lines,
// because a line's text can be erased.
func datedLine(a *ledger.Archive, at ledger.Cursor, key serverapi.LineKey) (line serverapi.HistoryLine, err error) {
	at.Row = key.Row + 1
	_, err = a.AccountPayments(&at, ledger.ChainLimit{Budget: 1}, func(p *ledger.AccountPayment) {
		line = historyLine(a, new(a.Line(at.Account, at.Currency, &p.Link)))
		line.Amount = new(big.Int).Sub(p.Credits.Big(), p.Debits.Big()).String()
	})
	line.EffectiveDate = api.DateOf(key.Day)
	line.Balance, line.Available = "", ""
	return line, err
}
