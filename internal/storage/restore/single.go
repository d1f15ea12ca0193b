package restore

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	"raftbank/internal/core/shard"
)

// maxTimeLead allows for the difference between the operator's clock and this machine's.
const maxTimeLead = 10 * time.Minute

// Single restores one server, for a bank whose disks cannot all be attached to one machine.
//
// The servers of a cluster must start from identical states. So the key and the time are given, and
// what a restore would otherwise draw at random is derived from them. The members' incarnations
// depend on every input, so servers that were restored differently are not members of each other's
// cluster. The servers compare their backups at their first start: see package restorepoint.
type Single struct {
	Server shard.ServerID
	// Bank is the id in the key of the new bank, which is protected and must never have run.
	Bank [16]byte
	// Time is when the restore of the bank began.
	Time time.Time
}

// check refuses inputs that do not fit a backup or the present time.
func (s *Single) check(b *books, now time.Time) error {
	switch {
	case !slices.ContainsFunc(b.topology.Servers(), func(other shard.Server) bool { return other.ID == s.Server }):
		return fmt.Errorf("the clusters of backup %s have no server %s", b.point.Name(), s.Server)
	case hex.EncodeToString(s.Bank[:]) == b.point.Bank:
		return errors.New("the key is that of the old bank: create a new one with raftbank init --key-file FILE")
	case s.Time.After(now.Add(maxTimeLead)) || s.Time.Before(now.Add(-HoldGracePeriod)):
		return fmt.Errorf("the time of the restore, %s, must be within the last 24 hours", s.Time.UTC().Format(time.RFC3339))
	}
	return nil
}

// derive returns a number that depends only on the new bank's id and on some values.
func (s *Single) derive(values ...any) uint64 {
	sum := sha256.Sum256(fmt.Appendln(nil, s.Bank, values))
	return binary.LittleEndian.Uint64(sum[:])
}

// incarnation returns the incarnation of any server of the new bank, which is never 0.
func (s *Single) incarnation(b *books, server shard.ServerID) uint32 {
	return max(1, uint32(s.derive(server, b.point.Bank, b.point.Cut, b.marks, b.bookNs, b.decimals)))
}

// includes reports whether a server's directory is written. Without a Single, all are.
func (s *Single) includes(server shard.ServerID) bool {
	return s == nil || s.Server == server
}
