package ledger

import "raftbank/internal/core/shard"

// MaxGroupEntries bounds the GroupList. Its entries are long, and every read of the chart has them.
const MaxGroupEntries = 1 << 12

// groupRefusal is Refusal for an entry of the GroupList.
func (c *Chart) groupRefusal(e ChartEntry) Reason {
	exists := c.Groups.Index(e.Text) >= 0
	valid := exists && e.Type == TypeUnclassified
	if e.Kind == ChartGroup {
		valid = (e.Type == TypeAsset || e.Type == TypeLiability) && shard.Grouping{e.Text}.Check() == nil
	}
	switch {
	case !valid || e.Account != 0 || e.Day != 0:
		return ReasonSettings
	case len(c.GroupEntries) == MaxGroupEntries || !exists && len(c.Groups) == shard.MaxPatterns:
		return ReasonFull
	}
	return ReasonNone
}

// Groups returns the groups of the shard's chart. Any goroutine may read them.
func (s *State) Groups() shard.ChartGroups {
	if c := s.chart.chart; c != nil {
		return c.Groups
	}
	return nil
}

// GroupTimesNs is like the times of EncodedChart, but for the GroupList.
func (s *State) GroupTimesNs() []byte { return s.chart.timesNs[GroupList] }
