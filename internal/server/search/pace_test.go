package search

import (
	"testing"
	"testing/synctest"
)

func TestUpdateIsPacedByRows(t *testing.T) {
	b := newTestBank(t)
	b.catchUp()
	// These rows never fill a segment, so the writer can stay outside the synctest bubble.
	synctest.Test(t, func(t *testing.T) {
		b.history.rawTime = backlogTime // as on a saturated server
		for _, step := range []struct{ gained, want uint64 }{
			{2 * maxDueRows, maxDueRows},
			{40 * chunkRows, 50 * chunkRows},
			{1, 1},
		} {
			b.skip(step.gained)
			before := b.index.Indexed()
			b.index.Update(b.state.Archive())
			if got := b.index.Indexed() - before; got < step.want || got > step.want+chunkRows {
				t.Errorf("after %d new rows, %d were indexed, want %d", step.gained, got, step.want)
			}
		}
	})
}
