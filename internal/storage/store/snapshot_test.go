package store

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

// The reads cross the ends of files, of the written blocks and of the full blocks.
func TestASnapshotReadsManyRowsAsTheHistoryDoes(t *testing.T) {
	h, err := openHistory(mustDir(t, vfs.NewMem()), "/h", historyEnd{}, Options{HistoryBytes: 10 * historyBlock})
	require.NoError(t, err)
	defer h.Close()
	for i := range uint64(100*blockRows + 5) {
		h.Append(&ledger.Row{Kind: ledger.RowSet, Index: i})
	}
	read := func(from ledger.History, position, end uint64) (b []byte) {
		for at := position; at < end; at = position + uint64(len(b)/ledger.RowSize) {
			b = from.Raw(b, at, int(end-at))
		}
		return b
	}
	for _, r := range [][2]uint64{{0, h.Len()}, {7, 40 * blockRows}, {blockRows, 3*blockRows - 1}} {
		require.Equal(t, read(h, r[0], r[1]), read(h.Snapshot(), r[0], r[1]), "rows %d to %d differ", r[0], r[1])
	}
}
