package client

import (
	"reflect"
	"slices"
	"testing"
	"time"
)

func TestAStatementOfPostedLines(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		ctx := t.Context()
		for i, holds := range []int{0, 1, linesPerSkip/2 + 1, 0, 2} {
			mustTransfer(t, c, 9, 11, 1)
			for n := range holds {
				h := fuelHold(i<<8+n, 1)
				must(c.PlaceHold(ctx, h))
				must(c.ReleaseHold(ctx, h.ID))
			}
		}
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
					if !reflect.DeepEqual(page.Lines, lines) {
						t.Fatalf("%+v: got %+v, want %+v", o, page.Lines, lines)
					}
					o = HistoryOptions{Cursor: page.Next, Limit: limit}
				}
				if len(want) != 6 || page.Next != "" || page.OpeningBalance != all.OpeningBalance || page.ClosingBalance != all.ClosingBalance {
					t.Errorf("%+v in pages of %d: %d lines end with %+v", base, limit, len(want), page)
				}
			}
		}
	})
}
