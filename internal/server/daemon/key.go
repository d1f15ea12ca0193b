package daemon

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/core/txn"
	"raftbank/internal/storage/datadir"
)

// keyFileName is the default key file's name, beside the data directory.
const keyFileName = "bank.key"

// KeyFileOf returns where the server of a data directory looks for the bank's key, unless it is told.
func KeyFileOf(dataDir string) string {
	return filepath.Join(filepath.Dir(filepath.Clean(dataDir)), keyFileName)
}

// InitOptions say which key file to make.
type InitOptions struct {
	KeyFile string
	DataDir string // of a server of the bank, if it does not lie beside KeyFile; may be ""
	// LostKey makes a new key for the bank whose data directories are there.
	LostKey bool
}

// Init makes the key file of a new bank, and returns the bank's id. A file that is there stays as it is.
// Errors: datadir.ErrKeyFile, ErrKeyLost, ErrLocked, ErrForeignDir; those of the disk.
func Init(o InitOptions) (bank string, err error) {
	var ring *txn.KeyRing
	made := true
	if o.LostKey {
		ring, err = datadir.RenewKeyFile(vfs.Default, o.KeyFile, o.DataDir, rand.Reader)
	} else {
		ring, made, err = datadir.NewKeyFile(vfs.Default, o.KeyFile, o.DataDir, false, rand.Reader)
	}
	if err != nil {
		return "", err
	}
	bank = hex.EncodeToString(ring.Bank[:])
	if !made && ring.Open {
		return "", fmt.Errorf("%w: %s is the key of an open bank, which a server created and which requires no tokens. "+
			"To create a protected bank, choose other paths with --key-file FILE --data-dir DIR, or delete that file and the open bank's data", datadir.ErrKeyFile, o.KeyFile)
	}
	if !made {
		return "", fmt.Errorf("%w: %s already exists and is the key of bank %s", ErrHasKey, o.KeyFile, bank)
	}
	return bank, nil
}
