package store

import (
	"encoding/binary"
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

// padBuckets adds random entries to a table until its buckets hold about total ids. They all point
// to the first row. To a new id, they look like those of real payments.
func padBuckets(tb testing.TB, table Table, s *indexState, total uint64) {
	rng := testRNG(int(total))
	var tierEnd uint64
	for tier := range s.layout.tiers(total) {
		tierEnd += s.layout.capacity(tier)
		if tierEnd <= s.scattered {
			continue
		}
		end := min(tierEnd, total)
		buckets := uint32(1) << s.layout.bits(tier)
		value := make([]byte, (end-s.scattered)/uint64(buckets)*entryBytes)
		require.NoError(tb, table.Append(func(yield func(key, value []byte) bool) {
			for bucket := range buckets {
				for i := 0; i < len(value); i += entryBytes {
					binary.LittleEndian.PutUint64(value[i:], rng.Uint64()<<positionBits)
				}
				if !yield(bucketKey(nil, tier, bucket), value) {
					return
				}
			}
		}))
		s.scattered = end
	}
}

// BenchmarkFilterByAge looks up new ids in an index of up to 400 million, which takes 3.2 GB of
// disk. The limits are the least default, and those of a server with 2 GiB and with 8 GiB.
func BenchmarkFilterByAge(b *testing.B) {
	table, err := OpenPebble(vfs.Default, b.TempDir(), PebbleOptions{})
	require.NoError(b, err)
	defer func() { require.NoError(b, table.Close()) }()
	history, err := openHistory(mustDir(b, vfs.NewMem()), "/h", historyEnd{}, Options{CacheBytes: 1 << 20})
	require.NoError(b, err)
	defer func() { require.NoError(b, history.Close()) }()
	history.Append(&ledger.Row{Kind: ledger.RowIntra, State: ledger.Committed})

	state := indexState{indexed: 1, layout: BucketLayout{}.orDefault()}
	for _, millions := range []uint64{67, 100, 200, 400} {
		for _, limitMiB := range []int64{128, 768, 3840} {
			b.Run(fmt.Sprintf("%dM-ids/%dMiB", millions, limitMiB), func(b *testing.B) {
				if total := millions * 1e6; state.scattered < total {
					padBuckets(b, table, &state, total)
				}
				x := openIndex(table, history, state, indexOptions{Background: true})
				require.NoError(b, x.loadFilter(limitMiB<<20))
				rng := testRNG(1)
				for b.Loop() {
					x.Get(testID(rng.Uint64(), rng.Uint64()))
				}
				b.ReportMetric(float64(x.lookups.Load())/float64(b.N), "reads/op")
				b.ReportMetric(float64(x.filter.space.usedBlocks*blockBytes>>20), "MiB")
				require.NoError(b, x.close())
			})
		}
	}
}
