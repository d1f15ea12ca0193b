package client

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAStatementOfPostedLines(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		ctx := t.Context()

		// Five payments alternate with runs of released holds, which post nothing.
		for i, holds := range []int{0, 1, linesPerSkip/2 + 1, 0, 2} {
			mustTransfer(t, c, 9, 11, 1)
			for n := range holds {
				h := fuelHold(i<<8+n, 1)
				must(c.PlaceHold(ctx, h))
				must(c.ReleaseHold(ctx, h.ID))
			}
		}

		// Pages of any size have the posted lines of the full statement, and the same balances.
		for _, base := range []HistoryOptions{{}, {Stale: true}, {From: time.Unix(0, 0)}} {
			base.Limit = MaxHistoryLines
			all := must(c.History(ctx, 9, base))
			want := slices.DeleteFunc(all.Lines, isUnposted)
			for _, limit := range []int{1, 2, 5, 7} {
				o := base
				o.Posted, o.Limit = true, limit
				var page History
				for lines := range slices.Chunk(want, limit) {
					page = must(c.History(ctx, 9, o))
					require.Equal(t, lines, page.Lines, "%+v in pages of %d", base, limit)
					o = HistoryOptions{Cursor: page.Next, Limit: limit}
				}
				which := fmt.Sprintf("%+v in pages of %d", base, limit)
				require.Len(t, want, 6, which)
				require.Empty(t, page.Next, which)
				require.Equal(t, all.OpeningBalance, page.OpeningBalance, which)
				require.Equal(t, all.ClosingBalance, page.ClosingBalance, which)
			}
		}
	})
}
