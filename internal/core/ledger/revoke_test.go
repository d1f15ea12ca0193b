package ledger

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestRevokeName(t *testing.T) {
	m := open(1, 20)
	at := func(seconds int64, c Change) Result {
		m.Apply(m.next, 1, &Entry{TimeNs: seconds * 1e9})
		m.next++
		return m.do(Command{Kind: CmdChange, Changes: []Change{c}})
	}
	if got := RevokeName("bob", 1).Level(); got != LevelControls {
		t.Errorf("it needs level %d", got)
	}
	at(1, RaiseLevel(LevelControls))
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
		if got := at(x.seconds, x.change); got.TimeNs != x.cutoff*1e9 || got.Reason != x.reason {
			t.Errorf("%s: got %+v, want the time %v s and the reason %v", x.what, got, x.cutoff, x.reason)
		}
	}
	if back := viaCheckpoint(t, m.State); !slices.Equal(back.Revoked(), m.Revoked()) {
		t.Error("a checkpoint has other revocations")
	}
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
		if isName {
			t.Error("an id was taken for a name")
		}
		if name, cutoff, ok := ParseRevokedName(v.Text()); !ok || name != strings.TrimRight(text, " ") || cutoff != v.Cutoff() {
			t.Errorf("%q was read as %q, %d", v.Text(), name, cutoff)
		}
	})
}
