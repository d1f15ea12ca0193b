package scrub

import (
	"encoding/json"
	"errors"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/storage/datadir"
)

const (
	magic datadir.Magic = "RBANKSCR"
	// MaxRemembered is how many damaged blocks a record lists.
	MaxRemembered = 128
)

// record is the state of the scrub that survives a restart.
type record struct {
	Pass       int64             `json:"pass"`      // the newest that has begun
	LastPass   int64             `json:"last_pass"` // the newest that is complete
	SinceNs    int64             `json:"since_ns"`  // see Status.SinceNs
	Unread     [sourceCount]Span `json:"unread"`
	ReadBytes  uint64            `json:"read_bytes"`
	TotalBytes uint64            `json:"total_bytes"`

	Damaged         []uint64 `json:"damaged"` // history blocks that were not repaired yet
	IndexDamage     string   `json:"index_damage"`
	IndexDamagePass int64    `json:"index_damage_pass"` // the last pass that found the id index damaged
}

// file stores a record as the body of a datadir header.
type file struct {
	dir  *datadir.Dir
	name string
}

// load returns the saved record, or an empty one.
func (f file) load() (r record) {
	body, err := f.dir.Read(f.name, magic)
	f.dir.Forget(f.name)
	if err != nil || json.Unmarshal(body, &r) != nil {
		return record{}
	}
	return r
}

// save overwrites the record in place. Without a sync, that is more likely to leave a valid record
// after a power failure than a new file would be.
func (f file) save(r *record) error {
	body, err := json.Marshal(r)
	if err != nil {
		return err
	}
	out, err := f.dir.FS().OpenReadWrite(f.dir.File(f.name), vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = out.WriteAt(f.dir.Header(magic, body), 0)
	return errors.Join(err, out.Close())
}
