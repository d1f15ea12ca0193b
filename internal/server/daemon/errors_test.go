package daemon

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
)

// TestOtherFormatIsABadDirectoryButDamageIsNot checks that data in another version's format counts
// as a wrong directory, which is left untouched, and that damage does not.
func TestOtherFormatIsABadDirectoryButDamageIsNot(t *testing.T) {
	_, oldEntry := ledger.DecodeEntry([]byte{1})
	for _, c := range []struct {
		err  error
		want bool
	}{
		{datadir.ErrOlderFormat, true},
		{datadir.ErrNewerFormat, true},
		{oldEntry, true},
		{ledger.NewerError{Level: ledger.Level + 1}, true},
		{datadir.ErrDamaged, false},
		{ledger.ErrBadEntry, false},
	} {
		require.Equal(t, c.want, BadDirectory(fmt.Errorf("server 1: %w", c.err)), "%v", c.err)
	}
}
