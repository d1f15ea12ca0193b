package accountcmd_test

import (
	"testing"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

func TestFirstCloseNeedsATimeZone(t *testing.T) {
	b := clitest.Teller{T: t, Bank: clitest.BooksBank(t)}

	// The close is refused, also without notes, and leaves the zone open.
	b.Want(exit.Usage, "books close 2025-10-31 -q", "raftbank books zone ZONE")
	b.Want(exit.OK, "books -o json", `"time_zone_fixed":false`, `"changes":[]`)

	// A former name is refused with the current one.
	b.Want(exit.Usage, "books zone US/Central", "use America/Chicago")

	// With a zone, the same close works.
	b.Want(exit.OK, "books zone America/Chicago")
	b.Want(exit.OK, "books close 2025-10-31 -o json", `"time_zone":"America/Chicago"`, `"closed_through":"2025-10-31"`)
}
