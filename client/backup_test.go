package client

import (
	"context"
	"errors"
	"testing"

	"raftbank/internal/storage/backup"
)

// TestInterruptedBackup ends a backup when one cluster is not copied, and another one is: that is no backup.
func TestInterruptedBackup(t *testing.T) {
	c := newNetwork().open(t, Options{})
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	p := &backup.Point{Bank: "000102030405060708090a0b0c0d0e0f", Shards: []backup.Shard{{Shard: 1, Rows: 10}, {Shard: 2}}}
	if _, _, err := c.copyRows(ctx, t.TempDir(), p, []ShardAudit{{Server: 1}, {Server: 4}}, nil); !errors.Is(err, context.Canceled) {
		t.Errorf("an interrupted copy of rows ends with %v", err)
	}
}
