// Package backupcmd has the commands backup, restore and repair. The formats and their checks are in
// internal/storage.
//
// Read first: backup.go. backupstore.go opens a directory or a bucket for all three.
package backupcmd
