package view

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"raftbank/internal/core/ledger"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// defaultScanBudget bounds the rows that one request about a past time reads, outside the event
// loop. Reading that many takes about 50 ms if they are cached. The client then continues with the
// cursor in the answer.
const defaultScanBudget = 1 << 17

func (v *View) budget() int { return cmp.Or(v.ScanBudget, defaultScanBudget) }

// provisionalMark is a prefix of a PastAccounts cursor. It records that the requested time was not
// final at the first request, so the result is provisional even if the time is final by now.
const provisionalMark = "~"

// Finality reports whether a time is final: no further payment can be dated at or before it on this
// shard.
func (v *View) Finality(m query.AtTime) (*serverapi.Finality, error) {
	atNs := m.AtNs
	s := v.State
	f := &serverapi.Finality{
		Final: s.Final(atNs), Level: s.Marks().Level, FoundedNs: s.FoundedNs(), SplitNs: s.SplitNs(), BookNs: s.BookNs(),
		Rows: s.RowCount(), OldestVoteRow: s.OldestVoteRow(),
	}
	if id, ok := s.OldestPrepared(); ok {
		f.OldestVote = id.String()
	}
	return f, nil
}

// PastAccounts returns a scan for accounts as they were at a time.
func (v *View) PastAccounts(m query.PastAccountsArgs) (*Scan, error) {
	atNs := m.AtNs
	if len(m.Accounts) > MaxLines {
		return nil, fmt.Errorf("%d accounts in one request for past balances: at most %d", len(m.Accounts), MaxLines)
	}
	var accounts ledger.Rewind
	var err error
	cursor, provisional := strings.CutPrefix(m.Cursor, provisionalMark)
	if m.Cursor == "" {
		accounts, provisional = v.State.Rewind(slices.Compact(slices.Sorted(slices.Values(m.Accounts)))), !v.State.Final(atNs)
	} else if accounts, err = ledger.ParseRewind(cursor); err != nil {
		return nil, err
	}
	var rows uint64
	var done bool
	cached := snapshotStretches(v, accounts)
	run := func(a *ledger.Archive) { rows, done, err = a.Rewind(accounts, atNs, v.budget(), cached) }
	return &Scan{Run: run, Answer: func(v *View) (any, error) {
		cached.save(v)
		out := &serverapi.PastAccounts{Accounts: []serverapi.Account{}, Provisional: provisional}
		if err != nil || !done {
			out.Next = accounts.String()
			if provisional {
				out.Next = provisionalMark + out.Next
			}
			return out, err
		}
		want := func(p *ledger.Prefetch) {
			for i := range accounts {
				p.SettingsBefore(accounts[i].Account, rows)
			}
		}
		return v.prefetching(want, func(v *View) (any, error) {
			out.Accounts = pastAccountsOf(v.State.PastAccounts(accounts, rows))
			return out, nil
		})
	}}, nil
}

func pastAccountsOf(list []ledger.PastAccount) []serverapi.Account {
	out := []serverapi.Account{}
	for _, then := range list {
		a := accountOf(&then.Named)
		if !then.SettingsKnown && !then.Bank {
			a.CreditLine, a.State = "", ""
			a.MaxBalance = ""
		}
		out = append(out, a)
	}
	return out
}

// PastTotals returns a page of the shard's totals at a final time, as an AfterCount or a *Scan. The
// first page starts from the current totals of all accounts. Every page subtracts the payments
// dated after that time in one range of rows, and the client adds up the pages.
func (v *View) PastTotals(m query.PastTotalsArgs) (any, error) {
	atNs := m.AtNs
	if !v.State.Final(atNs) {
		return nil, fmt.Errorf("time %d is not final on %s: wait until it is", atNs, v.State.Shard())
	}
	if m.Cursor == "" {
		return AfterCount(func(v *View, count *ledger.Count) any {
			return v.subtract(count.Tally(), atNs, ledger.RowRange{To: count.Rows})
		}), nil
	}
	var rows ledger.RowRange
	if _, err := fmt.Sscanf(m.Cursor, "%d-%d", &rows.From, &rows.To); err != nil || rows.To > v.State.RowCount() {
		return nil, fmt.Errorf("%w: %.100q is not a range of the %d rows of %s", ledger.ErrCursor, m.Cursor, v.State.RowCount(), v.State.Shard())
	}
	return v.subtract(ledger.NewTally(), atNs, rows), nil
}

// subtract returns the scan for a page of PastTotals.
func (v *View) subtract(tally *ledger.Tally, atNs int64, rows ledger.RowRange) *Scan {
	out := &serverapi.PastTotals{Totals: []serverapi.PastTotal{}}
	run := func(a *ledger.Archive) {
		if next := a.Subtract(tally, atNs, rows, v.budget()); next < rows.To {
			var r ledger.Row
			a.Read(next, &r)
			out.Next, out.NextNs = fmt.Sprintf("%d-%d", next, rows.To), r.TimeNs
		}
		for _, t := range tally.Totals() {
			out.Totals = append(out.Totals, serverapi.PastTotal{Currency: t.Currency.String(), Accounts: t.Accounts, Customers: t.Customers.String(), Bank: t.Bank.String()})
		}
		for _, u := range tally.Untimed {
			out.Untimed = append(append(out.Untimed, u.ID[:]...), byte(len(u.Shards)))
			for _, s := range u.Shards {
				out.Untimed = binary.LittleEndian.AppendUint32(out.Untimed, uint32(s))
			}
		}
	}
	return &Scan{Run: run, Answer: func(*View) (any, error) { return out, nil }}
}

// Period returns a scan for a page of the statement of a period.
func (v *View) Period(m query.PeriodArgs) (*Scan, error) {
	fromNs, toNs := m.Period.FromNs, m.Period.LastNs()+1
	head, err := v.statementHead(m.StatementArgs)
	if err != nil {
		return nil, err
	}
	if v.emptyOnChild(m.StatementArgs) {
		out := &serverapi.Period{History: *head, Provisional: !v.State.Final(toNs - 1), OpeningBalance: "0", ClosingBalance: "0"}
		return &Scan{Run: func(*ledger.Archive) {}, Answer: func(*View) (any, error) { return out, nil }}, nil
	}
	cursor, err := v.State.UntagCursor(m.Cursor)
	if err != nil {
		return nil, err
	}
	from, err := v.State.PeriodCursor(m.Account, m.Currency, cursor)
	if err != nil {
		return nil, err
	}
	if m.Cursor == "" {
		from.Provisional = !v.State.Final(toNs - 1)
	}
	account, _ := v.State.Timeline(m.Account, m.Currency)
	out := &serverapi.Period{History: *head, Provisional: from.Provisional}
	p := v.newStatementPage(account, &out.History, func() []byte { return out.Encode(m.Encoding) })
	now, _ := v.State.Share(m.Account, m.Currency)
	cached := snapshotStretches(v, ledger.Rewind{{Account: m.Account, Currency: now.Currency}})
	period := ledger.Period{FromNs: fromNs, ToNs: toNs, Lines: Lines(m.Limit), Budget: v.budget(), Cache: cached}
	return cached[0].savedAfter(p.scan(func(a *ledger.Archive) error {
		page, err := a.Period(from, period)
		if err != nil {
			return err
		}
		a.CompletePeriod(&p.account, page.Lines)
		p.setLines(a, page.Lines)
		if page.Closing != nil {
			out.ClosingBalance = page.Closing.String()
		}
		if page.Next != nil {
			out.Next = p.cursorTag + page.Next.String()
		} else {
			out.OpeningBalance = page.Opening.String()
		}
		return nil
	})), nil
}
