package ledger

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// changeAt applies changes at a Unix time, and returns the result of the last.
func (m *machine) changeAt(seconds int64, changes ...Change) Result {
	results := m.Apply(m.next, 1, &Entry{TimeNs: seconds * 1e9, Commands: []Command{{Kind: CmdChange, Changes: changes}}})
	m.next++
	return results[len(results)-1]
}

func revokeID(id string) Change { return Revocation{Token: id, Until: 1e9}.Change() }

// fillRevocations fills the list at a Unix time.
func (m *machine) fillRevocations(seconds int64) {
	for n := 0; len(m.Revoked()) < MaxRevoked; n++ {
		m.changeAt(seconds, revokeID(fmt.Sprint("filler-", n)))
	}
}

func firstKeyOf(s *State) uint32 {
	texts := s.RevokedTexts()
	first, _ := ParseFirstKey(texts[len(texts)-1])
	return first
}

// TestKeyChangeFreesRevocations: the bank's key 1 is replaced by key 500, whose tokens are called
// "new". The fillers are revoked at time 100.
func TestKeyChangeFreesRevocations(t *testing.T) {
	old, both, replaced := KeyRange{1, 1}.Change(), KeyRange{1, 500}.Change(), KeyRange{500, 500}.Change()
	for _, x := range []struct {
		what    string
		seconds int64
		changes []Change
	}{
		{"during the change", 600, []Change{both, revokeID("new")}},
		{"the key's creator had a clock that was ahead", 200, []Change{both, revokeID("new")}},
		{"then the leader went back to the old file", 200, []Change{both, old, revokeID("new")}},
		{"the leader did not have the key yet", 500, []Change{old, revokeID("new")}},
		{"a name whose cutoff is after the key's creation", 450, []Change{old, RevokeName("new", 1)}},
		{"a name that is revoked again", 600, []Change{both, RevokeName("ann", 2)}},
	} {
		m := openAtLevel(1, LevelSafeguards)
		m.changeAt(10, old, RevokeName("ann", 1))
		for n := range MaxRevoked - 2 {
			m.changeAt(100, revokeID(fmt.Sprint(n)))
		}
		m.changeAt(x.seconds, x.changes...)
		m.fillRevocations(x.seconds)

		// The list stays full while the old key is accepted.
		require.Equal(t, ReasonFull, m.changeAt(700, both, revokeID("next")).Reason, x.what)

		// Once that key is gone, the old revocations are dropped, but the case's own is kept.
		m.State = viaCheckpoint(t, m.State)
		inUse := m.RevocationsInUse(KeyRange{500, 500})
		require.Equal(t, ResultChanged, m.changeAt(700, replaced, revokeID("next")).Code, x.what)
		subject := string(x.changes[len(x.changes)-1][9:])
		kept := slices.ContainsFunc(m.Revoked(), func(v Revocation) bool { return v.Token+v.Name == subject })
		require.True(t, kept, x.what)
		require.Len(t, m.Revoked(), inUse+1, x.what)
		require.LessOrEqual(t, inUse, 2, x.what)

		// Going back to the old key file does not make that key valid again.
		m.changeAt(800, old)
		require.Equal(t, uint32(101), firstKeyOf(viaCheckpoint(t, m.State)), x.what)
	}
}

func TestKeysAreRetiredOnlyByAFullList(t *testing.T) {
	m := openAtLevel(1, LevelSafeguards)
	m.changeAt(100, KeyRange{1, 1}.Change(), revokeID("a"))
	m.changeAt(600, KeyRange{500, 500}.Change(), revokeID("b"))
	require.Equal(t, []string{"a", "b"}, m.RevokedTexts())
}

// TestRevocationsFromBeforeTheUpgrade checks that such revocations stay until the first key change
// after the upgrade, because the ledger does not know which keys signed their tokens.
func TestRevocationsFromBeforeTheUpgrade(t *testing.T) {
	m := openAtLevel(1, LevelControls)
	m.fillRevocations(100)
	got := m.changeAt(600, RaiseLevel(LevelSafeguards), KeyRange{2, 2}.Change(), revokeID("next"))
	require.Equal(t, ReasonFull, got.Reason, "with the key from before the upgrade")
	got = m.changeAt(800, KeyRange{700, 700}.Change(), revokeID("next"))
	require.Equal(t, ResultChanged, got.Code)
	require.Equal(t, uint32(601), firstKeyOf(m.State))
}

func TestHistoryOmitsRevokedNames(t *testing.T) {
	for _, x := range []struct {
		level  uint32
		change Change
		want   string
	}{
		{LevelControls, RevokeName("emma", 1), `all tokens of "emma"`},
		{LevelSafeguards, RevokeName("emma", 1), "all tokens of a name"},
		{LevelSafeguards, RevokeRecordedName("emma", 1), `all tokens of "emma"`},
	} {
		m := openAtLevel(1, x.level)
		m.do(Command{Kind: CmdChange, Changes: []Change{x.change}, Actors: Actors{{Actor: viaWeb("ann")}}})
		row := &m.Rows(m.RowCount()-1, 1)[0]
		got := m.OperationOf(row).PermanentText()
		require.Equal(t, x.want, got, "level %d, kind %d", x.level, x.change.Kind())
		require.Equal(t, "emma", m.Revoked()[0].Name, "level %d, kind %d", x.level, x.change.Kind())
	}
}

// FuzzParseFirstKey also checks that no revocation, which any operator can send, retires keys.
func FuzzParseFirstKey(f *testing.F) {
	f.Add(" ", uint32(7))
	f.Add(strings.Repeat(" ", maxTokenID), uint32(1<<32-1))
	f.Add(strings.Repeat(" ", maxTokenID+1), uint32(0))
	f.Fuzz(func(t *testing.T, text string, n uint32) {
		for _, v := range []Revocation{{Token: text}, {Name: text, Until: int64(n) + MaxTokenAgeSeconds}} {
			if !v.valid() {
				continue // apply refuses it, so it is never listed
			}
			_, ok := ParseFirstKey(v.Text())
			require.False(t, ok, "%+v retires keys", v)
		}
		_, _, isName := ParseRevokedName(FirstKeyText(n))
		got, ok := ParseFirstKey(FirstKeyText(n))
		require.True(t, ok)
		require.Equal(t, n, got)
		require.False(t, isName)
	})
}
