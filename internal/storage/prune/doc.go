// Package prune removes old backups from a store, merges its small files of rows, and blanks the
// text that the bank has erased since it was copied. It also makes copies without any erasable text.
//
// A prune never renumbers or drops a row, and changes none except for removing text. Replay does not
// depend on erasable text, so a backup that ends before an erasure stays valid with the text blanked.
// Of replaced metadata, such a backup keeps the pairs that have not changed (metadata.go).
//
// Prunes exclude each other with a lock (lock.go). Backups and readers ignore it, and a prune needs
// no journal, because the store is valid after each of its steps:
//
//   - It changes nothing until it has read every file and verified the newest backup.
//   - It removes a file only after it has read back another one that covers it.
//   - It overwrites a file only while a checked spare copy exists.
//   - It keeps the content of the backups and files that follow the newest backup it has seen.
//   - It locks out only the recipients that it was told to drop.
//   - It adds its recipients to the head first, and removes others only when no file has them.
//
// Read first: Run, then survey.
package prune
