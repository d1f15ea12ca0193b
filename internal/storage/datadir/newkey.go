package datadir

import (
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/core/txn"
)

// NewKeyFile returns the content of the key file at path, and makes it, with a new bank drawn from random, if it is
// missing: an open bank, or one that asks for tokens. Of several servers that do so at once one makes it, and all return
// its content.
//
// It refuses if a directory there belongs to a bank already: that bank's key was lost, and a new one would not open it.
// The key comes before any directory that belongs to its bank. So whoever sees such a directory sees the key too, unless
// it is lost.
// Errors: ErrKeyLost, ErrKeyFile, ErrNewerFormat.
func NewKeyFile(fsys vfs.FS, path, dataDir string, open bool, random io.Reader) (ring *txn.KeyRing, made bool, err error) {
	ring, err = readKeyFile(fsys, path)
	if isNotExist(err) {
		if len(ownedDirs(fsys, path, dataDir)) > 0 {
			ring, err = KeyFile(fsys, path, dataDir) // made a moment ago, or lost
		} else {
			made, err = createKeyFile(fsys, path, &txn.KeyRing{Open: open}, random)
			if err == nil {
				ring, err = readKeyFile(fsys, path)
			}
		}
	}
	if err != nil {
		return nil, false, err
	}
	// The name may be another server's, made a moment ago: it must not vanish after we used it.
	return ring, made, SyncDir(fsys, fsys.PathDir(path))
}

// RenewKeyFile makes a new key for the bank whose directories lie beside path, or at dataDir: every copy of its key file
// is lost. No server may run on them.
// Errors: ErrKeyFile, ErrLocked, ErrForeignDir.
func RenewKeyFile(fsys vfs.FS, path, dataDir string, random io.Reader) (ring *txn.KeyRing, err error) {
	if _, err := fsys.Stat(path); !isNotExist(err) {
		return nil, keyFileError(path, "already exists", "if it is unusable, move it aside first")
	}
	owned := ownedDirs(fsys, path, dataDir)
	if len(owned) == 0 {
		return nil, keyFileError(path, "has no bank's data directory next to it", "specify one with --data-dir")
	}
	for _, d := range owned {
		if d.bank != owned[0].bank {
			return nil, Explain(ErrForeignDir, "%s belongs to %s, but %s to %s: move the directories of one of them elsewhere",
				owned[0].path, owned[0].bankText(), d.path, d.bankText())
		}
		lock, err := Lock(fsys, d.path)
		if err != nil {
			return nil, err
		}
		defer lock.Close() // nothing is written under it
	}
	if owned[0].bank == (txn.BankID{}) {
		return nil, Damaged(fsys.PathJoin(owned[0].path, identityName), "does not identify its bank")
	}
	if _, err := createKeyFile(fsys, path, &txn.KeyRing{Bank: owned[0].bank}, random); err != nil {
		return nil, err
	}
	return readKeyFile(fsys, path)
}

// ownedDir is a data directory that belongs to a bank.
type ownedDir struct {
	path string
	bank txn.BankID // zero if its identity is lost or damaged
}

func (d ownedDir) bankText() string {
	if d.bank == (txn.BankID{}) {
		return "an unknown bank (its " + identityName + " file is damaged)"
	}
	return "bank " + hex.EncodeToString(d.bank[:])
}

// ownedDirs returns dataDir, if it is not "" and belongs to a bank, and such directories beside the key file.
func ownedDirs(fsys vfs.FS, keyFile, dataDir string) (owned []ownedDir) {
	parent := fsys.PathDir(keyFile)
	names, _ := fsys.List(parent) // none if it is missing; a file cannot be made there either
	slices.Sort(names)
	paths := []string{dataDir}
	for _, n := range names {
		paths = append(paths, fsys.PathJoin(parent, n))
	}
	for i, p := range paths {
		if p == "" || i > 0 && p == fsys.PathJoin(dataDir) {
			continue
		}
		if d, ok := owner(fsys, p); ok {
			owned = append(owned, d)
		}
	}
	return owned
}

// owner reports whether path is a data directory that belongs to a bank. What cannot be read is somebody else's.
func owner(fsys vfs.FS, path string) (ownedDir, bool) {
	d := ownedDir{path: path}
	name := fsys.PathJoin(path, identityName)
	raw, err := readSmall(fsys, name)
	if err == nil {
		if id, _, err := decodeHeader(name, raw, identityMagic); err == nil {
			d.bank = id.Bank
		}
		return d, true
	}
	proof, err := proofOfGroup(fsys, path)
	return d, err == nil && proof != ""
}

// createKeyFile links a complete file to path, with a new key for the ring's bank; a zero one is drawn. A file that is there
// already stays and is no error.
func createKeyFile(fsys vfs.FS, path string, ring *txn.KeyRing, random io.Reader) (made bool, err error) {
	if err := MakeDir(fsys, fsys.PathDir(path)); err != nil {
		return false, err
	}
	var drawn [16 + 32 + 8]byte
	if _, err := io.ReadFull(random, drawn[:]); err != nil {
		return false, fmt.Errorf("generate a key: %w", err)
	}
	ring.Keys = []txn.Key{{ID: 1}}
	if ring.Bank == (txn.BankID{}) {
		copy(ring.Bank[:], drawn[:16])
	}
	copy(ring.Keys[0].Secret[:], drawn[16:48])
	// The name is drawn too: another server may be creating the same file.
	tmp := path + "." + hex.EncodeToString(drawn[48:]) + TempSuffix
	if err := writeNew(fsys, tmp, encodeKeyFile(ring)); err != nil {
		return false, fmt.Errorf("create key file %s: %w", path, err)
	}
	err = fsys.Link(tmp, path)
	made = err == nil
	if errors.Is(err, fs.ErrExist) {
		err = nil
	}
	if err = errors.Join(err, fsys.Remove(tmp)); err != nil {
		return false, fmt.Errorf("create key file %s: %w", path, err)
	}
	return made, nil
}
