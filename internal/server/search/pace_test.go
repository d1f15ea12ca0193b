package search

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
)

func TestUpdateIsPacedByRows(t *testing.T) {
	b := newTestBank(t)
	b.catchUp()

	// These rows never fill a segment, so the writer can stay outside the synctest bubble.
	synctest.Test(t, func(t *testing.T) {
		b.history.rawTime = backlogTime // as on a saturated server
		for _, step := range []struct{ gained, want uint64 }{
			{gained: 2 * maxDueRows, want: maxDueRows},
			{gained: 40 * chunkRows, want: 50 * chunkRows},
			{gained: 1, want: 1},
		} {
			b.skip(step.gained)
			before := b.index.Indexed()
			b.index.Update(b.state.Archive())
			got := b.index.Indexed() - before
			require.GreaterOrEqual(t, got, step.want, "after %d new rows", step.gained)
			require.LessOrEqual(t, got, step.want+chunkRows, "after %d new rows", step.gained)
		}
	})
}
