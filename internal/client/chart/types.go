package chart

import "raftbank/internal/core/ledger"

// ForReport returns the company's accounts with the types that a report uses. If the report's last
// day was closed by span.KnownNs, those are the types at that close. Otherwise they are the types
// at span.KnownNs. An account that had no type yet gets the first type that it was given later.
// The groups of customers' accounts are those of the same moment, even if there were none.
//
// c must be the first shard's copy, so that every reader uses the same entry times. configured is
// as for Read.
func (c *Copy) ForReport(span *ledger.Span, configured []string) *ledger.Chart {
	fixed, endNs := c.entriesOfReport(span, configured)
	typed := ledger.NewChart(configured)
	for i, e := range c.Chart.Entries {
		if e.Kind != ledger.ChartType || i < fixed || typed.Account(e.Account).Type == ledger.TypeUnclassified {
			typed.Add(e)
		}
	}
	for i, e := range c.Chart.GroupEntries {
		if c.GroupTimeNs(i) < endNs {
			typed.Add(e)
		}
	}
	return typed
}

// entriesOfReport returns how many entries decide a report's types. Its groups are those from before
// endNs. A close is confirmed at a later time than its lock, so that includes every group that was
// set before the close began, and none that was set after it.
func (c *Copy) entriesOfReport(span *ledger.Span, configured []string) (count int, endNs int64) {
	endNs = span.KnownNs + 1
	then := ledger.NewChart(configured)
	for i, e := range c.Chart.Entries {
		if c.TimeNs(i) > span.KnownNs {
			break
		}
		then.Add(e)
		if then.Closed < span.To {
			count = i + 1
			endNs = span.KnownNs + 1
		} else {
			endNs = min(endNs, c.TimeNs(i))
		}
	}
	return count, endNs
}
