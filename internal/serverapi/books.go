package serverapi

import (
	"cmp"
	"math/big"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// Limits of the company's reports.
const (
	MaxGroups      = 1000 // of customers, in all currencies together
	MaxReportLines = 1024 // of a JournalPage, a DatedPage or a GroupPage
)

// ChartCopy is a shard's copy of the chart (the company accounts, time zone and closed periods). It
// also says up to which time the shard's books are final, meaning that no further payment can be
// dated earlier.
type ChartCopy struct {
	Bank    string `json:"bank"` // the bank's id, in hex
	Level   uint32 `json:"level"`
	Entries []byte `json:"entries,omitempty"`  // for ledger.ReadChart
	TimesNs []byte `json:"times_ns,omitempty"` // when the shard wrote each entry, in 8 little-endian bytes
	Offsets []byte `json:"offsets,omitempty"`  // the ledger.OffsetList
	Refunds []byte `json:"refunds,omitempty"`  // the ledger.RefundList
	Payouts []byte `json:"payouts,omitempty"`  // the ledger.PayoutList
	Actors  []byte `json:"actors,omitempty"`   // for ledger.ChartActors.Decode
	// Groups is the ledger.GroupList, and GroupTimesNs has its times.
	Groups       []byte `json:"groups,omitempty"`
	GroupTimesNs []byte `json:"group_times_ns,omitempty"`
	// FoundedNs is the time of the shard's first row. The first Rows rows have every payment that is
	// committed before FinalBeforeNs.
	FoundedNs     int64  `json:"founded_ns"`
	BookNs        int64  `json:"book_ns"`
	FinalBeforeNs int64  `json:"final_before_ns"`
	Rows          uint64 `json:"rows"`
}

// ReportQuery asks a shard for a page of a report. Span.KnownNs must be final there.
type ReportQuery struct {
	ledger.Span
	// Row is where the page begins: 0, or the previous page's Next. A trial balance and a journal
	// stop before the row End.
	Row uint64 `json:"row,omitempty"`
	End uint64 `json:"end,omitempty"`
	// Patterns group the customers of a trial balance. A GroupPage has the names in Group that follow AfterName.
	Patterns  shard.Grouping `json:"patterns,omitempty"`
	Group     string         `json:"group,omitempty"`
	AfterName string         `json:"after_name,omitempty"`
	// ChartGroups are those that the chart had for the span. The client chooses them, so that all shards
	// use the same ones.
	ChartGroups shard.ChartGroups `json:"chart_groups,omitempty"`
	// Below limits the lines of a DatedPage to those with a lower key.
	Below *LineKey `json:"below,omitempty"`
	Limit int      `json:"limit,omitempty"` // of lines or names; at most MaxReportLines
}

// TrialKey returns the line of a customer's account.
func (q *ReportQuery) TrialKey(name string, currency shard.Currency) TrialKey {
	group := q.ChartGroups.Key(q.Patterns, name)
	return TrialKey{Group: shard.GroupName(group.Key), Asset: group.Asset, Currency: currency}
}

// TrialPage has the sums of a range of one shard's rows. A trial balance is the sum of all pages of
// all shards.
type TrialPage struct {
	Sums []TrialSum `json:"sums"`
	Next uint64     `json:"next,omitempty"`
	// TooManyGroups is set, and Sums is empty, if this page alone has more than MaxGroups groups.
	TooManyGroups bool `json:"too_many_groups,omitempty"`
}

// TrialKey names a line of a trial balance: a company account, a group of customers or, with
// neither, the money in transit.
type TrialKey struct {
	Account  shard.Account  `json:"account,omitempty"`
	Group    string         `json:"group,omitempty"`
	Currency shard.Currency `json:"currency,omitempty"`
	Asset    bool           `json:"asset,omitempty"` // of a group; otherwise it is a liability
}

// TrialSum has the sums of the debits and credits of one line of a trial balance.
type TrialSum struct {
	TrialKey
	Opening *big.Int `json:"opening"` // debits minus credits before the period
	Debits  *big.Int `json:"debits"`
	Credits *big.Int `json:"credits"`
}

// JournalPage has the payments of a period that one shard reports, in the order of their rows.
type JournalPage struct {
	Lines []JournalLine `json:"lines"`
	// Next is the row at which the shard continues, and NextNs the time of that row.
	Next   uint64 `json:"next,omitempty"`
	NextNs int64  `json:"next_ns,omitempty"`
}

// JournalLine is a committed payment whose EffectiveDate is always set. The opening balances of the
// accounts that were created with the bank form one line without an ID.
type JournalLine struct {
	Payment
	Row    uint64 `json:"row"`
	TimeNs int64  `json:"time_ns"` // of that row
}

// LineKey orders the lines of an account's statement by effective date.
type LineKey struct {
	CommitNs int64      `json:"commit_ns"`
	Row      uint64     `json:"row"`
	Shard    shard.ID   `json:"shard"` // that wrote the row
	Day      ledger.Day `json:"day"`   // compared first; it is last to avoid padding
}

// Compare returns a negative number if k is earlier than other, 0 if they are equal, and otherwise a
// positive number.
func (k LineKey) Compare(other LineKey) int {
	return cmp.Or(cmp.Compare(k.Day, other.Day), cmp.Compare(k.CommitNs, other.CommitNs), cmp.Compare(k.Row, other.Row), cmp.Compare(k.Shard, other.Shard))
}

// DatedPage is what a run of an account's rows contributes to its statement by effective date.
type DatedPage struct {
	// Head is the account as it is now. Only the first page has it, and only if the shard has the account.
	Head *History `json:"head,omitempty"`
	// Later is the credits minus the debits of the payments after the span. Debits and Credits are
	// the sums within the span.
	Later   *big.Int    `json:"later"`
	Debits  *big.Int    `json:"debits"`
	Credits *big.Int    `json:"credits"`
	Lines   []DatedLine `json:"lines"` // those with the highest keys, in descending order
	Next    uint64      `json:"next,omitempty"`
}

// DatedLine is a posted line without a balance.
type DatedLine struct {
	Key  LineKey     `json:"key"`
	Line HistoryLine `json:"line"`
}

// GroupPage has names of accounts, in ascending order.
type GroupPage struct {
	Names []string `json:"names"`
}

// OverdrawnPage has what some of a shard's customers owed at the end of a span.
type OverdrawnPage struct {
	Sums []OverdrawnSum `json:"sums"`
	// Busy, if not 0, is an account that Sums leaves out, because it has too many rows for one page.
	Busy shard.Account `json:"busy,omitempty"`
	Next uint64        `json:"next,omitempty"` // for ReportQuery.Row
}

// OverdrawnSum adds up the negative balances in a group, as a positive amount.
type OverdrawnSum struct {
	TrialKey
	Amount *big.Int `json:"amount"`
}

// CustomerSum adds up the present balances of a shard's customers in one currency.
type CustomerSum struct {
	Currency  shard.Currency `json:"currency,omitempty"`
	Net       *big.Int       `json:"net"`
	Overdrawn *big.Int       `json:"overdrawn"` // the negative ones, as a positive amount
}
