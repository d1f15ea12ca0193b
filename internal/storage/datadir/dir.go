package datadir

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
)

const (
	lockName     = "LOCK"
	identityName = "IDENTITY"
	membersName  = "MEMBERS"
	alarmName    = "ALARM"
)

// maxMembers is the maximum number of founding members, the initial voters of the Raft group.
const maxMembers = 64

// Dir is a server's data directory, locked while open.
type Dir struct {
	fs   vfs.FS
	path string
	lock io.Closer
	id   Identity
	// hadLog is recorded in IDENTITY once the first log segment is durable. From then on, a
	// directory without segments is damaged and not new.
	hadLog  bool
	members []uint64 // Raft ids of the founders; nil if the server was never in a group
	small   smallFiles
}

// Open opens and locks the data directory at path for the server that want names. If the directory
// is missing or empty, Open durably gives it the identity want. An existing directory keeps its own
// incarnation, and that of want is ignored.
//
// Errors: ErrLocked, ErrForeignDir, ErrNewerFormat, ErrDamaged.
func Open(fsys vfs.FS, path string, want Identity) (*Dir, error) {
	if err := MakeDir(fsys, path); err != nil {
		return nil, err
	}
	if err := closeToOthers(fsys, path); err != nil {
		return nil, err
	}
	lock, err := Lock(fsys, path)
	if err != nil {
		return nil, err
	}
	d := &Dir{fs: fsys, path: path, lock: lock}
	if err := d.load(want); err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	return d, nil
}

// load reads the identity and the members, or initializes a new directory.
func (d *Dir) load(want Identity) error {
	if err := d.removeTemporary(); err != nil {
		return err
	}
	// A killed process may have renamed a file without syncing the directory. Sync it now, so that
	// a file that this process relies on cannot vanish in a later crash.
	if err := d.Sync(); err != nil {
		return err
	}
	id, body, err := d.read(identityName, identityMagic)
	if isNotExist(err) {
		return d.initialize(want)
	}
	if err != nil {
		return err
	}
	if len(body) != 1 || body[0] > 1 || id.Incarnation == 0 {
		return Damaged(d.File(identityName), "has invalid content")
	}
	if id.Bank != want.Bank && body[0] == 0 && !d.hasMembers() {
		return d.initialize(want) // safe to take over: its server never took part in the other bank
	}
	if err := d.compare(id, want); err != nil {
		return err
	}
	d.id, d.hadLog = id, body[0] == 1
	d.small.remember(identityName, identityMagic, body)
	return d.loadMembers()
}

// initialize gives the directory the identity want. It refuses a directory that has belonged to a
// group, because that one has lost its identity file.
func (d *Dir) initialize(want Identity) error {
	if want.Incarnation == 0 {
		return fmt.Errorf("data directory %s: the incarnation of a new directory must not be 0", d.path)
	}
	proof, err := proofOfGroup(d.fs, d.path)
	if err != nil {
		return err
	}
	if proof != "" {
		return Damaged(d.File(identityName), "is missing, although %s exists", proof)
	}
	d.id = want
	return d.writeIdentity()
}

// proofOfGroup returns the name of a file that proves that the directory has belonged to a group,
// or "" if there is none.
func proofOfGroup(fsys vfs.FS, path string) (string, error) {
	names, err := fsys.List(path)
	if err != nil {
		return "", fmt.Errorf("list %s: %w", path, err)
	}
	slices.Sort(names)
	for _, n := range names {
		if _, ok := Segments.Number(n); ok || n == membersName {
			return n, nil
		}
	}
	return "", nil
}

func (d *Dir) writeIdentity() error {
	body := []byte{0}
	if d.hadLog {
		body[0] = 1
	}
	return d.Write(identityName, identityMagic, body)
}

// compare refuses the directory of another bank or server.
func (d *Dir) compare(have, want Identity) error {
	if have.Bank != want.Bank {
		return Explain(ErrForeignDir,
			"data directory %s belongs to bank %s, but the key file belongs to bank %s: specify the matching key file with --key-file, or another directory with --data-dir",
			d.path, hex.EncodeToString(have.Bank[:]), hex.EncodeToString(want.Bank[:]))
	}
	if have.Server != want.Server || have.Shard != want.Shard {
		return Explain(ErrForeignDir,
			"data directory %s belongs to server %s of %s, not to server %s of %s: start that server on it, or specify another directory with --data-dir",
			d.path, have.Server, have.Shard, want.Server, want.Shard)
	}
	return nil
}

func (d *Dir) hasMembers() bool {
	_, err := d.fs.Stat(d.File(membersName))
	return !isNotExist(err)
}

func (d *Dir) loadMembers() error {
	body, err := d.Read(membersName, membersMagic)
	if isNotExist(err) {
		if d.hadLog {
			return Damaged(d.File(membersName), "is missing, although the directory has had a raft log") // it must not be mistaken for a new one
		}
		return nil
	}
	if err != nil {
		return err
	}
	if len(body) == 0 || len(body)%8 != 0 || len(body) > 8*maxMembers {
		return Damaged(d.File(membersName), "has an invalid list of members")
	}
	for ; len(body) > 0; body = body[8:] {
		d.members = append(d.members, binary.LittleEndian.Uint64(body))
	}
	return nil
}

// removeTemporary deletes the incomplete files that a crash has left.
func (d *Dir) removeTemporary() error {
	names, err := d.fs.List(d.path)
	if err != nil {
		return fmt.Errorf("list %s: %w", d.path, err)
	}
	slices.Sort(names)
	for _, n := range names {
		if !strings.HasSuffix(n, TempSuffix) {
			continue
		}
		if err := d.fs.Remove(d.File(n)); err != nil {
			return fmt.Errorf("remove %s: %w", d.File(n), err)
		}
	}
	return nil
}

// Identity returns the directory's identity, including its incarnation.
func (d *Dir) Identity() Identity { return d.id }

// Members returns the Raft ids of the group's founders. ok is false if the server has never been a
// member of a group.
func (d *Dir) Members() (ids []uint64, ok bool) {
	return slices.Clone(d.members), len(d.members) > 0
}

// SetMembers durably records the founding members. It must be called before the log is created. The
// members cannot be changed: another call with the same ids does nothing, and one with different
// ids fails with ErrMembersSet.
func (d *Dir) SetMembers(ids []uint64) error {
	if len(ids) == 0 || len(ids) > maxMembers {
		return fmt.Errorf("data directory %s: %d founding members; it must be 1 to %d", d.path, len(ids), maxMembers)
	}
	if d.members != nil {
		if slices.Equal(d.members, ids) {
			return nil
		}
		return Explain(ErrMembersSet, "data directory %s was founded with members %x; they cannot become %x", d.path, d.members, ids)
	}
	var body []byte
	for _, id := range ids {
		body = binary.LittleEndian.AppendUint64(body, id)
	}
	if err := d.Write(membersName, membersMagic, body); err != nil {
		return err
	}
	d.members = slices.Clone(ids)
	return nil
}

// HadLog reports whether the directory has ever held a Raft log. If so, a missing log is damage.
func (d *Dir) HadLog() bool { return d.hadLog }

// SetHadLog durably records that the first log segment exists.
func (d *Dir) SetHadLog() error {
	if d.hadLog {
		return nil
	}
	d.hadLog = true
	return d.writeIdentity()
}

// Alarm returns the stored alarm, or "" if there is none. An operator clears it by removing the
// file ALARM after fixing its cause.
//
// Errors: ErrDamaged, ErrForeignDir, ErrNewerFormat.
func (d *Dir) Alarm() (string, error) {
	text, err := d.Read(alarmName, alarmMagic)
	if isNotExist(err) {
		return "", nil
	}
	return string(text), err
}

// SetAlarm durably stores an alarm. Text that does not fit into a header is truncated.
func (d *Dir) SetAlarm(text string) error {
	return d.Write(alarmName, alarmMagic, []byte(text[:min(len(text), maxBodySize)]))
}

// Close releases the lock. Close the log first.
func (d *Dir) Close() error {
	if d.lock == nil {
		return nil
	}
	lock := d.lock
	d.lock = nil
	if err := lock.Close(); err != nil {
		return fmt.Errorf("unlock data directory %s: %w", d.path, err)
	}
	return nil
}
