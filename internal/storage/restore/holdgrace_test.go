package restore

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/storage/datadir"
)

// tearLastBlock damages the end of the log in a data directory, and returns the directory.
func tearLastBlock(t *testing.T, dir string) string {
	name := filepath.Join(dir, datadir.Segments.Name(1))
	segment, err := os.ReadFile(name)
	require.NoError(t, err)
	written := bytes.TrimRight(segment, "\x00")
	copy(segment[len(written)+64:], bytes.Repeat([]byte{0xff}, 4096))
	require.NoError(t, os.WriteFile(name, segment, 0o600))
	return dir
}

func TestHoldGraceIsSkippedOnlyIfNothingIsLost(t *testing.T) {
	b := newGrownBank(t)
	skipGrace := func(paths ...string) error {
		l, err := OpenSurvivors(paths, b.grown)
		require.NoError(t, err)
		defer l.Close()
		return l.CheckLossless()
	}
	require.NoError(t, skipGrace(b.whole(1), b.whole(2), b.whole(3)))
	require.ErrorContains(t, skipGrace(b.upTo(1, "handover"), b.upTo(2, "old table")), "missing or unusable")
	require.ErrorContains(t, skipGrace(b.whole(1), b.upTo(2, "old table"), b.whole(3)), "older than")
	require.ErrorContains(t, skipGrace(b.whole(1), tearLastBlock(t, b.whole(2)), b.whole(3)), "log of C2 was torn")
}
