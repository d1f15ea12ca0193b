package client

import (
	"context"

	"raftbank/internal/client/backups"
	"raftbank/internal/storage/backup"
)

// BackupStore keeps the files of backups under flat names. It must be safe for concurrent use, and
// has these methods:
//
//	String() string // its location, for messages
//	List(ctx context.Context) ([]string, error) // the names of all committed files
//	Open(ctx context.Context, name string) (io.ReadCloser, error) // fs.ErrNotExist if it is missing
//	Create(ctx context.Context) (BackupDraft, error)
//	Remove(ctx context.Context, name string) error // a missing file is no error
//
// To restore from it, copy its files into a directory.
type BackupStore = backup.Store

// BackupDraft is a file that is being written, and that no reader sees yet. It has these methods:
//
//	Write(p []byte) (int, error)
//	Commit(ctx context.Context, name string) error // stores it durably, all or nothing, replacing any other
//	Discard() error
type BackupDraft = backup.Draft

// Backup copies the whole bank, as it is at one moment, into a directory while the bank keeps
// running. An audit fixes the moment, and the history before it is then copied from followers. If
// the directory has earlier backups of this bank, only what is new is copied. After an
// interruption, the next call resumes.
//
// Errors: ErrClosed; *Error: usage if the directory has another bank's backups or encrypted ones,
// unavailable, violation if the books do not balance.
func (c *Client) Backup(ctx context.Context, dir string, o BackupOptions) (Backup, error) {
	return c.BackupTo(ctx, backup.Plain(backup.Dir(dir)), o)
}

// BackupTo is like Backup, but writes to a store that the caller provides.
func (c *Client) BackupTo(ctx context.Context, store BackupStore, o BackupOptions) (Backup, error) {
	return backups.Copier{View: c.view}.Backup(ctx, store, o)
}
