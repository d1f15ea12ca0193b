package payrun

import (
	"crypto/sha256"
	"strconv"
	"strings"

	"github.com/oklog/ulid/v2"

	"raftbank/client"
)

// batch is the name under which a file is paid. It determines the id of every transfer, so running
// the file again under the same name pays nothing twice.
//
// An id is derived from the name and the transfer's place among the file's transfers. Comments,
// blank lines and headers have no place, and lines added at the end are new. Two equal lines have
// different places, so both are paid. If a line is edited, inserted, removed or moved, its place or
// the later ones belong to different transfers than before, which Check detects before anything is
// sent. Ids derived from the content could not distinguish an edited line from a new one:
// correcting 100 to 150 after the payment would pay 250.
type batch struct {
	name string
	time []byte // the six bytes of a ULID's time; nil if the name is not a ULID
}

// newBatch returns the batch with a name.
func newBatch(name string) batch {
	if u, err := ulid.ParseStrict(name); err == nil {
		return batch{name: u.String(), time: u[:6]}
	}
	return batch{name: name}
}

// id returns the id of the transfer at a place, counted from 1. It is the SHA-256 of the name and
// the place, truncated to 128 bits. If the name is a ULID, the first 48 bits are its time, because
// the ledger stores time-ordered ids more efficiently.
func (b batch) id(place int) client.ID {
	return b.hash("raftbank file-transfer 1\x00", strconv.Itoa(place))
}

// keyID returns the id of the line that has a key in its id column.
func (b batch) keyID(key string) client.ID { return b.hash("raftbank file-transfer id\x00", key) }

// marker returns the id that is cancelled when a batch starts with a numbering.
func (b batch) marker(n numbering) client.ID {
	return b.hash("raftbank file-transfer numbering\x00", map[numbering]string{byBatchID: "batch", byGlobalID: "global"}[n])
}

func (b batch) hash(domain, text string) client.ID {
	sum := sha256.Sum256([]byte(domain + b.name + "\x00" + text))
	id := client.ID(sum[:16])
	copy(id[:6], b.time)
	return id
}

// BatchName returns the canonical form of a batch name.
func BatchName(name string) string { return newBatch(name).name }

// NextAttempt returns the batch name for retrying a batch's refused lines: may, may-again,
// may-again-2 and so on. The name is deterministic, so those lines get the same ids whenever they
// are run.
func NextAttempt(name string) string {
	stem, number, found := strings.Cut(name, "-again")
	switch n, err := strconv.Atoi(strings.TrimPrefix(number, "-")); {
	case found && number == "":
		return name + "-2"
	case found && err == nil && n > 0:
		return stem + "-again-" + strconv.Itoa(n+1)
	}
	return name + "-again"
}
