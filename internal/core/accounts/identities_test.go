package accounts

import "testing"

func TestIdentitiesAreNotCopiedAsTheyGrow(t *testing.T) {
	var list identityList
	var places []*identityEntry
	for i := range 4 * chunkSlots {
		list.add(Identity{OpenedRow: uint64(i)})
		places = append(places, &list.last.entries[i%chunkSlots])
	}
	chunks := append(list.full, list.last)
	for i, place := range places {
		moved := place != &chunks[i/chunkSlots].entries[i%chunkSlots]
		if got := list.at(i); got.OpenedRow != uint64(i) || i >= chunkSlots && moved {
			t.Fatalf("identity %d of %d has changed or moved: %+v", i, list.len(), got)
		}
	}
}
