package store

import (
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/lab/fixtures/skip"
)

// idKinds has a generator for each pattern of ids that clients use. Each returns the nth id.
var idKinds = map[string]func(rng *rand.Rand, n int) ledger.TransferID{
	"ordered": func(_ *rand.Rand, n int) ledger.TransferID { return testID(uint64(n)<<20, 1) },
	"a little late": func(rng *rand.Rand, n int) ledger.TransferID {
		return testID(uint64(1000+n-rng.IntN(60))<<20|rng.Uint64N(1<<20), rng.Uint64())
	},
	"late": func(rng *rand.Rand, n int) ledger.TransferID {
		return testID(uint64(1000+n-rng.IntN(900))<<20, rng.Uint64())
	},
	"random": func(rng *rand.Rand, _ int) ledger.TransferID { return testID(rng.Uint64(), rng.Uint64()) },
	"one clock ahead": func(rng *rand.Rand, n int) ledger.TransferID {
		if n%97 == 5 {
			return testID(1<<60+uint64(n), 1)
		}
		return testID(uint64(1000+n-rng.IntN(20))<<20, rng.Uint64())
	},
	"counted":                func(_ *rand.Rand, n int) ledger.TransferID { return testID(5, uint64(n)) },
	"counted by two":         func(_ *rand.Rand, n int) ledger.TransferID { return testID(5+uint64(n%2)<<20, uint64(n/2)) },
	"counted, a little late": func(rng *rand.Rand, n int) ledger.TransferID { return testID(5, uint64(1000+n-rng.IntN(60))) },
	"counted, late":          func(rng *rand.Rand, n int) ledger.TransferID { return testID(5, uint64(1000+n-rng.IntN(900))) },
	"few groups":             func(rng *rand.Rand, _ int) ledger.TransferID { return testID(rng.Uint64N(3)<<40, rng.Uint64N(1024)) },
	"one millisecond":        func(rng *rand.Rand, _ int) ledger.TransferID { return testID(77<<16, rng.Uint64()) },
}

// smallBuckets has tiers of 64, 256, 1024 ... ids.
var smallBuckets = BucketLayout{Bits: 3, FillBits: 3}

func testID(hi, lo uint64) (id ledger.TransferID) {
	binary.BigEndian.PutUint64(id[:], hi)
	binary.BigEndian.PutUint64(id[8:], lo)
	return id
}

// TestSortIDs compares sortIDs with the standard library's sort, for every pattern of ids.
func TestSortIDs(t *testing.T) {
	for name, draw := range idKinds {
		rng := rand.New(rand.NewPCG(1, 2))
		for _, n := range []int{0, 1, 2, 100, 3000} {
			var from []windowEntry
			drawn := map[ledger.TransferID]bool{}
			for i := range n {
				if id := draw(rng, i); !drawn[id] {
					drawn[id] = true
					from = append(from, windowEntry{id: id, position: uint64(i)})
				}
			}
			want := slices.Clone(from)
			slices.SortStableFunc(want, func(a, b windowEntry) int { return a.id.Compare(b.id) })
			got := make([]windowEntry, len(from))
			sortIDs(got, from)
			require.True(t, slices.Equal(want, got), "%s: %d ids are out of order", name, n)
		}
	}
}

// TestIndexKeepsEveryID adds ids of every pattern to an index, in memory and on Pebble. An id must
// not be found before it is added, and must be found at its position ever after. The index may
// write no more keys than it has ids.
func TestIndexKeepsEveryID(t *testing.T) {
	skip.Slow(t)
	for name, draw := range idKinds {
		for _, onDisk := range []bool{false, true} {
			rng := rand.New(rand.NewPCG(3, 4))
			table := &countingTable{Table: NewMemoryTable()}
			if onDisk {
				p, err := OpenPebble(vfs.NewMem(), "/i", PebbleOptions{})
				require.NoError(t, err)
				table.Table = p
			}
			h, err := openHistory(mustDir(t, vfs.NewMem()), "/h", historyEnd{}, Options{CacheBytes: 1 << 20})
			require.NoError(t, err)
			x := openIndex(table, h, indexState{}, indexOptions{Layout: smallBuckets, Window: 64, Background: onDisk, Place: 1, Places: 3})
			seen := map[ledger.TransferID]uint64{}
			var order []ledger.TransferID
			for n := range unlessRace(2000, 300) {
				id := draw(rng, n)
				if _, twice := seen[id]; twice {
					continue
				}
				at, ok := x.Get(id)
				require.False(t, ok, "%s: id %d is known before it was put, at %d", name, n, at)
				at = h.Append(&ledger.Row{Kind: ledger.RowIntra, State: ledger.Committed, Record: ledger.Transfer{ID: id, Amount: ledger.Units(1)}.Record()})
				x.Put(id, at)
				seen[id] = at
				order = append(order, id)
				for range 5 {
					old := order[rng.IntN(len(order))]
					at, ok := x.Get(old)
					require.True(t, ok, name)
					require.Equal(t, seen[old], at, name)
					require.True(t, passesScreen(x, old), name)
				}
			}

			// All but the latest ids have reached the table.
			x.awaitRun()
			require.NoError(t, x.close())
			require.GreaterOrEqual(t, x.state.indexed, uint64(len(order))-128, name)
			require.LessOrEqual(t, table.keys, len(order), name)
			require.NoError(t, table.Close())
			require.NoError(t, h.Close())
		}
	}
}

// countingTable counts the keys that are ingested.
type countingTable struct {
	Table
	keys int
}

func (c *countingTable) Ingest(r Run) error {
	return c.Table.Ingest(func(yield func(key, value []byte) bool) {
		for key, value := range r {
			c.keys++
			if !yield(key, value) {
				return
			}
		}
	})
}

// TestIDGroupsKeepTheLatestPosition ingests runs whose groups of ids overlap. Every id must be
// found at the position that was written last, and a truncated group must be an error.
func TestIDGroupsKeepTheLatestPosition(t *testing.T) {
	skip.Slow(t)
	rng := rand.New(rand.NewPCG(5, 6))
	table := NewMemoryTable()
	want := map[ledger.TransferID]uint64{}
	var stored idRanges
	for range unlessRace(60, 10) {
		// Draw a run of distinct ids, and ingest it.
		drawn := map[ledger.TransferID]bool{}
		var ids []windowEntry
		position := rng.Uint64N(1 << 40)
		for range 1 + rng.IntN(400) {
			id := testID(rng.Uint64N(2), rng.Uint64N(2000))
			if drawn[id] {
				continue
			}
			drawn[id] = true
			position += 1 + rng.Uint64N(8)/7
			ids = append(ids, windowEntry{id: id, position: position})
		}
		slices.SortFunc(ids, func(a, b windowEntry) int { return a.id.Compare(b.id) })
		if rng.IntN(2) == 0 { // consecutive positions, as for ids from a counter
			for i := range ids {
				ids[i].position = position + uint64(i)
			}
		}
		run := idGroups{ids: ids, table: table, stored: &stored}
		require.NoError(t, errors.Join(table.Ingest(run.run), run.err))
		for _, e := range ids {
			want[e.id] = e.position
		}

		// Look up every possible id.
		for hi := range uint64(2) {
			for lo := range uint64(2000) {
				id := testID(hi, lo)
				value, _, err := table.Get(groupKey(nil, &id), nil)
				require.NoError(t, err)
				got, ok, err := findInGroup(value, &id)
				require.NoError(t, err)
				at, there := want[id]
				require.Equal(t, there, ok, "id %d/%d", hi, lo)
				require.Equal(t, at, got, "id %d/%d", hi, lo)
				if ok {
					require.True(t, stored.mayHoldAny(&id, &id), "id %d/%d", hi, lo)
				}
			}
		}
	}

	// A full group takes one byte per id. A truncated one can be neither read nor merged.
	whole := make([]windowEntry, 256)
	for i := range whole {
		whole[i] = windowEntry{id: testID(1, uint64(i)), position: uint64(900 + i)}
	}
	value := appendGroup(nil, whole)
	require.Len(t, value, stretchHead+256)
	for n := 1; n < len(value); n++ {
		_, _, err := findInGroup(value[:n], &ledger.TransferID{15: 0})
		require.Error(t, err, "a value cut to %d bytes is read", n)
		_, err = mergeGroup(value[:n], whole[:1])
		require.Error(t, err, "a value cut to %d bytes is added to", n)
	}
}

// TestIDRangesHaveNoFalseNegatives adds random intervals to an idRanges. Every added id must be
// covered. Other ids may be covered only once maxRanges has been reached.
func TestIDRangesHaveNoFalseNegatives(t *testing.T) {
	rng := rand.New(rand.NewPCG(7, 8))
	for range unlessRace(200, 20) {
		var x idRanges
		in := map[uint64]bool{}
		exact := true
		wide := 1 + rng.Uint64N(40)
		for range 1 + rng.IntN(200) {
			lo := rng.Uint64N(4000)
			hi := lo + rng.Uint64N(wide)
			x.cover(testID(lo, 0), testID(hi, 0))
			for v := lo; v <= hi; v++ {
				in[v] = true
			}
			exact = exact && len(x.ranges) < maxRanges

			// The ranges stay sorted and disjoint.
			var inverted, overlapping bool
			for i := range x.ranges {
				inverted = inverted || less(&x.ranges[i].hi, &x.ranges[i].lo)
				if i > 0 && !less(&x.ranges[i-1].hi, &x.ranges[i].lo) {
					overlapping = true
				}
			}
			require.False(t, inverted, "a range ends before it begins: %v", x.ranges)
			require.False(t, overlapping, "ranges overlap: %v", x.ranges)
		}

		// Ask for each single id, and for the interval that begins with it.
		for v := range uint64(4100) {
			id := testID(v, 0)
			holds := x.mayHoldAny(&id, &id)
			if in[v] || exact {
				require.Equal(t, in[v], holds, "id %d", v)
			}
			end := testID(v+3, 0)
			if holds || in[v+1] || in[v+3] {
				require.True(t, x.mayHoldAny(&id, &end), "ids from %d on", v)
			}
		}
	}
}
