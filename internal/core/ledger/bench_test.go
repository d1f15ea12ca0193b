package ledger

import (
	"testing"

	"raftbank/internal/core/shard"
)

// benchBatch is how many transfers an entry of the benchmarks holds.
const benchBatch = 1000

func benchState(b *testing.B) *State {
	m, err := shard.NewMap([]shard.Assignment{
		{Shard: 1, Range: shard.Range{First: 1, Last: 1000}},
		{Shard: 2, Range: shard.Range{First: 1001, Last: 2000}},
	})
	if err != nil {
		b.Fatal(err)
	}
	s := New(1)
	s.Apply(1, 1, &Entry{Commands: []Command{{Kind: CmdGenesis, Genesis: &Genesis{Shard: 1, Map: m, OpeningBalance: 1 << 40}}}})
	return s
}

// benchID returns an id that resembles a ULID: an increasing prefix and a pseudo-random suffix.
func benchID(n uint64) TransferID {
	id := testID(n * 0x9e3779b97f4a7c15)
	id[0], id[1], id[2], id[3] = byte(n>>36), byte(n>>28), byte(n>>20), byte(n>>12)
	return id
}

// BenchmarkApplyTransfers reports the time per single-shard transfer or hold, applied in batches of
// 1,000. Every id is new, the history grows, and the holds are never released.
func BenchmarkApplyTransfers(b *testing.B) {
	b.Run("transfer", func(b *testing.B) { benchTransfers(b, KindTransfer) })
	b.Run("hold", func(b *testing.B) { benchTransfers(b, KindHold) })
}

func benchTransfers(b *testing.B, kind Kind) {
	s := benchState(b)
	e := &Entry{Commands: []Command{{Kind: CmdTransfer, Records: make([]Record, benchBatch)}}}
	n, index := uint64(0), uint64(1)
	b.ReportAllocs()
	b.ResetTimer()
	b.StopTimer()
	for range b.N {
		for i := range e.Commands[0].Records {
			n++
			debit, credit := n%1000+1, (n*7+1)%1000+1
			if debit == credit {
				credit = credit%1000 + 1
			}
			e.Commands[0].Records[i] = Transfer{ID: benchID(n), Debit: shard.Account(debit), Credit: shard.Account(credit), Amount: Units(1),
				UserData: 1<<30 + n%100_000, Kind: kind}.Record()
		}
		data := EncodeEntry(e)
		index++
		b.StartTimer()
		s.ApplyEncoded(index, 1, e, data)
		b.StopTimer()
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(n), "ns/transfer")
}

// BenchmarkApplyPrepareFinish reports the time per cross-shard transfer: one PREPARE and one
// FINISH. The FINISH lists each transfer by id ("named"), or covers a run of votes ("votes").
func BenchmarkApplyPrepareFinish(b *testing.B) {
	b.Run("named", func(b *testing.B) { benchPrepareFinish(b, false) })
	b.Run("votes", func(b *testing.B) { benchPrepareFinish(b, true) })
}

func benchPrepareFinish(b *testing.B, votes bool) {
	s := benchState(b)
	e := &Entry{Commands: []Command{
		{Kind: CmdPrepare, Records: make([]Record, benchBatch), Digests: make([]Digest, benchBatch)},
		{Kind: CmdFinish, Finishes: make([]Finish, benchBatch)},
	}}
	facts := []ShardFact{{Shard: 2, Fact: FactYes}}
	n, index := uint64(0), uint64(1)
	b.ReportAllocs()
	b.ResetTimer()
	b.StopTimer()
	for range b.N {
		for i := range benchBatch {
			n++
			r := transfer{id: n, from: shard.Account(n%1000 + 1), to: shard.Account(n%1000 + 1001), amount: 1}.record()
			r.SetID(benchID(n))
			var d Digest
			copy(d[:], r[:])
			e.Commands[0].Records[i], e.Commands[0].Digests[i] = r, d
			if !votes {
				e.Commands[1].Finishes[i] = Finish{ID: r.ID(), Digest: d, Commit: true, Facts: facts}
			}
		}
		if votes {
			e.Commands[1] = Command{Kind: CmdFinishVotes, Votes: []FinishVotes{{First: s.RowCount(), Count: benchBatch, Facts: facts}}}
		}
		data := EncodeEntry(e)
		index++
		b.StartTimer()
		s.ApplyEncoded(index, 1, e, data)
		b.StopTimer()
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(n), "ns/transfer")
}

// BenchmarkDecodeEntry reports the time per record of decoding a batch of 1,000.
func BenchmarkDecodeEntry(b *testing.B) {
	e := &Entry{Commands: []Command{{Kind: CmdTransfer, Records: make([]Record, benchBatch)}}}
	data := EncodeEntry(e)
	for b.Loop() {
		if _, err := DecodeEntry(data); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*benchBatch), "ns/record")
}
