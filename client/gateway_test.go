package client

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
)

// storedBank has one transfer from ann's account 1 to bob's account 2, and on to eve's account 3.
type storedBank struct {
	GatewayBank
	key       ID
	record    TransferRecord
	cancelled ID
}

func newStoredBank(outcome Outcome) *storedBank {
	key, _ := TextID("transfer", "ann", "rent")
	return &storedBank{key: key, record: TransferRecord{
		Outcome: outcome, Text: `{"id":"rent"}`, Parts: []Part{{From: 1, To: 2}, {From: 2, To: 3}},
		Shards: []ShardTransfer{{Entries: []Entry{{Kind: "prepare", TimeNs: 5}, {Kind: "commit", TimeNs: 9}}}},
	}}
}

func (b *storedBank) OwnerOf(_ context.Context, a Account) (string, error) {
	return []string{"", "ann", "bob", "eve"}[a], nil
}

func (b *storedBank) GetTransfer(_ context.Context, id ID) (TransferRecord, error) {
	if id != b.key {
		return TransferRecord{Outcome: NotFound}, nil
	}
	return b.record, nil
}

func (b *storedBank) Cancel(_ context.Context, id ID) (Result, error) {
	b.cancelled = id
	return Result{Outcome: Aborted}, nil
}

func TestGatewayShowsOnlyAnOwnersParts(t *testing.T) {
	for _, test := range []struct {
		owner   string
		outcome Outcome
		parts   int // 0: not found
	}{
		{"", Committed, 2}, {"ann", Committed, 1}, {"bob", Committed, 2}, {"eve", Committed, 1}, {"max", Committed, 0},
		{"ann", Aborted, 1}, {"eve", Aborted, 0},
	} {
		b := newStoredBank(test.outcome)
		got, err := Gateway{b, test.owner}.GetTransfer(t.Context(), b.key.String())
		require.Len(t, got.Parts, test.parts, "%+v", test)
		require.Equal(t, test.parts == 0, errors.Is(err, ErrNotFound), "%+v", test)
		require.Equal(t, test.owner == "", got.Shards != nil, "%+v", test)

		// The commit has the time of the vote.
		if err == nil && test.outcome == Committed {
			require.Equal(t, int64(5), got.CommittedAt.UnixNano(), "%+v", test)
		}
	}
}

func TestGatewayCancelsOnlyAnOwnersTransfers(t *testing.T) {
	for _, test := range []struct {
		owner     string
		outcome   Outcome
		cancelled bool
		want      error
	}{{"ann", Undecided, true, nil}, {"max", Undecided, false, nil}, {"bob", Committed, false, ErrCommitted}} {
		b := newStoredBank(test.outcome)
		_, err := (Gateway{b, test.owner}).Cancel(t.Context(), b.key.String())
		require.Equal(t, test.want, err, "%+v", test)
		require.Equal(t, test.cancelled, b.cancelled == b.key, "%+v", test)
	}

	// Paying for a transfer gives no right to cancel it.
	b := newStoredBank(Undecided)
	b.record.Parts = b.record.Parts[1:] // ann has sent it, but it pays from bob's account
	_, err := (Gateway{b, "bob"}).Cancel(t.Context(), b.key.String())
	require.Equal(t, ErrNotSender, err)
	require.True(t, b.cancelled.IsZero())
}

type fixedRefuser struct {
	outcome Outcome
	err     error
	asked   Reason
}

func (r *fixedRefuser) Refuse(_ context.Context, _ ID, why Reason) (Result, error) {
	r.asked = why
	return Result{Outcome: r.outcome}, r.err
}

func TestRefuseMissing(t *testing.T) {
	for _, test := range []struct {
		cause error
		bank  fixedRefuser
		asked Reason
		want  error
	}{
		{nil, fixedRefuser{}, "", nil},
		{ErrUnavailable, fixedRefuser{}, "", ErrUnavailable},
		{ErrNoAccount, fixedRefuser{outcome: Aborted}, ReasonNoAccount, ErrNoAccount},
		{ErrNoHold, fixedRefuser{outcome: Committed, err: ErrCommitted}, ReasonNoHold, ErrIDConflict},
		{ErrNoAccount, fixedRefuser{outcome: Unknown, err: ErrUnknownOutcome}, ReasonNoAccount, ErrUnknownOutcome},
	} {
		require.ErrorIs(t, RefuseMissing(t.Context(), &test.bank, NewID(), test.cause), test.want, "cause %v", test.cause)
		require.Equal(t, test.asked, test.bank.asked, "cause %v", test.cause)
	}
}
