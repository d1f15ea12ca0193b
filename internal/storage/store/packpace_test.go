package store

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

// Each step must pack more blocks than were written since the previous step, but not many more.
func TestPackingOutrunsTheHistory(t *testing.T) {
	const fileBlocks = 2560
	d := mustDir(t, vfs.NewMem())
	h, err := openHistory(d, d.File(firstName), historyEnd{}, Options{HistoryBytes: fileBlocks * historyBlock})
	require.NoError(t, err)
	row := make([]byte, ledger.RowSize)
	write := func(blocks uint64) {
		for range blocks * blockRows {
			require.NoError(t, h.appendRaw(row))
		}
		require.NoError(t, h.writeOut())
	}

	// Fill one file, which is then due for packing.
	write(fileBlocks + 1)
	p := newPacker(h, Options{})
	p.off, p.background = false, false
	p.cover(h.rows, packLevel)
	for _, written := range []uint64{1, busyBlocks + 100} {
		write(written)
		before := p.job().blocks
		p.tick()
		packed := p.job().blocks - before
		require.Greater(t, packed, written)
		require.LessOrEqual(t, packed, max(busyBlocks, written*5/4))
	}
	require.NoError(t, p.close())
	require.NoError(t, h.Close())
	require.NoError(t, d.Close())
}
