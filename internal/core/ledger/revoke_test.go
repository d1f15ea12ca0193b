package ledger

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRevokeName(t *testing.T) {
	m := open(1, 20)
	at := func(seconds int64, c Change) Result {
		m.Apply(m.next, 1, &Entry{TimeNs: seconds * 1e9})
		m.next++
		return m.do(Command{Kind: CmdChange, Changes: []Change{c}})
	}
	require.Equal(t, LevelControls, RevokeName("bob", 1).Level())
	at(1, RaiseLevel(LevelControls))

	// Fill all but one place in the list. A token's id "bob" is not the name "bob".
	at(1, Revocation{Token: "bob", Until: 1e9}.Change())
	for n := range MaxRevoked - 2 {
		at(1, Revocation{Token: fmt.Sprint(n), Until: 1e9}.Change())
	}
	for _, x := range []struct {
		what    string
		seconds int64
		change  Change
		cutoff  int64
		reason  Reason
	}{
		{"the first request", 100, RevokeName("bob", 1), 162, ReasonNone},
		{"its duplicate", 200, RevokeName("bob", 1), 162, ReasonNone},
		{"another request", 300, RevokeName("bob", 2), 362, ReasonNone},
		{"a clock that went back", 250, RevokeName("bob", 3), 362, ReasonNone},
		{"no name", 300, RevokeName("", 1), 0, ReasonBadID},
		{"a long name", 300, RevokeName(strings.Repeat("x", 65), 1), 0, ReasonBadID},
		{"a truncated change", 300, RevokeName("bob", 1)[:5], 0, ReasonBadID},
		{"a full list", 361 + MaxTokenAgeSeconds, RevokeName("ann", 1), 0, ReasonFull},
		{"bob's tokens have expired", 400 + MaxTokenAgeSeconds, RevokeName("ann", 1), 462 + MaxTokenAgeSeconds, ReasonNone},
	} {
		got := at(x.seconds, x.change)
		require.Equal(t, x.cutoff*1e9, got.TimeNs, x.what)
		require.Equal(t, x.reason, got.Reason, x.what)
	}
	require.Equal(t, m.Revoked(), viaCheckpoint(t, m.State).Revoked(), "a checkpoint has other revocations")
}

func FuzzParseRevokedName(f *testing.F) {
	f.Add("bob", int64(1e9))
	f.Add(strings.Repeat("7", maxTokenID), int64(1))
	f.Fuzz(func(t *testing.T, text string, until int64) {
		_, _, isName := ParseRevokedName(text)
		v := Revocation{Name: text, Until: until}
		if !v.valid() {
			return
		}
		require.False(t, isName, "an id was taken for a name")
		name, cutoff, ok := ParseRevokedName(v.Text())
		require.True(t, ok)
		require.Equal(t, strings.TrimRight(text, " "), name)
		require.Equal(t, v.Cutoff(), cutoff)
	})
}
