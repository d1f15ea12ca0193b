package ledger

import (
	"reflect"
	"testing"
)

// Each replacement of a server adds one removed member.
func TestCheckpointKeepsThousandsOfRemovedMembers(t *testing.T) {
	s, m := New(1), Members{Voters: []uint64{1<<32 | 1}}
	for i := range uint64(5000) {
		m.Removed = append(m.Removed, 2<<32|i)
		s.ChangeMembers(i+1, 1, m)
	}
	if got, ok := viaCheckpoint(t, s).Members(); !ok || !reflect.DeepEqual(got, m) {
		t.Errorf("a checkpoint restores voters %v and %d removed members, want %v and %d",
			got.Voters, len(got.Removed), m.Voters, len(m.Removed))
	}
}
