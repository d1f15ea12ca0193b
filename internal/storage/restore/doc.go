// Package restore verifies a backup and creates a new bank from it.
//
// Everything rests on ledger.Replay: each balance is worked out from every row that led to it, and compared with what an audit has proven. What was
// only prepared when the backup was taken ends by the rule of ledger.Endings, which looks at all clusters. The history keeps its positions and times,
// so statements go on, and an id that was used is still known. The new bank records the old one as
// its ancestor, so event positions go on too.
//
// The writer of a backup is not trusted: each transfer must be committed on all of its clusters or on
// none (onesided.go). Inspect also lists what is suspicious but can be honest (warnings.go), from
// facts that the replay writes to temporary files (spill.go).
//
// Read first: Verify, then Restore.
package restore
