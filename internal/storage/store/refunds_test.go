package store

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

// drawRefunds returns an entry with refunds of recent single-shard payments, some of which do not fit.
func (r *storeRun) drawRefunds() *ledger.Entry {
	c := ledger.Command{Kind: ledger.CmdTransfer}
	for _, row := range r.truth.Rows(r.rng.Uint64N(min(r.truth.RowCount(), 40)), 3) {
		id := ledger.TransferID{0: byte(r.rng.Uint32()), 1: byte(r.rng.Uint32()), 2: byte(r.rng.Uint32()), 15: 1}
		op, _ := ledger.NewRefund(id, ledger.Operation{row.Record}, []ledger.Amount{ledger.Units(1)})
		c.Records = append(c.Records, op...)
	}
	return &ledger.Entry{Commands: []ledger.Command{c}}
}

// TestRefundKeysAheadOfTheCheckpoint commits a refund while a checkpoint is under way. After a restart
// the table has its key before the history has its row, and replaying the log writes the key again.
func TestRefundKeysAheadOfTheCheckpoint(t *testing.T) {
	r := newStoreRun(t, vfs.NewMem(), nil, 1)
	r.start()
	defer func() { require.NoError(t, r.store.Close()); require.NoError(t, r.dir.Close()) }()
	apply := func(op ledger.Operation) ledger.Result {
		r.entries = append(r.entries, &ledger.Entry{Commands: []ledger.Command{{Kind: ledger.CmdTransfer, Records: op}}})
		return r.state.Apply(uint64(len(r.entries)), 1, r.entries[len(r.entries)-1])[0]
	}
	payment := ledger.Operation{ledger.Transfer{ID: ledger.TransferID{1}, Debit: 1, Credit: 2, Amount: ledger.Units(9)}.Record()}
	refund := func(id byte, want ledger.Reason) {
		t.Helper()
		op, _ := ledger.NewRefund(ledger.TransferID{id}, payment, []ledger.Amount{ledger.Units(3)})
		got := apply(op)
		require.Equal(t, want, got.Reason, "refund %d", id)
		require.Equal(t, ledger.ResultState, got.Code, "refund %d", id)
	}

	// Refund 3 of 9 before the checkpoint, and 3 during it.
	apply(payment)
	refund(2, ledger.ReasonNone)
	require.NoError(t, r.store.Begin(1))
	refund(3, ledger.ReasonNone)
	job := r.store.Step(1 << 10)
	require.NoError(t, job.Run())
	require.Equal(t, 2, r.state.RefundCount(payment.ID()))
	r.store.Done(job)

	// After a restart, exactly 3 are left.
	require.NoError(t, r.store.Close())
	require.NoError(t, r.dir.Close())
	r.start()
	refund(4, ledger.ReasonNone)
	refund(5, ledger.ReasonRefundExceeded)
}
