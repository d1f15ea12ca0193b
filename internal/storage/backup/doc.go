// Package backup reads and writes backups in a Store, such as a directory. It treats history rows as bytes; package
// restore interprets them.
//
// # Files
//
//	C1-000000000000-000004000000.rows    rows of C1, from the first number up to but without the second
//	2026-12-20T03-33-50.123Z.json        a Point: how many rows of each cluster belong to a backup
//	HEAD                                 a Head: what the next backup needs to know, and the recipients
//
// Rows never change, so each backup adds those that are new, and the earlier points stay good. A file of rows is a zstd stream with a checksum: magic
// RBANKROW, version 4, bank 16, shard 4, number of the first row 8, and then ledger.RowSize bytes for each row. Numbers are little endian.
//
// Package prune merges files and blanks erased text, also while others read them.
//
// The files of a cluster that came from a split begin with its first own row. The rows before it are
// read from the parent's files, so the backup after a split is incremental too.
//
// A file appears under its name when it is whole and on disk. What an interrupted backup has copied is of use to the next one.
//
// Read first: Point, Store, then Rows.
package backup
