package datadir

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/pelletier/go-toml/v2"

	"raftbank/internal/core/txn"
	"raftbank/internal/text/textenc"
)

// maxKeys is the maximum number of keys in a file. A key rotation needs two, and the rest is a
// margin.
const maxKeys = 16

const keyFileComment = `# raftbank key file. Anyone who has it can act as a server of this bank: keep it secret,
# and give every server of the bank the same file. The first key signs; all are accepted.
`

const openComment = `
# Anyone who can connect to this machine's loopback interface can use the bank without a token. To require tokens,
# stop all servers and delete the next line.
open = true
`

// keyFileText is the TOML structure of the key file. Format is decoded first and by itself, so that
// a newer file is recognized whatever its other fields are.
type keyFileText struct {
	Format int    `toml:"format"`
	Bank   string `toml:"bank"`
	// Check is a prefix of the SHA-256 of the bank id and the keys. Without it, a corrupt or
	// missing key would only show as peers that reject each other.
	Check string    `toml:"check"`
	Open  bool      `toml:"open"`
	Keys  []keyText `toml:"key"`
}

type keyText struct {
	ID     uint32 `toml:"id"`
	Secret string `toml:"secret"`
}

// KeyFile reads the bank's key file, for a server whose data directory is dataDir.
// Errors: ErrNoKey, ErrKeyLost, ErrKeyFile, ErrNewerFormat.
func KeyFile(fsys vfs.FS, path, dataDir string) (*txn.KeyRing, error) {
	ring, err := readKeyFile(fsys, path)
	if !isNotExist(err) {
		return ring, err
	}
	owned := ownedDirs(fsys, path, dataDir)
	// Another server may have created the key file and its directory since the first read.
	if ring, err = readKeyFile(fsys, path); !isNotExist(err) {
		return ring, err
	}
	if len(owned) == 0 {
		return nil, Explain(ErrNoKey,
			"key file %s does not exist: all servers of a bank use the same key file, so copy it from another server", path)
	}
	return nil, Explain(ErrKeyLost,
		"key file %s is missing, but data directory %s already belongs to %s: copy the key file from another server of that bank",
		path, owned[0].path, owned[0].bankText())
}

// VerifyKeyFile checks that a server of bank could start with the key file at path, and returns the
// reason in damage if not. Different keys of the same bank are not damage, because a key rotation
// replaces the file before the restart. err is an I/O error that says nothing about the file.
func VerifyKeyFile(fsys vfs.FS, path string, bank txn.BankID) (damage, err error) {
	const remedy = "copy it from another server of this bank"
	_, err = readSmall(fsys, path)
	if err != nil && !IsDamage(err) && !errors.Is(err, fs.ErrPermission) {
		return nil, err
	}
	ring, damage := readKeyFile(fsys, path)
	switch {
	case isNotExist(damage):
		return keyFileError(path, "is missing", remedy), nil
	case errors.Is(damage, ErrNewerFormat):
		return keyFileError(path, "has an unknown format", remedy), nil
	case damage == nil && ring.Bank != bank:
		return keyFileError(path, "belongs to another bank", remedy), nil
	}
	return damage, nil
}

// ReplaceKeyFile atomically replaces the key file at path with one that contains ring.
func ReplaceKeyFile(fsys vfs.FS, path string, ring *txn.KeyRing) error {
	return WriteAtomic(fsys, path, encodeKeyFile(ring))
}

func keyFileError(path, what, next string) error {
	return Explain(ErrKeyFile, "key file %s %s: %s", path, what, next)
}

func encodeKeyFile(ring *txn.KeyRing) []byte {
	var b bytes.Buffer
	b.WriteString(keyFileComment)
	fmt.Fprintf(&b, "format = %d\nbank = \"%s\"\ncheck = \"%s\"\n", formatVersion, hex.EncodeToString(ring.Bank[:]), keyCheck(ring))
	if ring.Open {
		b.WriteString(openComment)
	}
	for _, k := range ring.Keys {
		fmt.Fprintf(&b, "\n[[key]]\nid = %d\nsecret = \"%s\"\n", k.ID, hex.EncodeToString(k.Secret[:]))
	}
	return b.Bytes()
}

func keyCheck(ring *txn.KeyRing) string {
	b := append([]byte("raftbank key file"), ring.Bank[:]...)
	for i := range ring.Keys {
		b = binary.LittleEndian.AppendUint32(b, uint32(ring.Keys[i].ID))
		b = append(b, ring.Keys[i].Secret[:]...)
	}
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:8])
}

// readKeyFile reads and validates the key file. If it is missing, the error satisfies isNotExist.
func readKeyFile(fsys vfs.FS, path string) (*txn.KeyRing, error) {
	raw, err := readSmall(fsys, path)
	if isNotExist(err) {
		return nil, err
	}
	if info, statErr := fsys.Stat(path); statErr == nil && info.IsDir() {
		return nil, keyFileError(path, "is a directory", "put the bank's key file in its place, or specify the file with --key-file")
	}
	if err != nil {
		return nil, keyFileError(path, fmt.Sprintf("cannot be read (%v)", err), "run the server as the file's owner, or specify the file with --key-file")
	}
	if err := checkPrivate(fsys, path); err != nil {
		return nil, err
	}
	return decodeKeyFile(path, raw)
}

// decodeKeyFile reads what encodeKeyFile wrote.
// Errors: ErrKeyFile, ErrNewerFormat.
func decodeKeyFile(path string, raw []byte) (*txn.KeyRing, error) {
	bad := func(what string, args ...any) (*txn.KeyRing, error) {
		return nil, keyFileError(path, fmt.Sprintf(what, args...), "copy it from another server of this bank")
	}
	raw, err := textenc.DecodeTOML(raw)
	if err != nil {
		return bad("is corrupt (%v)", err)
	}
	if len(bytes.TrimSpace(raw)) == 0 {
		return bad("is empty")
	}
	var version struct {
		Format int `toml:"format"`
	}
	if err := toml.Unmarshal(raw, &version); err != nil {
		return bad("is corrupt (%v)", err)
	}
	if version.Format > formatVersion {
		return nil, Explain(ErrNewerFormat,
			"key file %s has format %d, but this raftbank reads format %d: start the newer raftbank that wrote it", path, version.Format, formatVersion)
	}
	var text keyFileText
	if err := toml.NewDecoder(bytes.NewReader(raw)).DisallowUnknownFields().Decode(&text); err != nil {
		return bad("is corrupt (%v)", err)
	}
	if text.Format != formatVersion {
		return bad("is corrupt (the format field is missing)")
	}
	ring := &txn.KeyRing{Open: text.Open}
	if !decodeHex(ring.Bank[:], text.Bank) {
		return bad("is corrupt (bank is not 32 hexadecimal digits)")
	}
	if len(text.Keys) == 0 || len(text.Keys) > maxKeys {
		return bad("contains %d keys; it must contain 1 to %d", len(text.Keys), maxKeys)
	}
	for _, kt := range text.Keys {
		k := txn.Key{ID: txn.KeyID(kt.ID)}
		if !decodeHex(k.Secret[:], kt.Secret) {
			return bad("is corrupt (key %d: secret is not 64 hexadecimal digits)", kt.ID)
		}
		if slices.ContainsFunc(ring.Keys, func(other txn.Key) bool { return other.ID == k.ID }) {
			return bad("is corrupt (key %d appears twice)", kt.ID)
		}
		ring.Keys = append(ring.Keys, k)
	}
	if text.Check != keyCheck(ring) {
		return bad("is corrupt (check does not match bank and keys)")
	}
	return ring, nil
}

func decodeHex(dst []byte, s string) bool {
	b, err := hex.DecodeString(s)
	return err == nil && copy(dst, b) == len(dst) && len(b) == len(dst)
}
