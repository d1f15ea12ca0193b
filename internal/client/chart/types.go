package chart

import "raftbank/internal/core/ledger"

// ForReport returns the company's accounts with the types that a report uses: those at the close
// that covered its last day, or those at its KnownNs if the day was open then. An account that had
// no type yet takes its first. c must be the first shard's copy, whose times are the same for every
// reader, and configured is as for Read.
func (c *Copy) ForReport(span *ledger.Span, configured []string) *ledger.Chart {
	fixed := c.entriesOfReport(span, configured)
	typed := ledger.NewChart(configured)
	for i, e := range c.Chart.Entries {
		if e.Kind != ledger.ChartType || i < fixed || typed.Account(e.Account).Type == ledger.TypeUnclassified {
			typed.Add(e)
		}
	}
	return typed
}

// entriesOfReport returns how many entries decide a report's types.
func (c *Copy) entriesOfReport(span *ledger.Span, configured []string) (count int) {
	then := ledger.NewChart(configured)
	for i, e := range c.Chart.Entries {
		if c.TimeNs(i) > span.KnownNs {
			break
		}
		then.Add(e)
		if then.Closed < span.To {
			count = i + 1
		}
	}
	return count
}
