package datadir

import (
	"fmt"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

// JoinRecord is the file next to the key file which says that a server has been a member of a bank.
// It outlasts the data directory, and so tells lost data from a first start. Only its name counts.
// That name does not match bank.*, which operators copy to new machines.
type JoinRecord struct {
	fs   vfs.FS
	path string
}

// NewJoinRecord returns the record of a server, which need not exist.
func NewJoinRecord(fsys vfs.FS, keyFile string, bank txn.BankID, server shard.ServerID) JoinRecord {
	return JoinRecord{fsys, fsys.PathJoin(fsys.PathDir(keyFile), fmt.Sprintf("joined-%x-%s", bank[:], server))}
}

// Exists reports whether the record was written. A record that cannot be looked up counts as written.
func (r JoinRecord) Exists() bool {
	_, err := r.fs.Stat(r.path)
	return !isNotExist(err)
}

// Write durably creates the record, unless it exists.
func (r JoinRecord) Write() error {
	if r.Exists() {
		return nil
	}
	return WriteAtomic(r.fs, r.path, []byte("This file keeps a raftbank server that has lost its data from founding an empty bank.\n"))
}

// WasMember reports whether the data directory at path has belonged to a group. A directory that
// cannot be listed may have.
func WasMember(fsys vfs.FS, path string) bool {
	proof, err := proofOfGroup(fsys, path)
	return proof != "" || err != nil && !isNotExist(err)
}
