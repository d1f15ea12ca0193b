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

// NewKeyFile returns the content of the key file at path. If the file is missing, NewKeyFile
// creates it for a new bank, whose id and key it reads from random. open selects a bank that
// requires no tokens. If several servers call it at once, exactly one creates the file, and all
// return its content.
//
// It refuses to create the file if dataDir or a directory next to path already belongs to a bank. A
// key file is always created before the directories of its bank, so that bank's key must have been
// lost, and a new bank could not use the directory.
//
// Errors: ErrKeyLost, ErrKeyFile, ErrNewerFormat.
func NewKeyFile(fsys vfs.FS, path, dataDir string, open bool, random io.Reader) (ring *txn.KeyRing, made bool, err error) {
	ring, err = readKeyFile(fsys, path)
	if isNotExist(err) {
		if len(ownedDirs(fsys, path, dataDir)) > 0 {
			ring, err = KeyFile(fsys, path, dataDir) // another server has just created it, or it is lost
		} else {
			made, err = createKeyFile(fsys, path, &txn.KeyRing{Open: open}, NewKey{ID: 1, Random: random})
			if err == nil {
				ring, err = readKeyFile(fsys, path)
			}
		}
	}
	if err != nil {
		return nil, false, err
	}
	// Another server may have just created the file. Sync the directory, so that the file cannot
	// vanish after this server has used it.
	return ring, made, SyncDir(fsys, fsys.PathDir(path))
}

// NewKey describes a key to create.
type NewKey struct {
	ID     txn.KeyID // must be higher than the ids of the bank's earlier keys
	Random io.Reader // the source of its secret
}

// RenewKeyFile creates a key file with a new key for an existing bank, after every copy of its key
// file was lost. It takes the bank's id from the data directories next to path or at dataDir. No
// server may be running on them.
//
// Errors: ErrKeyFile, ErrLocked, ErrForeignDir.
func RenewKeyFile(fsys vfs.FS, path, dataDir string, key NewKey) (ring *txn.KeyRing, err error) {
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
		defer lock.Close() // the lock only keeps servers out; nothing is written there
	}
	if owned[0].bank == (txn.BankID{}) {
		return nil, Damaged(fsys.PathJoin(owned[0].path, identityName), "does not identify its bank")
	}
	if _, err := createKeyFile(fsys, path, &txn.KeyRing{Bank: owned[0].bank}, key); err != nil {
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

// ownedDirs returns the data directories that belong to a bank, among dataDir (which may be "") and
// the directories next to the key file.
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

// owner reports whether path is a data directory that belongs to a bank. A directory that cannot be
// read is assumed to be another user's, and is ignored.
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

// createKeyFile creates the key file with a new key for the ring's bank, or for a new random bank
// id if that is zero. It hard-links a complete temporary file to path, which never replaces an
// existing file. If one exists, made is false and there is no error.
func createKeyFile(fsys vfs.FS, path string, ring *txn.KeyRing, key NewKey) (made bool, err error) {
	if err := MakeDir(fsys, fsys.PathDir(path)); err != nil {
		return false, err
	}
	var drawn [16 + 32 + 8]byte
	if _, err := io.ReadFull(key.Random, drawn[:]); err != nil {
		return false, fmt.Errorf("generate a key: %w", err)
	}
	ring.Keys = []txn.Key{{ID: key.ID}}
	if ring.Bank == (txn.BankID{}) {
		copy(ring.Bank[:], drawn[:16])
	}
	copy(ring.Keys[0].Secret[:], drawn[16:48])
	// The temporary name is random too, because another server may be creating the same file.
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
