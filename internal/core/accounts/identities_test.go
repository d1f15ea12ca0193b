package accounts

import "testing"

func TestIdentitiesAreNotCopiedAsTheyGrow(t *testing.T) {
	var list identityList
	var places []*Identity
	for i := range 4 * chunkSlots {
		list.add(Identity{OpenedRow: uint64(i)})
		places = append(places, list.at(i))
	}
	for i, place := range places {
		if got := list.at(i); got.OpenedRow != uint64(i) || i >= chunkSlots && got != place {
			t.Fatalf("identity %d of %d has changed or moved: %+v", i, list.len(), got)
		}
	}
}
