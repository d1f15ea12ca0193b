package view

import (
	"cmp"
	"encoding/hex"
	"fmt"

	"raftbank/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// Chart returns the shard's copy of the chart of accounts.
func (v *View) Chart() *serverapi.ChartCopy {
	s := v.State
	c := &serverapi.ChartCopy{
		Bank: hex.EncodeToString(s.Genesis().Bank[:]), Level: s.Marks().Level,
		FoundedNs: s.FoundedNs(), BookNs: s.BookNs(), FinalBeforeNs: s.FinalBeforeNs(), Rows: s.RowCount(),
	}
	c.Entries, c.TimesNs = s.EncodedChart()
	c.Offsets = s.EncodedList(ledger.OffsetList)
	c.Refunds = s.EncodedList(ledger.RefundList)
	c.Payouts = s.EncodedList(ledger.PayoutList)
	c.Groups = s.EncodedList(ledger.GroupList)
	c.GroupTimesNs = s.GroupTimesNs()
	c.Actors = s.Chart().Actors.Encode()
	return c
}

// describeChartRow fills in e, for Datastore, from an entry of the chart of accounts. If the entry
// has a name, the name is in the next row and is not included.
func describeChartRow(e *serverapi.Entry, c ledger.ChartEntry) {
	e.ID, e.From, e.Amount = "", "", ""
	if c.Account == 0 {
		e.To = ""
	}
	switch c.Kind {
	case ledger.ChartOpen:
		e.Text = "opened as " + c.Type.String()
	case ledger.ChartType:
		e.Text = "type set to " + c.Type.String()
	case ledger.ChartZone:
		e.Text = "time zone"
	case ledger.ChartLock:
		e.Text = "locked through " + api.DateOf(c.Day)
	case ledger.ChartReopen:
		e.Text = "reopened from " + api.DateOf(c.Day+1)
	case ledger.ChartConfirm:
		e.Text = "confirmed by every cluster"
	case ledger.ChartOffset:
		e.Text = "offset of the time zone"
	case ledger.ChartNoRefund:
		e.Text = "set to not refundable"
	case ledger.ChartAllowRefund:
		e.Text = "set to refundable"
	case ledger.ChartPayout:
		e.Text = "marked as a payout account"
	case ledger.ChartNoPayout:
		e.Text = "unmarked as a payout account"
	case ledger.ChartGroup:
		e.Text = "group set to " + c.Type.String()
	case ledger.ChartNoGroup:
		e.Text = "group removed"
	}
}

// maxZoneOffsets limits the time zone offsets in a report's calendar, because the report searches
// them once per payment. At two clock changes a year, it is enough for two centuries.
const maxZoneOffsets = 400

// ChartCopy is the query handler for Chart.
func (v *View) ChartCopy(query.AtTime) (*serverapi.ChartCopy, error) { return v.Chart(), nil }

// report decodes and checks the query for a page of one of the company's reports.
func (v *View) report(text query.JSON[serverapi.ReportQuery]) (*serverapi.ReportQuery, error) {
	q, err := text.Decode()
	if err == nil {
		err = cmp.Or(q.Patterns.Check(), q.ChartGroups.Patterns().Check())
	}
	switch s := v.State; {
	case err != nil:
		return nil, err
	case q.Limit < 0 || q.Limit > serverapi.MaxReportLines || len(q.Calendar) > maxZoneOffsets:
		return nil, fmt.Errorf("a page of a report has at most %d lines, and its calendar at most %d offsets", serverapi.MaxReportLines, maxZoneOffsets)
	case q.End > s.RowCount():
		return nil, fmt.Errorf("%w: %s has %d rows, not %d", ledger.ErrCursor, s.Shard(), s.RowCount(), q.End)
	}
	return &q, nil
}

// finalReport is like report, but also requires that the query's KnownNs is final.
func (v *View) finalReport(text query.JSON[serverapi.ReportQuery]) (*serverapi.ReportQuery, error) {
	q, err := v.report(text)
	if err == nil && !v.State.Final(q.KnownNs) {
		return nil, fmt.Errorf("time %d is not final on %s: wait until it is", q.KnownNs, v.State.Shard())
	}
	return q, err
}

// Group returns a scan for a page of the names in a group.
func (v *View) Group(m query.ReportArgs) (*Scan, error) {
	q, err := v.report(m.Query)
	if err != nil {
		return nil, err
	}
	names := v.State.SortedNames()
	return scanOnly(func(a *ledger.Archive) (*serverapi.GroupPage, error) { return groupPage(names.From, q, a.Pause), nil }), nil
}

// Journal returns a scan for a page of the journal.
func (v *View) Journal(m query.ReportArgs) (*Scan, error) {
	q, err := v.finalReport(m.Query)
	if err != nil {
		return nil, err
	}
	j := &journalScan{query: q, firstOwn: v.State.FirstOwnRow(), budget: v.budget(), stored: v.preparedSums()}
	return scanOnly(j.page), nil
}
