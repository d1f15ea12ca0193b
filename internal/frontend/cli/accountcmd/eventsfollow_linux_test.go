package accountcmd_test

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/exit"
)

// TestFollowEndsWhenItsReaderExits covers "events --follow | head -1" in an idle bank. On the real
// stdout, the failed write raises SIGPIPE instead.
func TestFollowEndsWhenItsReaderExits(t *testing.T) {
	reader, writer, err := os.Pipe()
	require.NoError(t, err)
	defer writer.Close()
	withFollowedBank(t, func(b *followedBank) {
		f := b.follow("", writer)
		b.pass(5 * time.Second)
		require.Empty(b, f.code, "it has ended although the pipe is open")

		require.NoError(b, reader.Close())
		b.pass(2 * time.Second)
		require.Len(b, f.code, 1, "it is still running")
		require.Equal(b, exit.Internal, <-f.code)
		require.Contains(b, f.errs.String(), "cannot write the output")
		require.NotContains(b, f.errs.String(), "to continue")
	})
}
