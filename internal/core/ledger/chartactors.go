package ledger

import "raftbank/internal/support/codec"

// ChartActors has the actors of a chart's entries, by list and index.
type ChartActors [chartLists]Actors

// maxChartActors bounds the runs of one list in a reply, which must fit in a frame. Older runs are
// left out, and can be found in the history.
const maxChartActors = 4096

// Encode returns the newest runs of each list.
func (c *ChartActors) Encode() (b []byte) {
	for _, runs := range c {
		b = runs[max(0, len(runs)-maxChartActors):].AppendTo(b)
	}
	return b
}

// Decode reads what Encode returned. Empty input means no actors.
func (c *ChartActors) Decode(b []byte) error {
	r := codec.NewReader(b)
	for l := 0; l < len(c) && r.Len() > 0; l++ {
		c[l] = ReadActors(r, maxChartActors)
	}
	return r.Err()
}
