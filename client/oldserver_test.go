package client

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"net"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
)

// TestOldServerIsNotReportedAsDown imitates release 0.1.0, which hangs up on every frame of another
// version, and a server that hangs up on everything.
func TestOldServerIsNotReportedAsDown(t *testing.T) {
	for _, old := range []bool{true, false} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		var wg sync.WaitGroup
		wg.Go(func() {
			for nc, err := l.Accept(); err == nil; nc, err = l.Accept() {
				frame := make([]byte, 51)
				if _, err := io.ReadFull(nc, frame); err == nil && old && frame[0] == 43 && frame[8] == 2 {
					body := []byte{2, 2} // version 2, HelloReply
					sum := crc32.Checksum(body, crc32.MakeTable(crc32.Castagnoli))
					_, _ = nc.Write(append(binary.LittleEndian.AppendUint32([]byte{2, 0, 0, 0}, sum), body...))
				}
				_ = nc.Close()
			}
		})

		// Only the server that answers the old handshake is reported as old.
		c, err := Open(clienthook.Topology(&shard.Topology{Clusters: []shard.Cluster{
			{Shard: 1, Range: shard.Range{First: 1, Last: 9}, Servers: []shard.Server{{ID: 1, Addr: l.Addr().String()}}}}}), "")
		require.NoError(t, err)
		_, err = c.Datastore(t.Context(), 1, DatastoreQuery{})
		e := (*Error)(nil)
		require.ErrorAs(t, err, &e, "old server %t", old)
		require.Equal(t, old, e.Cause == CauseOldServer, "old server %t", old)
		_ = errors.Join(c.Close(), l.Close())
		wg.Wait()
	}
}
