// Package restore verifies a backup and creates a new bank from it. It can also create a bank from
// surviving data directories (survivors.go), or from a bank of raftbank 0.1 (migrate.go).
//
// All of these use ledger.Replay, which recomputes every balance from the rows of the history. For
// a backup, the totals are then compared with those that its audit recorded. Transfers that were
// still prepared are committed or aborted by ledger.Endings, which considers the votes of all
// clusters.
//
// Each history is replayed once, and nothing is written until all clusters are verified. The servers
// then get the replayed state, and the rows from a second reading (servers.go). Those must match a
// digest of the first reading (digest.go), and receive the replay's changes (edits.go).
//
// Rows keep their positions and times, so statements continue and used ids are still recognized.
// The new bank records the old one as its ancestor, so positions in the event feed stay valid too.
//
// The writer of a backup is not trusted: each transfer must be committed on all of its clusters or
// on none (onesided.go). Inspect also lists what is suspicious but possible in an honest backup
// (warnings.go), using facts that the replay writes to temporary files (spill.go).
//
// Read first: Verify, then Restore.
package restore
