package restorepoint

import (
	"bytes"
	"strings"
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

func point(name string, bank byte, rows ...uint64) Point {
	return Point{Name: name, Ancestor: ledger.Ancestor{Bank: [16]byte{bank}, Rows: rows}}
}

func TestWaitingNamesUnconfirmedClusters(t *testing.T) {
	own := point("monday", 1, 5, 6)
	for _, x := range []struct {
		other Point
		want  string
	}{
		{own, "waiting for C4 to confirm it: the configuration lacks C4"},
		{point("", 1, 5, 6), "waiting for C4 to"},
		{point("tuesday", 1, 5, 6), "waiting for C2, C4 to confirm it: server 4 has backup tuesday of bank 01000000 instead"},
		{point("monday", 2, 5, 6), "server 4 has backup monday of bank 02000000 instead"},
		{point("", 1, 5, 7), "server 4 has a backup of bank 01000000 whose clusters have [5 7] rows instead"},
	} {
		c := New(Options{Server: 1, Shard: 1, Own: Claim{Point: own}, Shards: []shard.ID{1, 2, 4}, Topology: shard.DefaultTopology()})
		c.Step(2, message{Claim: Claim{Point: own}}.encode())
		c.Step(4, message{Claim: Claim{Point: x.other, Confirmed: true}}.encode())
		if got := c.Waiting(); !strings.Contains(got, x.want) {
			t.Errorf("got %q, want %q", got, x.want)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(message{Claim: Claim{Point: point("monday", 1, 5, 6), Founders: []uint64{7}}, request: true}.encode().Body)
	f.Add([]byte{1})
	f.Fuzz(func(t *testing.T, body []byte) {
		if m, ok := decode(body); ok && !bytes.Equal(m.encode().Body, body) {
			t.Errorf("%x decodes to %+v, which has another encoding", body, m)
		}
	})
}
