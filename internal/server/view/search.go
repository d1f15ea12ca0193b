package view

import (
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"

	"raftbank/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// SearchIndex is the server's search index. It is called outside the event loop, with an archive
// that has every committed row.
type SearchIndex interface {
	// Search returns the matches of a query, newest first. named has the first rows of the
	// operations in q.IDs, and oldestPrepared is State.OldestVoteRow at the time of the request.
	Search(a *ledger.Archive, q *serverapi.SearchQuery, named []uint64, oldestPrepared uint64) Matches
	// Totals returns the totals of a query.
	Totals(a *ledger.Archive, q *serverapi.TotalsQuery) *serverapi.PaymentTotals
	// Linked returns, in ascending order, the first row of every operation in [from, end) that
	// refers to one of the targets. It may return other rows too. end is at most to, and equals
	// from if the index does not cover those rows.
	Linked(targets []ledger.Target, from, to uint64) (rows []uint64, end uint64)
	// MetadataFilter returns a function that reports whether an account's stored metadata matches
	// a query. That function reads nothing, so the event loop may call it too, but not concurrently.
	MetadataFilter(q *serverapi.AccountSearch) func(stored []byte) bool
}

// Matches is what a SearchIndex has found. Next and Behind are as in serverapi.SearchPage.
type Matches struct {
	Found  []Match
	Next   uint64
	Behind bool
}

// Match is an operation that passes a query's filters. If its row is a YES vote, its outcome and
// its date have not been checked.
type Match struct {
	Row       ledger.Row
	Operation ledger.Operation
	Actor     ledger.Actor
	ByID      bool // as in serverapi.SearchHit
	// Cause, Available and Before are the details of a decline's serverapi.Refusal.
	Cause     shard.Account
	Available ledger.Amount
	Before    []shard.ID
}

// maxTotals limits the entries of an answer, which is encoded in the event loop.
const maxTotals = 8192

// indexQuery decodes the query in a request for the search index.
func indexQuery[T any](v *View, text query.JSON[T]) (q T, err error) {
	if v.Index == nil || !v.Strong {
		return q, fmt.Errorf("server %s answers searches only as a leader with a search index", v.Server)
	}
	return text.Decode()
}

// Search returns the scan that answers a query.Search.
func (v *View) Search(m query.SearchArgs) (*Scan, error) {
	q, err := indexQuery(v, m.Query)
	if err != nil {
		return nil, err
	}
	q.Limit = Lines(m.Limit) // the request's cost was computed from m.Limit, not q.Limit
	if max(utf8.RuneCountInString(q.Text), utf8.RuneCountInString(q.Reference)) > serverapi.MaxSearchText ||
		len(q.Metadata) > serverapi.MaxSearchPairs || len(q.Accounts) > serverapi.MaxSearchAccounts || len(q.IDs) > 2 || q.Series > shard.Series {
		return nil, errors.New("the search has too much text, or too many metadata pairs, accounts or ids")
	}
	var named []uint64
	for _, text := range q.IDs {
		id, err := ledger.ParseTransferID(text)
		if err != nil {
			return nil, err
		}
		if o, ok := v.State.Lookup(id); ok {
			named = append(named, o.VotePos)
		}
	}
	index := v.Index
	oldestPrepared := v.State.OldestVoteRow()
	matches := Matches{}
	return &Scan{
		Run: func(a *ledger.Archive) { matches = index.Search(a, &q, named, oldestPrepared) },
		Answer: func(v *View) (any, error) {
			return v.prefetching(matches.want, func(v *View) (any, error) {
				return encoded(v.searchPage(&q, &matches).Encode(m.Encoding)), nil
			})
		},
	}, nil
}

// want says what searchPage reads. A plain payment within the shard needs nothing more.
func (m *Matches) want(p *ledger.Prefetch) {
	for i := range m.Found {
		switch row := &m.Found[i].Row; {
		case row.Kind == ledger.RowPrepare || m.Found[i].Operation.PlacesHold():
			p.Hold(row.Record.ID(), 0)
		case ledger.TransferOf(&row.Record).Kind != ledger.KindTransfer:
			p.Row(row.Position)
		}
	}
}

func (v *View) searchPage(q *serverapi.SearchQuery, matches *Matches) *serverapi.SearchPage {
	bank := v.State.Genesis().Bank
	page := &serverapi.SearchPage{Bank: hex.EncodeToString(bank[:]), Next: matches.Next, Behind: matches.Behind}
	page.Hits = slices.Grow(page.Hits, len(matches.Found))
	for i := range matches.Found {
		if hit, ok := v.searchHit(q, &matches.Found[i]); ok {
			page.Hits = append(page.Hits, hit)
		}
	}
	return page
}

// searchHit completes a match from the ledger's state, such as with the outcome of a vote, and
// reports whether it still matches.
func (v *View) searchHit(q *serverapi.SearchQuery, m *Match) (serverapi.SearchHit, bool) {
	op := m.Operation
	row := &m.Row
	terms := m.Operation.Terms()
	hit := serverapi.SearchHit{Payment: paymentOf(op), Row: row.Position, TimeNs: row.TimeNs, ByID: m.ByID}
	hit.Text = op.Text()
	hit.Actor = api.ActorOf(m.Actor)
	if q.DeclinedTransfers() { // a refusal is final, so the state has nothing to add
		hit.Refusal = &serverapi.Refusal{Reason: api.Reason(row.Reason.String()), Account: api.Account(m.Cause), Before: m.Before}
		if row.Reason == ledger.ReasonInsufficientFunds && m.Cause != 0 {
			hit.Refusal.Available = m.Available.String()
		}
		hit.Hold = holdOf(v.State, op)
		return hit, true
	}
	hit.CommitNs = row.DateNs()
	if row.Kind == ledger.RowPrepare {
		o, _ := v.State.Lookup(op.ID())
		switch {
		case o.VotePos != row.Position: // a restore has dropped this vote
			return hit, false
		case o.State == ledger.Committed && q.Includes(o.DateNs) && q.Days.Includes(terms.Day, o.DateNs):
			hit.CommitNs = o.DateNs
		case o.State == ledger.Prepared && (q.ToNs == 0 || row.TimeNs < q.ToNs):
			// Another shard's vote may give the payment a later commit time, so the client has to
			// check it against the start of the period.
			hit.CommitNs = 0
		default:
			return hit, false
		}
	}
	if row.Kind == ledger.RowHold {
		holds := v.holdByID(query.HoldsArgs{ID: op.ID()}).Holds
		if len(holds) == 0 {
			return hit, false
		}
		hit.HoldInfo = holds[0]
	}
	if q.Declined {
		declined := v.unplacedHold(op.ID())
		if declined == nil || declined.Row != row.Position {
			return hit, false
		}
		hit.HoldInfo = *declined
	}
	hit.Hold = holdOf(v.State, op)
	return hit, true
}

// PaymentTotals returns the scan that answers a query.PaymentTotals.
func (v *View) PaymentTotals(m query.TotalsArgs) (*Scan, error) {
	q, err := indexQuery(v, m.Query)
	if err != nil {
		return nil, err
	}
	if len(q.Bounds) < 2 || len(q.Bounds) > serverapi.MaxPeriods+1 || !slices.IsSorted(q.Bounds) || len(q.Accounts) > serverapi.MaxSearchAccounts {
		return nil, fmt.Errorf("totals need 1 to %d ascending periods and at most %d accounts", serverapi.MaxPeriods, serverapi.MaxSearchAccounts)
	}
	index := v.Index
	var totals *serverapi.PaymentTotals
	unfinished := v.Unsettled && v.hasPrepared(&q)
	return &Scan{
		Run: func(a *ledger.Archive) { totals = index.Totals(a, &q) },
		Answer: func(*View) (any, error) {
			if n := len(totals.Totals); n > maxTotals {
				return nil, fmt.Errorf("the totals have %d entries, but the limit is %d: ask for fewer periods", n, maxTotals)
			}
			totals.Behind = totals.Behind || unfinished
			return totals, nil
		},
	}, nil
}

// hasPrepared reports whether a transfer that is still prepared could count in a query's totals.
func (v *View) hasPrepared(q *serverapi.TotalsQuery) bool {
	// While a transfer is prepared, FinalBeforeNs is the time of the oldest vote.
	if v.State.PreparedCount() == 0 || v.State.FinalBeforeNs() >= q.Bounds[len(q.Bounds)-1] {
		return false
	}
	return len(q.Accounts) == 0 || slices.ContainsFunc(q.Accounts, func(a uint64) bool { return v.State.HasPreparedOn(shard.Account(a)) })
}
