// Package backup reads and writes backups in a Store, such as a directory. It treats history rows
// as bytes; package restore interprets them.
//
// # Files
//
//	C1-000000000000-000004000000.rows    rows of C1 in the half-open range [0, 4000000)
//	2026-12-20T03-33-50.123Z.json        a Point: how many rows of each cluster belong to a backup
//	HEAD                                 a Head: what the next backup needs, and the recipients
//
// The history is append-only, so each backup adds only the new rows, and earlier points stay valid.
// A file of rows is a zstd stream with a checksum. It starts with the magic RBANKROW, the version
// (4 bytes), the bank (16), the shard (4) and the number of the first row (8), followed by
// ledger.RowSize bytes for each row. Numbers are little-endian.
//
// Readers download the next small files while they work on one (fetch.go).
//
// Package prune merges files and blanks erased text, and may do so while they are being read.
//
// The files of a cluster that came from a split begin with its first own row. The rows before it
// are read from the parent's files, so the backup after a split is incremental too.
//
// A file appears under its name only once it is complete and durable. The next backup reuses the
// files that an interrupted one has completed.
//
// Read first: Point, Store, then Rows.
package backup
