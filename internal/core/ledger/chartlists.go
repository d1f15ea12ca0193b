package ledger

// ChartList is one of the lists into which a chart's entries are divided. Clients reject a list that
// has a kind which they do not know, so each format level's kinds have a list with its own indexes.
// Lists only grow, and an entry depends only on its own list and on earlier ones.
type ChartList uint8

// The lists of a chart.
const (
	MainList   ChartList = iota // Chart.Entries
	OffsetList                  // Chart.Offsets
	RefundList                  // Chart.RefundSettings
	PayoutList                  // Chart.PayoutSettings
	GroupList                   // Chart.GroupEntries
	chartLists
)

// List returns the list in which entries of the kind have their indexes.
func (k ChartKind) List() ChartList {
	switch k {
	case ChartOffset:
		return OffsetList
	case ChartNoRefund, ChartAllowRefund:
		return RefundList
	case ChartPayout, ChartNoPayout:
		return PayoutList
	case ChartGroup, ChartNoGroup:
		return GroupList
	default:
		return MainList
	}
}

// Level returns the format level from which a shard accepts the list's entries.
func (l ChartList) Level() uint32 {
	return [chartLists]uint32{LevelNames, LevelCorrections, LevelControls, LevelBlocks, LevelConditions}[l]
}

// List returns the entries of a list. The caller must not change them.
func (c *Chart) List(l ChartList) []ChartEntry { return *c.list(l) }

func (c *Chart) list(l ChartList) *[]ChartEntry {
	return [chartLists]*[]ChartEntry{&c.Entries, &c.Offsets.Entries, &c.RefundSettings, &c.PayoutSettings, &c.GroupEntries}[l]
}

// CompareLength orders two copies of a bank's chart by the first list whose lengths differ.
func (c *Chart) CompareLength(other *Chart) int {
	for l := range chartLists {
		if d := len(c.List(l)) - len(other.List(l)); d != 0 {
			return d
		}
	}
	return 0
}

// LongestChart returns a chart with the longest copy of each list, which need not all be on the same
// shard. If the copies contradict each other, Replay.End reports that after CompleteChart.
func LongestChart(replays []*Replay) *Chart {
	var configured []string
	for _, p := range replays {
		if names := p.state.bankNames.names; len(names) > len(configured) {
			configured = names
		}
	}
	longest := NewChart(configured)
	for l := range chartLists {
		for _, p := range replays {
			for i, e := range p.state.Chart().List(l) {
				if i == len(longest.List(l)) && longest.Add(e) == ReasonNone {
					longest.Actors[l].Set(i, p.state.Chart().Actors[l].At(i))
					if l == GroupList {
						longest.mainBefore = append(longest.mainBefore, p.state.mainBeforeGroup(i))
					}
				}
			}
		}
	}
	return longest
}
