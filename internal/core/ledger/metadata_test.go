package ledger

import (
	"bytes"
	"strings"
	"testing"
)

// TestMetadata checks that only an account's current metadata is stored, that a delayed copy of a
// change does not bring back erased text, and that a restore arrives at the same state.
func TestMetadata(t *testing.T) {
	b := newBank(t, 1)
	s := b.shards[1].State
	change := func(c Change, want ResultCode) Result {
		t.Helper()
		res := b.do(1, Command{Kind: CmdChange, Changes: []Change{c}})
		if res.Code != want {
			t.Fatalf("change %q: got %v, want %v", c, res.Code, want)
		}
		return res
	}
	check := func(want string, erased ...string) {
		t.Helper()
		restored := replayed(t, s, s.RowCount()).State()
		if !bytes.Equal(slotsOf(restored), slotsOf(s)) {
			t.Error("a restore has other accounts")
		}
		for _, state := range []*State{s, restored} {
			named, _ := state.Find("ann")
			if got := state.MetadataOf(&named); got != want {
				t.Errorf("got the metadata %q, want %q", got, want)
			}
			for _, text := range erased {
				if bytes.Contains(state.RawRows(0, int(state.RowCount())), []byte(text)) {
					t.Errorf("the history still has %q", text)
				}
			}
		}
	}
	change(RaiseLevel(LevelFacts), ResultChanged)
	open := Opening{Name: "ann", Metadata: "first"}.Change()
	ann := change(open, ResultChanged).Account
	check("first")
	long := strings.Repeat("long", MaxText/4)
	second := Settings{Account: ann, Version: 1, SetsMetadata: true, Metadata: long}.Change()
	change(second, ResultChanged)
	change(second, ResultConflict)
	change(Settings{Account: ann, Version: 2, SetsMetadata: true, Metadata: long + "x"}.Change(), ResultNoEffect)
	change(Settings{Account: ann, Version: 2, State: AccountClosed}.Change(), ResultChanged)
	check(long, "first")
	change(Settings{Account: ann, Version: 3, State: AccountClosed, SetsMetadata: true}.Change(), ResultChanged)
	change(second, ResultConflict)
	change(open, ResultChanged)
	check("", "first", "long")
}
