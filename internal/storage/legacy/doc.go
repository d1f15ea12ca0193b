// Package legacy reads the data directories of raftbank 0.1 (commit 2b3a65b) and returns their
// history as rows in the current format. Package restore builds a new bank from those rows, and
// verifies every one of them on the way.
//
// The files themselves (identity, log segments, history blocks, the checkpoint's envelope) have the
// same format as today, so datadir, raftlog and store open them. What differs is their content:
//
//   - Log entries have version 1 (entry.go) and the ledger's checkpoint has version 2
//     (checkpoint.go).
//   - Every record has currency 1, which is now 0. The currency is part of a record's digest.
//   - Opening balances were paid by account 2^63 + shard, and are now paid by @world.
//
// Entries after the last checkpoint are applied by the rules of 0.1 (apply.go), not by package
// ledger: later entries refer to rows by position, so one different decision would change what
// they mean. These rules are frozen. Do not change them when the ledger changes.
//
// The package never writes to an old directory. It works on copies, so the previous release can
// still run on the originals.
//
// Read first: Open in bank.go.
package legacy
