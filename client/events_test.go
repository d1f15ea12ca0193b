package client_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/lab/fixtures/sessiontest"
)

// TestEventsReportEachCommitOnce reads from the beginning and from a saved position. It also checks
// that invalid positions and those of another bank are rejected.
func TestEventsReportEachCommitOnce(t *testing.T) {
	bank, stop := sessiontest.Serve()
	defer stop()
	c, err := client.Open(t.Context(), bank.Topology.Clusters[0].Servers[0].Addr)
	require.NoError(t, err)
	defer func() { _ = c.Close() }()
	now, err := c.Events(t.Context(), client.Now)
	require.NoError(t, err)
	require.Empty(t, now.Events)

	// Send transfers within and between clusters, and note which commit.
	want := map[client.ID]bool{}
	for _, x := range []client.Transfer{{From: 1, To: 2}, {From: 1001, To: 1002}, {From: 1, To: 1001}, {From: 1001, To: 1}, {From: 3, To: 4, Amount: client.Units(99)}} {
		x.ID, x.Amount = client.NewID(), client.Units(max(x.Amount.Lo, 1))
		if r, err := c.Transfer(t.Context(), x); err == nil {
			want[x.ID] = true
		} else {
			require.Equal(t, client.Aborted, r.Outcome, "%v", err)
		}
	}

	// From either position, each commit appears once.
	for _, start := range []string{"", now.Next} {
		got, after := map[client.ID]bool{}, start
		for len(got) < len(want) { // a cluster may learn an outcome later than the client
			e, err := c.Events(t.Context(), after)
			require.NoError(t, err)
			after = e.Next
			if len(e.Events) == 0 {
				continue
			}
			for _, x := range e.Events {
				require.False(t, got[x.ID], "from %q", start)
				require.True(t, want[x.ID], "from %q", start)
				require.Equal(t, client.Units(1), x.Amount, "from %q", start)
				require.False(t, x.Time.IsZero(), "from %q", start)
				got[x.ID] = true
			}

			// An event's own position continues after that event.
			again, err := c.Events(t.Context(), e.Events[0].After)
			require.NoError(t, err)
			require.GreaterOrEqual(t, len(again.Events), len(e.Events)-1)
			if len(again.Events) > 0 {
				require.NotEqual(t, e.Events[0].ID, again.Events[0].ID)
			}
		}
	}

	// Foreign and malformed positions are refused.
	other := strings.Repeat("0", 32) + now.Next[32:]
	_, err = c.Events(t.Context(), other)
	require.ErrorIs(t, err, client.ErrOtherBank, "a position of another bank")
	for _, wrong := range []string{"x", now.Next + ".1", now.Next[:32] + "..", now.Next[:32] + ".9999.9999", now.Next[:32] + ".-1.0"} {
		_, err := c.Events(t.Context(), wrong)
		require.ErrorIs(t, err, client.ErrRefused, "the position %q", wrong)
	}
}
