package accountcmd_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

// closeBooks closes a period, and returns the command's notes.
func closeBooks(t *testing.T, bank app.Backend, through string) string {
	code, _, notes := clitest.Run(clitest.StaysOpen{Backend: bank}, "", nil, "books", "close", through)
	require.Equal(t, exit.OK, code, notes)
	return notes
}

func TestFirstCloseSaysThatItFixesTheZone(t *testing.T) {
	bank := clitest.BooksBank(t)
	require.Contains(t, closeBooks(t, bank, "2025-10-31"), "the first close fixes the bank's time zone as UTC")
	require.Empty(t, closeBooks(t, bank, "2025-11-30"))
}

func TestCloseHasNoNoteOnAChosenZone(t *testing.T) {
	bank := clitest.BooksBank(t)
	clitest.MustRun(t, bank, "books", "zone", "UTC")
	require.Empty(t, closeBooks(t, bank, "2025-10-31"))
}
