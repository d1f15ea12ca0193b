package client

import (
	"context"
	"errors"
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/storage/backup"
)

// fullStore cannot be written to.
type fullStore struct{ backup.Store }

func (fullStore) Create(context.Context) (backup.Draft, error) {
	return nil, errors.New("no space left")
}

func voidEvenNumbers(_ shard.ServerID, r *wire.Reply) error {
	if len(r.Results) == 1 && r.Results[0].Code == ledger.ResultWithholding && r.Results[0].Epoch%2 == 0 {
		r.Results[0].Code = ledger.ResultVoid
	}
	return nil
}

func TestAnAuditOutlastsBackups(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		if _, err := c.view.ChangeAll(t.Context(), ledger.RaiseLevel(ledger.LevelNames)); err != nil {
			t.Fatal(err)
		}
		a, err := c.Audit(t.Context())
		if err != nil || a.Error != nil {
			t.Fatal(err, a.Error)
		}
		n.set(func() { n.editReply = voidEvenNumbers }) // each backup needs two attempts
		dir := t.TempDir()
		for range 40 {
			if _, err := c.Backup(t.Context(), dir, BackupOptions{}); err != nil {
				t.Fatal(err)
			}
		}
		for range 40 { // these fail after their cut
			if b, err := c.BackupTo(t.Context(), backup.Plain(fullStore{backup.Dir(dir)}), BackupOptions{}); err == nil || b.Cut <= 80 {
				t.Fatalf("a backup to a full disk, at cut %d: %v", b.Cut, err)
			}
		}
		accounts := 0
		if err := c.Closing(t.Context(), a.Epoch, func(page []AccountInfo) error { accounts += len(page); return nil }); err != nil || accounts < 20 {
			t.Errorf("audit %d has %d closing balances: %v", a.Epoch, accounts, err)
		}
	})
}
