// Package backups takes a backup of a running bank. An audit fixes the moment, and the rows before it
// are then copied from the servers. Package storage/backup defines the files. Repair takes
// lost history back from them, through package repairer.
//
// Read first: Backup in backup.go.
package backups
