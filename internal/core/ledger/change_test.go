package ledger

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// A revocation is idempotent and survives a checkpoint. Expired ones make room in a full list.
func TestRevocations(t *testing.T) {
	m := open(1, 20)
	revoke := func(token string, until int64) Result {
		return m.do(Command{Kind: CmdChange, Changes: []Change{Revocation{Token: token, Until: until}.Change()}})
	}
	for range 2 {
		require.Equal(t, ResultChanged, revoke("b", 2).Code)
	}

	// A full list refuses one more.
	for n := range MaxRevoked - 1 {
		revoke(fmt.Sprintf("t%04d", n), 1e9)
	}
	got := revoke("a", 5)
	require.Equal(t, ReasonFull, got.Reason)
	require.Equal(t, ResultNoEffect, got.Code)

	// Once b has expired, a takes its place.
	m.Apply(m.next, 1, &Entry{TimeNs: 3e9})
	m.next++
	require.Equal(t, ResultChanged, revoke("a", 5).Code, "an ended token makes no room")
	revoked := m.Revoked()
	require.Len(t, revoked, MaxRevoked)
	require.Equal(t, Revocation{Token: "a", Until: 5}, revoked[0])
	require.Equal(t, "t0000", revoked[1].Token)
	require.Equal(t, m.Revoked(), viaCheckpoint(t, m.State).Revoked(), "a checkpoint has other revoked tokens")
	require.Equal(t, ReasonBadID, revoke("", 5).Reason, "no id")
}
