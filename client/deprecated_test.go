package client

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestReadOptions(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		id := mustTransfer(t, c, 1, 11, 3).Transfer.ID

		// A statement can be read from a chosen server.
		h, err := c.History(t.Context(), 1, HistoryOptions{ReadOptions: ReadOptions{Server: 2}})
		require.NoError(t, err)
		require.Equal(t, 2, h.Server)
		require.False(t, h.Strong)

		// A lookup lists every cluster. A stale one hears from all three of its servers.
		for _, o := range []ReadOptions{{}, {Stale: true}} {
			r, err := c.GetTransferWith(t.Context(), id, o)
			require.NoError(t, err, "%+v", o)
			require.Equal(t, Committed, r.Outcome, "%+v", o)
			require.Len(t, r.Shards, len(c.Topology().Clusters), "%+v", o)
			s := r.Shards[0]
			require.NotEqual(t, o.Stale, s.Strong, "%+v", o)
			if o.Stale {
				require.Equal(t, 3, s.Heard, "%+v", o)
			}
		}

		// A lookup at one server lists only that server.
		r, err := c.GetTransferWith(t.Context(), NewID(), ReadOptions{Server: 2})
		require.NoError(t, err)
		require.Equal(t, NotFound, r.Outcome)
		require.Len(t, r.Shards, 1)
		require.Equal(t, 2, r.Shards[0].Server)

		// One server cannot know that every cluster has cancelled an id.
		cancelled := NewID()
		_, err = c.Cancel(t.Context(), cancelled)
		require.NoError(t, err)
		r, err = c.GetTransferWith(t.Context(), cancelled, ReadOptions{Server: 1})
		require.NoError(t, err)
		require.Equal(t, Undecided, r.Outcome)

		// The server must exist.
		_, err = c.GetTransferWith(t.Context(), id, ReadOptions{Server: 99})
		require.ErrorIs(t, err, &Error{Code: CodeUsage}, "server 99")
	})
}

// TestOptionsTopology: with a topology in the options, opening a client needs no server.
func TestOptionsTopology(t *testing.T) {
	o := Options{Topology: smallTopology()}
	c, err := OpenWith(t.Context(), "", o)
	require.NoError(t, err)
	defer c.Close()
	require.Same(t, o.Topology, c.Topology())
	require.NoError(t, o.Validate())
	for _, bad := range []Options{{Topology: &Topology{}}, {CrashPoint: 3}} {
		require.Error(t, bad.Validate(), "%+v is valid", bad)
	}
}

func TestDeprecatedMethods(t *testing.T) {
	diff, ok := Units(5).Sub(Units(3))
	_, negative := Units(3).Sub(Units(5))
	got := fmt.Sprintln(Cross.String(), Aborted.String(), ReasonOverflow.String(), diff, ok, negative, ID{1}.Compare(ID{2}))
	require.Equal(t, "cross aborted overflow 2 true false -1\n", got)
}
