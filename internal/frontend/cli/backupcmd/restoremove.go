package backupcmd

import (
	"fmt"
	"strings"

	"raftbank/internal/storage/datadir"
)

// movedText says which of the old bank's directories a move has marked, and how to go back. No line
// is indented, because operators run all indented lines of the output.
func movedText(marked []string) string {
	if len(marked) == 0 {
		return ""
	}
	return fmt.Sprintf("\nServers now refuse to start on the old data in %s.\n"+
		"If these are copies, never start the originals: both banks would pay out the same money.\n"+
		"To go back before the new bank has taken a payment, stop it, and delete the file %s in each of these directories.\n",
		strings.Join(marked, ", "), datadir.MovedName)
}
