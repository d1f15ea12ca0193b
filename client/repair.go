package client

import (
	"context"

	"raftbank/api"
	"raftbank/internal/client/backups"
	"raftbank/internal/storage/backup"
)

// Types of Client.Repair.
type (
	RepairOptions = api.RepairOptions // which backup to use
	Repair        = api.Repair        // what was repaired, and what remains
)

// Repair is CheckStorage, but also takes the history that no replica has intact from the backups in
// a directory. Later payments stay, and erased text stays erased. It also works on servers that have
// paused because of the damage. The token needs the right operate.
//
// OK is true only if every server was checked afterwards and no damage remains; otherwise Error says why.
//
// Errors: those of CheckStorage; *Error: usage for another bank's backups or encrypted ones,
// violation for a damaged backup.
func (c *Client) Repair(ctx context.Context, dir string, o RepairOptions) (Repair, error) {
	return c.RepairFrom(ctx, backup.Plain(backup.Dir(dir)), o)
}

// RepairFrom is like Repair, but reads from a store that the caller provides.
func (c *Client) RepairFrom(ctx context.Context, store BackupStore, o RepairOptions) (Repair, error) {
	return backups.Repair(ctx, c.view, store, o)
}
