package client

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/wire"
)

func TestCheckIDs(t *testing.T) {
	inBubble(t, Options{SkipIDCheck: true}, func(t *testing.T, n *network, c *Client) {
		raiseLevel(t, c)
		send := func(x Transfer) {
			t.Helper()
			_, err := c.Transfer(t.Context(), x)
			require.NoError(t, err)
		}

		// check compares the number of payments and the list of reused ids.
		check := func(when, want string) {
			t.Helper()
			<-time.After(30 * time.Millisecond) // on the fake clock; FINISH is sent within 20 ms
			v, err := c.auditor().CheckIDs(t.Context())
			got := fmt.Sprint(v.Payments, v.Reused)
			require.NoError(t, err, when)
			require.Equal(t, want, got, when)
			require.False(t, v.More, when)
		}
		check("in an empty bank", "0 []")
		for i := range 600 { // more than a page
			send(Transfer{From: Account(1 + i%2), To: Account(2 - i%2), Amount: Units(1)})
		}

		// Three ids pay on C1. A refusal or a released hold under one of them on C2 is no reuse.
		twice, refused, held := ID{1}, ID{2}, ID{3}
		send(Transfer{From: 3, To: 13, Amount: Units(1)})
		send(Transfer{From: 4, To: 14, All: true})
		for _, id := range []ID{twice, refused, held} {
			send(Transfer{ID: id, From: 1, To: 2, Amount: Units(1), Note: Note{ID: "rent"}})
		}
		_, err := c.Transfer(t.Context(), Transfer{ID: refused, From: 11, To: 12, Amount: Units(50)})
		require.ErrorIs(t, err, ErrInsufficientFunds)
		_, err = c.PlaceHold(t.Context(), Hold{ID: held, From: 11, To: 12, Amount: Units(1), End: time.Unix(1_700_003_600, 0)})
		require.NoError(t, err)
		_, err = c.ReleaseHoldFrom(t.Context(), held, 11)
		require.NoError(t, err)
		check("while every id has paid once", "605 []")

		// A second payment is, and a split does not count it again.
		send(Transfer{ID: twice, From: 11, To: 12, Amount: Units(1)})
		check("after a second payment", fmt.Sprintf("606 [{%s rent 2 [C1 C2]}]", twice))
		n.set(func() { n.bank.Split(1) })
		check("after a split", fmt.Sprintf("606 [{%s rent 2 [C1 C2 C3]}]", twice))

		// The check needs every cluster.
		n.set(func() { n.bank.Status[2] = wire.StatusNotReady })
		_, err = c.auditor().CheckIDs(t.Context())
		require.ErrorIs(t, err, ErrUnavailable, "without a cluster")
	})
}
