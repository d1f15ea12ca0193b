package client

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestStatementCursorKeepsItsFilters(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		n.set(func() { n.bank.StepNs = 1_500_000_001 })
		for range 8 {
			mustTransfer(t, c, 1, 2, 1)
		}
		read := func(o HistoryOptions) History {
			t.Helper()
			h, err := c.History(t.Context(), 1, o)
			require.NoError(t, err)
			return h
		}
		all := read(HistoryOptions{}).Lines
		from := time.Unix(0, all[4].TimeNs)
		first := read(HistoryOptions{Limit: 2, From: from, To: time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)})
		second := read(HistoryOptions{Limit: 2, Cursor: first.Next})
		bare := read(HistoryOptions{Limit: 2}).Next // a position without filters

		// Each cursor leads to the remaining lines of its filter.
		for name, x := range map[string]struct {
			o    HistoryOptions
			want []HistoryLine
		}{
			"second page":           {HistoryOptions{Cursor: first.Next}, all[2:5]},
			"third page":            {HistoryOptions{Cursor: second.Next}, all[4:5]},
			"another filter":        {HistoryOptions{Cursor: first.Next, From: time.Unix(0, all[3].TimeNs)}, all[2:4]},
			"bare cursor":           {HistoryOptions{Cursor: bare}, all[2:]},
			"bare cursor with from": {HistoryOptions{Cursor: bare, From: from}, all[2:5]},
		} {
			got := read(x.o)
			require.Equal(t, x.want, got.Lines, name)
			require.Empty(t, got.Next, name)
		}

		// A truncated cursor is refused.
		for n := 1; n < len(first.Next); n++ {
			_, err := c.History(t.Context(), 1, HistoryOptions{Cursor: first.Next[:n]})
			require.ErrorIs(t, err, ErrRefused, "the first %d bytes", n)
		}
	})
}

func TestCursorOfABankAccount(t *testing.T) {
	first := HistoryOptions{Cluster: 2, Currency: "USD"}
	next := HistoryOptions{Cursor: first.cursorAt(Fees, "AQ")}
	require.NoError(t, next.resume())
	require.Equal(t, "AQ", next.Cursor)
	require.Equal(t, 2, next.Cluster)
	require.Equal(t, Currency("USD"), next.Currency)
}

func TestAccountCursor(t *testing.T) {
	for _, want := range []AccountQuery{{}, {Owner: "ann"}, {Prefix: "a"}, {Owner: "ann", Prefix: "ann:e"}} {
		want.After = "ann:eur"
		got := AccountQuery{After: want.cursorAt(want.After)}

		// The cursor sorts before the next possible name, and restores the filters.
		require.Less(t, got.After, "ann:eur-")
		require.NoError(t, got.resume())
		require.Equal(t, want, got)
	}

	// Malformed cursors are refused.
	for _, after := range []string{"ann,", "ann,3", "ann,4,0", "ann,0,-1", ",0,0"} {
		require.ErrorIs(t, (&AccountQuery{After: after}).resume(), ErrRefused, "%s was accepted", after)
	}
}
