package ledger

import (
	"encoding/binary"
	"sort"

	"raftbank/internal/core/shard"
)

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

// mainBeforeGroup returns how many entries of the MainList are not later than an entry of the GroupList.
func (s *State) mainBeforeGroup(index int) int {
	timeNs := func(l ChartList, i int) uint64 { return binary.LittleEndian.Uint64(s.chart.timesNs[l][8*i:]) }
	return sort.Search(len(s.Chart().Entries), func(i int) bool { return timeNs(MainList, i) > timeNs(GroupList, index) })
}

// completeGroups adds the groups that a restored shard lacks, each after the entries of the MainList
// that preceded it. A closed period has the groups that are older than its ChartConfirm, so the
// entries that follow a group get a later time.
func (p *Replay) completeGroups() error {
	s, c := p.state, p.chart
	for i := len(s.Chart().GroupEntries); i < len(c.mainBefore); i++ {
		before := min(c.mainBefore[i], len(c.Entries)) // fewer only if the copies contradict each other
		if err := p.completeEntries(c.Entries[:before], c.Actors[MainList]); err != nil {
			return err
		}
		if err := p.completeEntries(c.GroupEntries[:i+1], c.Actors[GroupList]); err != nil {
			return err
		}
		s.bookNs++
	}
	return nil
}
