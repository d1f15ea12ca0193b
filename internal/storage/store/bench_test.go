package store

import (
	"encoding/binary"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/storage/datadir"
)

// BenchmarkApply measures applying one transfer, in entries of 8,190, with the history and the
// index in memory or on disk. The ids are either random, or ordered by time with a jitter of
// 100,000, as from many clients. Checkpoints are written in the background, as on a server.
func BenchmarkApply(b *testing.B) {
	for _, c := range []struct {
		name         string
		disk, random bool
	}{{"memory", false, false}, {"disk", true, false}, {"disk-random-ids", true, true}} {
		b.Run(c.name, func(b *testing.B) { benchApply(b, c.disk, c.random) })
	}
}

func benchApply(b *testing.B, disk, random bool) {
	const accounts, batch = 3000, 8190
	m, err := shard.NewMap([]shard.Assignment{{Shard: 1, Range: shard.Range{First: 1, Last: accounts}}})
	if err != nil {
		b.Fatal(err)
	}
	state := ledger.New(1)
	var s *Store
	if disk {
		state, s = benchStore(b)
	}
	state.Apply(1, 1, &ledger.Entry{Commands: []ledger.Command{{Kind: ledger.CmdGenesis, Genesis: &ledger.Genesis{Shard: 1, Map: m, OpeningBalance: 1 << 50}}}})
	rng := rand.New(rand.NewPCG(1, 1))
	records := make([]ledger.Record, batch)
	ended := make(chan error, 1)
	var job *Job
	n, index := 0, uint64(1)
	for b.Loop() {
		if n%batch == 0 {
			b.StopTimer()
			for i := range records {
				r := &records[i]
				debit := shard.Account(1 + rng.IntN(accounts))
				*r = ledger.Transfer{Debit: debit, Credit: debit%accounts + 1, Amount: ledger.Units(1)}.Record()
				binary.BigEndian.PutUint64(r[:], uint64(n+i+rng.IntN(100_000)))
				binary.BigEndian.PutUint64(r[8:], rng.Uint64())
				if random {
					binary.BigEndian.PutUint64(r[:], rng.Uint64())
				}
			}
			b.StartTimer()
			index++
			state.Apply(index, 1, &ledger.Entry{Commands: []ledger.Command{{Kind: ledger.CmdTransfer, Records: records}}})
			if s != nil {
				if !s.Busy() && s.history.Len() > s.last.Rows+1_000_000 {
					require.NoError(b, s.Begin(1))
				}
				select {
				case err := <-ended:
					require.NoError(b, err)
					s.Done(job)
				default:
				}
				if j := s.Step(32 + batch/32); j != nil {
					job = j
					go func() { ended <- j.Run() }()
				}
			}
		}
		n++
	}
	if s != nil && s.Busy() && s.running.job != nil {
		require.NoError(b, <-ended)
		s.Done(job)
	}
	if s != nil {
		b.ReportMetric(float64(s.index.lookups.Load())/float64(n), "lookups/op")
	}
}

// benchStore opens a store on disk, for as long as the benchmark runs.
func benchStore(b *testing.B) (*ledger.State, *Store) {
	d, err := datadir.Open(vfs.Default, b.TempDir(), testIdentity())
	if err != nil {
		b.Fatal(err)
	}
	s, err := Open(d, Options{})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { require.NoError(b, s.Close()) })
	state, err := s.State(1)
	if err != nil {
		b.Fatal(err)
	}
	return state, s
}

// BenchmarkApplyCross measures a cross-shard transfer through one replica's ledger, with history and index on disk: a
// PREPARE and a COMMIT, in entries of 4096.
func BenchmarkApplyCross(b *testing.B) {
	const accounts, batch = 3000, 4096
	m, err := shard.NewMap([]shard.Assignment{
		{Shard: 1, Range: shard.Range{First: 1, Last: accounts}}, {Shard: 2, Range: shard.Range{First: accounts + 1, Last: 2 * accounts}},
	})
	if err != nil {
		b.Fatal(err)
	}
	state, s := benchStore(b)
	state.Apply(1, 1, &ledger.Entry{Commands: []ledger.Command{{Kind: ledger.CmdGenesis, Genesis: &ledger.Genesis{Shard: 1, Map: m, OpeningBalance: 1 << 50}}}})
	rng := rand.New(rand.NewPCG(1, 1))
	prepare := ledger.Command{Kind: ledger.CmdPrepare, Records: make([]ledger.Record, batch), Digests: make([]ledger.Digest, batch)}
	facts := []ledger.ShardFact{{Shard: 2, Fact: ledger.FactYes}}
	n, index := 0, uint64(1)
	apply := func(c ledger.Command) {
		index++
		e := &ledger.Entry{Commands: []ledger.Command{c}}
		data := ledger.EncodeEntry(e)
		b.StartTimer()
		state.ApplyEncoded(index, 1, e, data)
		b.StopTimer()
	}
	for b.Loop() {
		if n%batch == 0 {
			b.StopTimer()
			for i := range prepare.Records {
				r := &prepare.Records[i]
				t := ledger.Transfer{Debit: shard.Account(1 + rng.IntN(accounts)), Credit: accounts + 1, Amount: ledger.Units(1)}
				if i%2 == 0 {
					t.Debit, t.Credit = t.Credit, t.Debit
				}
				*r = t.Record()
				binary.BigEndian.PutUint64(r[:], uint64(n/batch))
				binary.BigEndian.PutUint64(r[8:], uint64(n+i))
				copy(prepare.Digests[i][:], r[:])
			}
			first := state.RowCount()
			apply(prepare)
			apply(ledger.Command{Kind: ledger.CmdFinishVotes, Votes: []ledger.FinishVotes{{First: first, Count: batch, Facts: facts}}})
			if s.history.Len() > s.last.Rows+1_000_000 {
				require.NoError(b, s.Begin(1))
				completeCheckpoint(b, s, func(*Job) {})
			}
			b.StartTimer()
		}
		n++
	}
}

// BenchmarkIngest measures the cost per id of sorting a full window of ids and ingesting it into
// Pebble.
func BenchmarkIngest(b *testing.B) {
	p, err := OpenPebble(vfs.Default, b.TempDir(), PebbleOptions{})
	require.NoError(b, err)
	defer func() { require.NoError(b, p.Close()) }()
	rng := rand.New(rand.NewPCG(1, 1))
	run, sorted := make([]windowEntry, defaultWindow), make([]windowEntry, defaultWindow)
	n := 0
	for b.Loop() {
		if n%len(run) == 0 {
			b.StopTimer()
			for i := range run {
				run[i] = windowEntry{id: testID(uint64(n+i)<<16|rng.Uint64N(1<<16), rng.Uint64()), position: uint64(n + i)}
			}
			b.StartTimer()
			sortIDs(sorted, run)
			groups := idGroups{ids: sorted, table: p, stored: &idRanges{}}
			require.NoError(b, p.Ingest(groups.run))
		}
		n++
	}
}

// BenchmarkIDCheck rules out 1,000 new ids on a shard that has two million others.
func BenchmarkIDCheck(b *testing.B) {
	state, _ := benchStore(b)
	genesis := &ledger.Genesis{Shard: 1, Map: shard.DefaultTopology().Map(), OpeningBalance: 1 << 50}
	state.Apply(1, 1, &ledger.Entry{Commands: []ledger.Command{{Kind: ledger.CmdGenesis, Genesis: genesis}}})
	rng := rand.New(rand.NewPCG(1, 1))
	records := make([]ledger.Record, 1000)
	for entry := range uint64(2000) {
		for i := range records {
			records[i] = ledger.Transfer{ID: testID(rng.Uint64(), rng.Uint64()), Debit: 1, Credit: 2, Amount: ledger.Units(1)}.Record()
		}
		state.Apply(2+entry, 1, &ledger.Entry{Commands: []ledger.Command{{Kind: ledger.CmdTransfer, Records: records}}})
	}
	ids := make([]ledger.TransferID, 1000)
	for b.Loop() {
		for i := range ids {
			ids[i] = testID(rng.Uint64(), rng.Uint64())
		}
		for i, maybe := range state.Screen(ids) {
			if maybe {
				state.Lookup(ids[i])
			}
		}
	}
}
