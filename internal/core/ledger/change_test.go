package ledger

import (
	"fmt"
	"slices"
	"testing"
)

// A revocation is idempotent and survives a checkpoint. Expired ones make room in a full list.
func TestRevocations(t *testing.T) {
	m := open(1, 20)
	revoke := func(token string, until int64) Result {
		return m.do(Command{Kind: CmdChange, Changes: []Change{Revocation{Token: token, Until: until}.Change()}})
	}
	for range 2 {
		if got := revoke("b", 2); got.Code != ResultChanged {
			t.Fatalf("got %+v, want ResultChanged", got)
		}
	}
	for n := range MaxRevoked - 1 {
		revoke(fmt.Sprintf("t%04d", n), 1e9)
	}
	if got := revoke("a", 5); got.Reason != ReasonFull || got.Code != ResultNoEffect {
		t.Errorf("one too many: %+v", got)
	}
	m.Apply(m.next, 1, &Entry{TimeNs: 3e9}) // b has expired
	m.next++
	if got := revoke("a", 5); got.Code != ResultChanged {
		t.Errorf("an ended token makes no room: %+v", got)
	}
	if got := m.Revoked(); len(got) != MaxRevoked || got[0] != (Revocation{Token: "a", Until: 5}) || got[1].Token != "t0000" {
		t.Errorf("%d are revoked: %+v", len(got), got[:2])
	}
	if back := viaCheckpoint(t, m.State); !slices.Equal(back.Revoked(), m.Revoked()) {
		t.Error("a checkpoint has other revoked tokens")
	}
	if got := revoke("", 5); got.Reason != ReasonBadID {
		t.Errorf("no id: %+v", got)
	}
}
