package client

import (
	"context"

	"raftbank/api"
)

// Types of CheckStorage and of a server's status.
type (
	StorageCheck       = api.StorageCheck       // the result of reading all servers' data
	ServerStorageCheck = api.ServerStorageCheck // one server's part of it
	StorageResult      = api.StorageResult      // the verdict on one server
	StorageStatus      = api.StorageStatus      // a server's damage, and the progress of its scrub
	RowRange           = api.RowRange           // consecutive rows of a cluster's history
)

// Results of a ServerStorageCheck.
const (
	StorageChecking  = api.StorageChecking
	StorageIntact    = api.StorageIntact
	StorageRepaired  = api.StorageRepaired
	StorageDamaged   = api.StorageDamaged
	StorageUnchecked = api.StorageUnchecked
)

// CheckStorage makes every server read and verify its history and indexes now, and waits for that
// and for the repairs. Payments continue meanwhile. progress, which may be nil, is called several
// times a second. The token needs the right operate.
//
// OK is true only if every server was checked and no damage remains; otherwise Error says why. If
// ctx ends, the servers finish the pass at their usual pace.
//
// Errors: ErrClosed; that of ctx; *Error if the token or the configuration is refused.
func (c *Client) CheckStorage(ctx context.Context, progress func(StorageCheck)) (StorageCheck, error) {
	return c.inspector().CheckStorage(ctx, progress)
}
