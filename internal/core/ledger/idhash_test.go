package ledger

import (
	"encoding/binary"
	"testing"

	"github.com/stretchr/testify/require"
)

// An id's hash does not depend on what was hashed before. Consecutive ids of one group get
// neighbouring slots, while groups are spread out. The high bits, which tables use as tags, differ
// between almost all ids.
func TestIDHash(t *testing.T) {
	id := func(n uint64) (id TransferID) {
		binary.BigEndian.PutUint64(id[8:], n)
		return id
	}
	h := NewIDHash()
	first := map[uint64]uint64{}
	places, tags := map[uint64]bool{}, map[uint64]bool{}
	for n := range uint64(4096) {
		i := id(n)
		first[n] = h.Of(&i)
		places[first[n]&(1<<20-1)] = true
		tags[first[n]>>40] = true
		g := id(n &^ (idGroup - 1))
		require.Equal(t, n%idGroup|n%idGroup<<61, h.Of(&g)^first[n], "id %d is not hashed next to the first of its group", n)
	}

	// The ids have the same hashes in another order.
	for n := range uint64(4096) {
		i := id(n * 2654435761 % 4096)
		require.Equal(t, first[n*2654435761%4096], h.Of(&i), "id %d has two hashes", n)
	}
	require.GreaterOrEqual(t, len(places), 4000)
	require.GreaterOrEqual(t, len(tags), 4000)

	// Another table has another seed. Two ids rule out a chance collision.
	other := NewIDHash()
	own := []uint64{h.Of(&TransferID{1}), h.Of(&TransferID{2})}
	require.NotEqual(t, own, []uint64{other.Of(&TransferID{1}), other.Of(&TransferID{2})})
}
