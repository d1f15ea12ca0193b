package client

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/opsapi"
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
		_, err := c.view.ChangeAll(t.Context(), ledger.RaiseLevel(ledger.LevelNames))
		require.NoError(t, err)
		a, err := c.Audit(t.Context())
		require.NoError(t, err)
		require.Nil(t, a.Error)

		// After the audit, 80 backups take a cut each.
		n.set(func() { n.editReply = voidEvenNumbers }) // each backup needs two attempts
		dir := t.TempDir()
		for range 40 {
			_, err := c.copier().BackupTo(t.Context(), backup.Plain(backup.Dir(dir)), opsapi.BackupOptions{})
			require.NoError(t, err)
		}
		for range 40 { // these fail after their cut
			b, err := c.copier().BackupTo(t.Context(), backup.Plain(fullStore{backup.Dir(dir)}), opsapi.BackupOptions{})
			require.Error(t, err)
			require.Greater(t, b.Cut, uint32(80))
		}

		// The audit's closing balances can still be read.
		accounts := 0
		require.NoError(t, c.balances().Closing(t.Context(), a.Epoch, func(page []AccountInfo) error { accounts += len(page); return nil }))
		require.GreaterOrEqual(t, accounts, 20)
	})
}
