package daemon

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"path/filepath"
	"time"

	"raftbank/internal/core/txn"
	"raftbank/internal/storage/datadir"
)

// keyFileName is the name of the default key file, which is next to the data directory.
const keyFileName = "bank.key"

// KeyFileOf returns the default path of the key file for a data directory.
func KeyFileOf(dataDir string) string {
	return filepath.Join(filepath.Dir(filepath.Clean(dataDir)), keyFileName)
}

// InitOptions configures Init.
type InitOptions struct {
	KeyFile string
	DataDir string // a data directory of the bank, needed only if it is not next to KeyFile
	// LostKey creates a new key for an existing bank, whose data directories must be present.
	LostKey bool
}

// Init creates the key file of a new bank, and returns the bank's id. It never overwrites an
// existing file.
//
// Errors: ErrHasKey, I/O errors, and datadir's ErrKeyFile, ErrKeyLost, ErrLocked and ErrForeignDir.
func Init(o InitOptions) (bank string, err error) {
	var ring *txn.KeyRing
	made := true
	if o.LostKey {
		ring, err = datadir.RenewKeyFile(datadir.Disk(), o.KeyFile, o.DataDir, datadir.NewKey{ID: keyIDAt(time.Now()), Random: rand.Reader})
	} else {
		ring, made, err = datadir.NewKeyFile(datadir.Disk(), o.KeyFile, o.DataDir, false, rand.Reader)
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
