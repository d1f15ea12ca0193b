// Package backups takes a backup of a running bank. An audit fixes the moment, and the rows before
// it are then copied from the servers. Package storage/backup defines the files. RepairFrom restores
// lost history from them, through package repairer.
//
// # Where to find things
//
//   - Taking a backup: BackupTo in backup.go.
package backups
