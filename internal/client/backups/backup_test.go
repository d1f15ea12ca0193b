package backups

import (
	"context"
	"io"
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/api"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/storage/backup"
)

// The context ends while C1 still has rows to copy. The copy must fail, although C2 is complete.
func TestInterruptedCopyFailsTheBackup(t *testing.T) {
	view, err := conn.Open(t.Context(), "", conn.Options{
		Deadline: time.Second, Logger: slog.New(slog.DiscardHandler), Hook: clienthook.Hook{Topology: shard.DefaultTopology()},
		Dial: func(context.Context, string) (conn.Link, wire.HelloReply, error) {
			return nil, wire.HelloReply{}, io.EOF
		},
	})
	require.NoError(t, err)
	defer view.Close()
	c := Copier{view}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	p := &backup.Point{Bank: "000102030405060708090a0b0c0d0e0f", Shards: []backup.Shard{{Shard: 1, Rows: 10}, {Shard: 2}}}
	_, _, err = copyRows(ctx, c.plan(&earlier{store: backup.Dir(t.TempDir())}, p, []api.ShardAudit{{Server: 1}, {Server: 4}}), nil)
	require.ErrorIs(t, err, context.Canceled)
}
