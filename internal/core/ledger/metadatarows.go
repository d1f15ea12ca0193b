package ledger

import "raftbank/internal/core/shard"

// This file lets a reader of encoded rows, such as a prune, follow the metadata of accounts.

// MetadataSetBy returns the account whose metadata an encoded row replaces, and its new version. The
// text, if there is any, is in the rows that follow. ok is false for any other row.
func MetadataSetBy(row []byte) (a shard.Account, version uint32, ok bool) {
	if KindOfRow(row) != RowSet || Erasable(row) {
		return 0, 0, false
	}
	v := settingsOf((*Record)(row))
	return v.Account, v.Version, v.SetsMetadata
}

// MetadataErasedBy returns the account whose earlier metadata an encoded row erases, and the
// position at which that text begins. ok is false for any other row.
func MetadataErasedBy(row []byte) (a shard.Account, first uint64, ok bool) {
	r := (*Record)(row)
	return r.Credit(), r.data(), KindOfRow(row) == RowErase && r.Credit() != 0
}

// MetadataIn returns the bytes of an encoded row that hold a piece of metadata, padded with zeros.
// It returns nil for any other row.
func MetadataIn(row []byte) []byte {
	if KindOfRow(row) != RowSet || !Erasable(row) {
		return nil
	}
	return row[:textBytes]
}
