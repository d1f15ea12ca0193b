package client

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/api"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

func TestAudit(t *testing.T) {
	n := newNetwork()
	c := n.open(t, Options{})

	// Each cluster begins with 100, and 4 move from C1 to C2.
	r, err := c.Transfer(t.Context(), Transfer{From: 1, To: 11, Amount: Units(4)})
	require.NoError(t, err)
	require.Equal(t, Committed, r.Outcome)

	// The audit finds the same total, and each cluster's new share.
	a, err := c.Audit(t.Context())
	require.NoError(t, err)
	require.NotNil(t, a.OK)
	require.True(t, *a.OK)
	require.Nil(t, a.Error)
	require.Equal(t, "200", a.Total)
	require.Equal(t, "200", a.Expected)
	require.Equal(t, uint64(20), a.Accounts)
	require.Equal(t, uint32(1), a.Epoch)
	require.Len(t, a.Shards, 2)
	require.Equal(t, "96", a.Shards[0].Totals[0].Customers)
	require.Equal(t, "104", a.Shards[1].Totals[0].Customers)
}

// C2's reply is changed to report 103 instead of 100, so the totals at the cut do not add up.
func TestAuditReportsAWrongTotalAsAViolation(t *testing.T) {
	n := newNetwork()
	n.editReply = func(_ shard.ServerID, r *wire.Reply) error {
		if len(r.Body) == 0 {
			return nil
		}
		var v api.ShardAudit
		err := json.Unmarshal(r.Body, &v)
		if v.Shard == 2 {
			v.Totals[0].Customers = "103"
			r.Body, _ = json.Marshal(&v)
		}
		return err
	}
	a, err := n.open(t, Options{}).Audit(t.Context())
	require.NoError(t, err)
	require.NotNil(t, a.OK)
	require.False(t, *a.OK)
	require.NotNil(t, a.Error)
	require.Equal(t, "violation", a.Error.Code)
	require.Equal(t, "at cut 1 customer accounts hold 203, but the company accounts show 200", a.Error.Message)
}

func TestAuditWithoutACut(t *testing.T) {
	n := newNetwork()
	for s := shard.ServerID(4); s <= 6; s++ {
		n.down[s] = true
	}
	c := n.open(t, Options{})

	// Without C2, the audit has no verdict and names that cluster.
	a, err := c.Audit(t.Context())
	require.NoError(t, err)
	require.Nil(t, a.OK)
	require.NotNil(t, a.Error)
	require.Equal(t, "unavailable", a.Error.Code)
	require.Equal(t, 2, a.Error.Shard)
	require.Contains(t, a.Error.Message, "the audit could not take a consistent snapshot: no server of C2 answers")

	// An audit that times out has no verdict either.
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	a, err = c.Audit(ctx)
	require.NoError(t, err)
	require.Nil(t, a.OK)
	require.True(t, strings.HasPrefix(a.Error.Message, "the audit was cancelled or timed out"), a.Error.Message)

	// A closed client returns an error instead of a report.
	c.Close()
	_, err = c.Audit(t.Context())
	require.Equal(t, ErrClosed, err, "a closed client")
}
