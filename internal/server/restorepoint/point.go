package restorepoint

import (
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
)

// Point identifies the backup from which a server's data was restored.
type Point struct {
	// Ancestor is the bank that was backed up, which is the last restore that the server's history
	// records.
	ledger.Ancestor
	// Name is the backup's name. It is empty on a server that was not restored separately, such as
	// a replacement that has copied its data from a peer.
	Name string
}

// matches reports whether two points are the same backup. It also compares the names if both are
// known, because two backups of an idle bank have the same rows, but different audit numbers and
// book times.
func (p Point) matches(other Point) bool {
	if p.Name != "" && other.Name != "" && p.Name != other.Name {
		return false
	}
	return p.Bank == other.Bank && slices.Equal(p.Rows, other.Rows)
}

// String describes the point for an operator.
func (p Point) String() string {
	if p.Name == "" {
		return fmt.Sprintf("a backup of bank %x whose clusters have %v rows", p.Bank[:4], p.Rows)
	}
	return fmt.Sprintf("backup %s of bank %x", p.Name, p.Bank[:4])
}
