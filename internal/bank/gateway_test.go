package bank

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/api"
	"raftbank/client"
)

// storedBank has one transfer from ann's account 1 to bob's account 2, and on to eve's account 3.
type storedBank struct {
	Client
	key       client.ID
	record    client.TransferRecord
	cancelled client.ID
}

func newStoredBank(outcome client.Outcome) *storedBank {
	key, _ := client.TextID("transfer", "ann", "rent")
	return &storedBank{key: key, record: client.TransferRecord{
		Outcome: outcome, Text: `{"id":"rent"}`, Parts: []client.Part{{From: 1, To: 2}, {From: 2, To: 3}},
		Shards: []api.ShardTransfer{{Shard: 1}},
	}}
}

func (b *storedBank) OwnerOf(_ context.Context, a client.Account) (string, error) {
	return []string{"", "ann", "bob", "eve"}[a], nil
}

func (b *storedBank) GetTransfer(_ context.Context, id client.ID) (client.TransferRecord, error) {
	if id != b.key {
		return client.TransferRecord{Outcome: client.NotFound}, nil
	}
	return b.record, nil
}

func (b *storedBank) Cancel(_ context.Context, id client.ID) (client.Result, error) {
	b.cancelled = id
	return client.Result{Outcome: client.Aborted}, nil
}

func TestGatewayShowsOnlyAnOwnersParts(t *testing.T) {
	for _, test := range []struct {
		owner   string
		outcome client.Outcome
		parts   int // 0: not found
	}{
		{"", client.Committed, 2}, {"ann", client.Committed, 1}, {"bob", client.Committed, 2}, {"eve", client.Committed, 1}, {"max", client.Committed, 0},
		{"ann", client.Aborted, 1}, {"eve", client.Aborted, 0},
	} {
		b := newStoredBank(test.outcome)
		got, err := New(b, nil).gateway(owner(test.owner)).GetTransfer(t.Context(), b.key.String())
		require.Len(t, got.Parts, test.parts, "%+v", test)
		require.Equal(t, test.parts == 0, errors.Is(err, client.ErrNotFound), "%+v", test)
		require.Equal(t, test.owner == "", got.Shards != nil, "%+v", test)
	}
}

func TestGatewayCancelsOnlyAnOwnersTransfers(t *testing.T) {
	for _, test := range []struct {
		owner     string
		outcome   client.Outcome
		cancelled bool
		want      error
	}{{"ann", client.Undecided, true, nil}, {"max", client.Undecided, false, nil}, {"bob", client.Committed, false, client.ErrCommitted}} {
		b := newStoredBank(test.outcome)
		_, err := New(b, nil).gateway(owner(test.owner)).Cancel(t.Context(), b.key.String())
		require.Equal(t, test.want, err, "%+v", test)
		require.Equal(t, test.cancelled, b.cancelled == b.key, "%+v", test)
	}

	// Paying for a transfer gives no right to cancel it.
	b := newStoredBank(client.Undecided)
	b.record.Parts = b.record.Parts[1:] // ann has sent it, but it pays from bob's account
	_, err := New(b, nil).gateway(owner("bob")).Cancel(t.Context(), b.key.String())
	require.Equal(t, errNotSender, err)
	require.True(t, b.cancelled.IsZero())
}
