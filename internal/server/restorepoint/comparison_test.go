package restorepoint

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

func point(name string, bank byte, rows []uint64) Point {
	return Point{Name: name, Bank: [16]byte{bank}, Rows: rows}
}

func TestWaitingNamesUnconfirmedClusters(t *testing.T) {
	own := point("monday", 1, []uint64{5, 6})
	for _, x := range []struct {
		other Point
		want  string
	}{
		{own, "waiting for C4 to confirm it: the configuration lacks C4"},
		{point("", 1, []uint64{5, 6}), "waiting for C4 to"},
		{point("tuesday", 1, []uint64{5, 6}), "waiting for C2, C4 to confirm it: server 4 has backup tuesday of bank 01000000 instead"},
		{point("monday", 2, []uint64{5, 6}), "server 4 has backup monday of bank 02000000 instead"},
		{point("", 1, []uint64{5, 7}), "server 4 has a backup of bank 01000000 whose clusters have [5 7] rows instead"},
	} {
		// Server 2 has the same backup as server 1. Server 4, of C2, has the one in the table.
		c := New(Options{Server: 1, Shard: 1, Own: Claim{Point: own}, Shards: []shard.ID{1, 2, 4}, Topology: shard.DefaultTopology()})
		c.Step(2, message{Point: own}.encode())
		c.Step(4, message{Point: x.other, Confirmed: true}.encode())
		require.Contains(t, c.Waiting(), x.want)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(message{Point: point("monday", 1, []uint64{5, 6}), Founders: []uint64{7}, request: true}.encode().Body)
	f.Add([]byte{1})
	f.Fuzz(func(t *testing.T, body []byte) {
		m, ok := decode(body)
		if ok {
			require.Equal(t, body, m.encode().Body)
		}
	})
}
