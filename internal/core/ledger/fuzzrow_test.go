package ledger

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// FuzzDecodeRow checks that an accepted row of history can be encoded, and then reads back the same.
func FuzzDecodeRow(f *testing.F) {
	s := New(1)
	applyMixedEntries(20, func(index uint64, e *Entry) { s.Apply(index, 1, e) })
	for raw := range slices.Chunk(s.RawRows(0, 30), RowSize) {
		f.Add(raw)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		var raw, encoded [RowSize]byte
		copy(raw[:], data)
		var row, again Row
		if row.Decode(raw[:]) != nil {
			return
		}
		row.Encode(encoded[:])
		require.NoError(t, again.Decode(encoded[:]))
		require.Equal(t, row, again)
	})
}
