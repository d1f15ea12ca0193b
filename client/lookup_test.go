package client

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestLookUp(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		send := func(from, to, amount uint64) Transfer { return tryTransfer(t, c, from, to, amount).Transfer }
		intra, cross, poor, poorer := send(1, 2, 3), send(3, 13, 3), send(4, 5, 50), send(14, 6, 50)
		gone := Transfer{ID: NewID(), From: 7, To: 17, Amount: Units(1)}
		_, err := c.Cancel(t.Context(), gone.ID)
		require.NoError(t, err)
		half := Transfer{ID: NewID(), From: 8, To: 18, Amount: Units(1)}
		n.prepare(1, half)
		<-time.After(30 * time.Millisecond) // on the fake clock; FINISH is sent within 20 ms
		as := func(x Transfer, from, to, amount uint64) Transfer {
			return Transfer{ID: x.ID, From: Account(from), To: Account(to), Amount: Units(amount)}
		}
		cases := []struct {
			name  string
			x     Transfer
			own   string // outcome, reason, available
			other string // accounts, amount, outcome
		}{
			{"never sent", Transfer{ID: NewID(), From: 1, To: 2, Amount: Units(1)}, "  0", ""},
			{"within a cluster", intra, "committed  0", ""},
			{"between clusters", cross, "committed  0", ""},
			{"refused", poor, "aborted insufficient_funds 10", ""},
			{"refused between clusters", poorer, "aborted insufficient_funds 10", ""},
			{"cancelled", gone, "aborted cancelled 0", ""},
			{"one vote of two", half, "  0", ""},
			{"another amount", as(intra, 1, 2, 4), "  0", "1 -> 2: 3 committed"},
			{"accounts of another cluster", as(intra, 11, 12, 3), "  0", "1 -> 2: 3 committed"},
			{"one account of another cluster", as(cross, 3, 4, 3), "  0", "3 -> 13: 3 committed"},
			{"a refused amount that was made smaller", as(poor, 4, 5, 5), "  0", "4 -> 5: 50 aborted"},
		}

		// Look up all cases at once, with more ids than fit one request.
		var all []Transfer
		for _, x := range cases {
			all = append(all, x.x)
		}
		for len(all) <= lookUpIDs {
			all = append(all, intra)
		}
		held, err := c.LookUp(t.Context(), all)
		require.NoError(t, err)
		require.Len(t, held, len(all))
		require.Equal(t, Committed, held[lookUpIDs].Result.Outcome)
		for i, x := range cases {
			r := held[i].Result
			require.Equal(t, x.own, fmt.Sprintf("%s %s %s", r.Outcome, r.Reason, r.Available), x.name)
			require.NotEqual(t, r.Outcome != "", r.Already.IsZero(), x.name)
			got := ""
			if o := held[i].Other; o != nil {
				got = fmt.Sprintf("%s -> %s: %s %s", o.Transfer.From, o.Transfer.To, o.Transfer.Amount, o.Outcome)
			}
			require.Equal(t, x.other, got, x.name)
		}

		// A lookup needs every cluster, because any of them may know the id.
		n.set(func() { n.down[4], n.down[5], n.down[6] = true, true, true })
		_, err = c.LookUp(t.Context(), []Transfer{intra})
		require.Equal(t, 2, apiError(t, err, "unavailable").Shard, "a silent cluster")
	})
}
