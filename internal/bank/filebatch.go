package bank

import (
	"crypto/sha256"
	"strconv"

	"github.com/oklog/ulid/v2"

	"raftbank/client"
)

// FileBatch is the name under which a file is paid. It determines the id of every transfer, so
// running the file again under the same name pays nothing twice.
//
// An id is derived from the name and the transfer's place among the file's transfers. Comments,
// blank lines and headers have no place, and lines added at the end are new. Two equal lines have
// different places, so both are paid. If a line is edited, inserted, removed or moved, its place or
// the later ones belong to different transfers than before, which a run detects before anything is
// sent. Ids derived from the content could not distinguish an edited line from a new one:
// correcting 100 to 150 after the payment would pay 250.
type FileBatch struct {
	Name string // in its canonical form
	time []byte // the six bytes of a ULID's time; nil if the name is not a ULID
}

// NewFileBatch returns the batch with a name.
func NewFileBatch(name string) FileBatch {
	if u, err := ulid.ParseStrict(name); err == nil {
		return FileBatch{Name: u.String(), time: u[:6]}
	}
	return FileBatch{Name: name}
}

// ID returns the id of the transfer at a place, counted from 1. It is the SHA-256 of the name and
// the place, truncated to 128 bits. If the name is a ULID, the first 48 bits are its time, because
// the ledger stores time-ordered ids more efficiently.
func (b FileBatch) ID(place int) client.ID {
	return b.hash("raftbank file-transfer 1\x00", strconv.Itoa(place))
}

// FileID returns the id of the line that has a key in its id column, in whichever batch. These ids
// are separate from those of single transfers, so any text can be a key.
func FileID(key string) client.ID {
	sum := sha256.Sum256([]byte("raftbank file-transfer file id\x00" + key))
	return client.ID(sum[:16])
}

// SeenMarker returns the id that is cancelled when a key is first sent under a KeyID. FileID itself
// must stay unused, because an unfinished batch may still need it.
func SeenMarker(key string) client.ID {
	sum := sha256.Sum256([]byte("raftbank file-transfer seen id\x00" + key))
	return client.ID(sum[:16])
}

// KeyID is like FileID, for a batch whose keys are its own, such as the numbers of its rows.
func (b FileBatch) KeyID(key string) client.ID { return b.hash("raftbank file-transfer id\x00", key) }

// IDColumn says what the id column of a file means. Its values are part of the ids of markers.
type IDColumn string

// The meanings of an id column.
const (
	FileIDs   IDColumn = "file"   // unique among all files; see FileID
	BatchIDs  IDColumn = "batch"  // unique within the batch; see KeyID
	GlobalIDs IDColumn = "global" // bank-wide, like the id of a single transfer
	// RetryIDs is the column of the batch's rejected files. It is independent of the others.
	RetryIDs IDColumn = "retry"
)

// marker returns the id that is cancelled when a batch starts with an id column.
func (b FileBatch) marker(c IDColumn) client.ID {
	return b.hash("raftbank file-transfer numbering\x00", string(c))
}

// lengthMarker returns the id that is cancelled when a batch has a file of up to 1<<bits lines.
func (b FileBatch) lengthMarker(bits int) client.ID {
	return b.hash("raftbank file-transfer length\x00", strconv.Itoa(bits))
}

func (b FileBatch) hash(domain, text string) client.ID {
	sum := sha256.Sum256([]byte(domain + b.Name + "\x00" + text))
	id := client.ID(sum[:16])
	copy(id[:6], b.time)
	return id
}
