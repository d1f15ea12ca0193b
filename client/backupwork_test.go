package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/storage/backup"
)

// headOnlyStore refuses every read whose cost grows with the earlier backups.
type headOnlyStore struct{ backup.Store }

func (headOnlyStore) List(context.Context) ([]string, error) {
	return nil, errors.New("the store was listed")
}

func (s headOnlyStore) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	if name != backup.HeadName {
		return nil, fmt.Errorf("%s was read", name)
	}
	return s.Store.Open(ctx, name)
}

func TestBackupReadsOnlyNewRowsInGrowingPages(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		pay := func(n int) {
			x := Transfer{From: 2, To: 3, Amount: Units(1), Note: Note{Metadata: Metadata{"a": strings.Repeat("x", 900)}}}
			must(c.TransferBatch(t.Context(), slices.Repeat([]Transfer{x}, n)))
		}

		// Count the rows that the servers return.
		var rows, largest int
		b.set(func() {
			b.editReply = func(_ shard.ServerID, r *wire.Reply) error {
				if len(r.Body)%ledger.RowSize == 0 && !strings.HasPrefix(string(r.Body), `{"`) {
					rows += len(r.Body) / ledger.RowSize
					largest = max(largest, len(r.Body)/ledger.RowSize)
				}
				return nil
			}
		})

		// The pages of a large backup grow to their limit.
		pay(800)
		dir := t.TempDir()
		first := must(c.copier().BackupTo(t.Context(), backup.Plain(backup.Dir(dir)), opsapi.BackupOptions{}))
		require.Equal(t, 8192, largest)

		// The next backup fetches only what is new.
		pay(1)
		b.set(func() { rows = 0 })
		second := must(c.copier().BackupTo(t.Context(), headOnlyStore{backup.Dir(dir)}, opsapi.BackupOptions{SkipListing: true}))
		// Each cluster also returns the last row of the earlier backup, for comparison.
		added := int(second.Rows - first.Rows)
		require.NotZero(t, added)
		require.Equal(t, added+2, rows)
	})
}
