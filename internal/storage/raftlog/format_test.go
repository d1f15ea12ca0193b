package raftlog

import (
	"encoding/binary"
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/storage/datadir"
)

// TestUnknownBlockFormat rewrites one block as a newer version might, with a correct checksum. In
// the middle of the log it must not be called damage, and at the end it must not be erased as a torn
// tail.
func TestUnknownBlockFormat(t *testing.T) {
	const blocks = 3
	for _, c := range []struct {
		want   string
		offset int
		value  byte
	}{
		{"block kind 5", 36, 5},
		{"block kind 257", 37, 1},
		{"payload flags 0x2", blockHeaderSize, 2},
	} {
		for _, number := range []int{2, blocks} {
			t.Run(fmt.Sprintf("%s in block %d", c.want, number), func(t *testing.T) {
				mem := vfs.NewMem()
				d := mustDir(t, mem)
				l := mustLog(t, d, 16<<10)
				for i := range uint64(blocks) {
					require.NoError(t, l.Append(hard(1, 1, i), []*raftpb.Entry{ent(i+1, 1, "data")}, true))
				}
				name := d.File(datadir.Segments.Name(1))
				raw := readAll(t, mem, name) // before Close, which may add a mark
				require.NoError(t, l.Close())

				// Change one byte, and correct the checksum.
				block := raw[number*blockAlign:]
				block = block[:blockHeaderSize+binary.LittleEndian.Uint32(block[32:])]
				block[c.offset] = c.value
				binary.LittleEndian.PutUint32(block[4:], datadir.Checksum(d.Identity().Seed(), block[8:]))
				overwrite(t, mem, name, raw)

				// The error blames the version, and the file is left alone.
				_, err := openLog(d, Options{SegmentBytes: 16 << 10, Voters: []uint64{1, 2, 3}})
				require.ErrorIs(t, err, datadir.ErrNewerFormat)
				require.NotErrorIs(t, err, datadir.ErrDamaged)
				for _, want := range []string{name, c.want, "written by a newer version", "Keep the data as it is"} {
					require.ErrorContains(t, err, want)
				}
				require.Equal(t, raw, readAll(t, mem, name), "the segment was changed")
			})
		}
	}
}
