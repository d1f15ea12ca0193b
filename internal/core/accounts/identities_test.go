package accounts

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestIdentitiesAreNotCopiedAsTheyGrow(t *testing.T) {
	var list identityList
	var places []*identityEntry
	for i := range 4 * chunkSlots {
		list.add(Identity{OpenedRow: uint64(i)})
		places = append(places, &list.last.entries[i%chunkSlots])
	}

	// Only the entries of the first chunk may have moved.
	chunks := append(list.full, list.last)
	for i, place := range places {
		require.Equal(t, uint64(i), list.at(i).OpenedRow)
		if i >= chunkSlots {
			require.Same(t, place, &chunks[i/chunkSlots].entries[i%chunkSlots], "identity %d", i)
		}
	}
}
