package restore

import (
	"hash/maphash"
	"slices"

	"raftbank/internal/core/ledger"
)

// rowDigest shows whether two readings of a history have returned the same rows. Its seed is random,
// so the writer of a backup cannot choose rows that collide.
//
// It leaves out erasable text, because a prune may blank that during a restore. No check and no part
// of the state depends on such text, and the checksums of the source cover it in each reading.
type rowDigest struct {
	hash    maphash.Hash
	blanked [32 * ledger.RowSize]byte // buffer of add
}

// fresh returns a digest without rows that can be compared with d.
func (d *rowDigest) fresh() *rowDigest {
	other := new(rowDigest)
	other.hash.SetSeed(d.hash.Seed())
	return other
}

func (d *rowDigest) equal(other *rowDigest) bool { return d.hash.Sum64() == other.hash.Sum64() }

// add adds encoded rows. The result does not depend on how they are divided among the calls.
func (d *rowDigest) add(raw []byte) {
	for part := range slices.Chunk(raw, len(d.blanked)) {
		rows := append(d.blanked[:0], part...)
		for row := range slices.Chunk(rows, ledger.RowSize) {
			if ledger.Erasable(row) {
				ledger.EraseRow(row)
			}
		}
		_, _ = d.hash.Write(rows) // never fails
	}
}

// of returns a source that adds the rows to the digest as they are read.
func (d *rowDigest) of(rows source) source {
	return func(shard int, from, to uint64, each func(raw []byte) error) error {
		return rows(shard, from, to, func(raw []byte) error {
			d.add(raw)
			return each(raw)
		})
	}
}
