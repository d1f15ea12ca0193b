package ledger

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestMetadata checks that only an account's current metadata is stored, that a delayed copy of a
// change does not bring back erased text, and that a restore arrives at the same state.
func TestMetadata(t *testing.T) {
	b := newBank(t, 1)
	s := b.shards[1].State
	change := func(c Change, want ResultCode) Result {
		t.Helper()
		res := b.do(1, Command{Kind: CmdChange, Changes: []Change{c}})
		require.Equal(t, want, res.Code, "change %q", c)
		return res
	}
	check := func(want string, erased ...string) {
		t.Helper()
		restored := replayed(t, s, s.RowCount()).State()
		require.Equal(t, slotsOf(s), slotsOf(restored), "a restore has other accounts")
		for _, state := range []*State{s, restored} {
			named, _ := state.Find("ann")
			require.Equal(t, want, state.MetadataOf(&named))
			for _, text := range erased {
				require.False(t, bytes.Contains(state.RawRows(0, int(state.RowCount())), []byte(text)), "the history still has %q", text)
			}
		}
	}
	change(RaiseLevel(LevelFacts), ResultChanged)

	// The account opens with metadata.
	open := Opening{Name: "ann", Metadata: "first"}.Change()
	ann := change(open, ResultChanged).Account
	check("first")

	// New metadata erases the old. A copy of the change, or a text that is too long, is refused.
	long := strings.Repeat("long", MaxText/4)
	second := Settings{Account: ann, Version: 1, SetsMetadata: true, Metadata: long}.Change()
	change(second, ResultChanged)
	change(second, ResultConflict)
	change(Settings{Account: ann, Version: 2, SetsMetadata: true, Metadata: long + "x"}.Change(), ResultNoEffect)
	change(Settings{Account: ann, Version: 2, State: AccountClosed}.Change(), ResultChanged)
	check(long, "first")

	// After the metadata is removed, copies of the earlier changes do not bring it back.
	change(Settings{Account: ann, Version: 3, State: AccountClosed, SetsMetadata: true}.Change(), ResultChanged)
	change(second, ResultConflict)
	change(open, ResultChanged)
	check("", "first", "long")
}
