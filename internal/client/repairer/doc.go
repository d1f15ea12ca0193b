// Package repairer gives servers the blocks of history that no replica has intact, from a backup
// (docs/internals/protocol/repair.md, "Repairing from a backup"). It reaches them only through an
// Ask.
//
// Invariants: rows are sent only after their whole file has passed its checksum, and without the text
// that the server's history erases. The server decides whether they belong to its history.
//
// Read first: Target in target.go, then Source.
//
// # Where to find things
//
//   - Repairing lost history from a backup: Repair in target.go; CheckOrigin in
//     internal/storage/store/frombackup.go.
package repairer
