package session

import (
	"encoding/binary"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// BenchmarkRoad measures the engine's cost per transfer, without the servers' work. Transfers are
// single-shard or cross-shard, and are submitted in batches of 4096 or one by one, 256 per flush.
func BenchmarkRoad(b *testing.B) {
	for _, x := range []struct {
		name   string
		credit uint64 // the first transfer's payee
		batch  bool
	}{{"intra/batch", 2, true}, {"intra/single", 2, false}, {"cross/batch", 11, true}, {"cross/single", 11, false}} {
		b.Run(x.name, func(b *testing.B) { benchSubmission(b, x.credit, x.batch) })
	}
}

func benchSubmission(b *testing.B, credit uint64, batch bool) {
	c := &crossBench{b: b, e: warm(New(Options{Topology: smallBank()}))}
	for id := shard.ServerID(1); id <= 6; id++ {
		c.e.ConnUp(id)
	}
	c.flush()
	size := 256
	if batch {
		size = benchBatch
	}
	b.ReportAllocs()
	b.ResetTimer()
	for range b.N {
		b.StopTimer()
		records := make([]ledger.Record, size)
		for i := range records {
			c.last++
			records[i] = record(ledger.TransferID{}, 1+c.last%9, credit+c.last%9, 1)
			binary.BigEndian.PutUint64(records[i][8:], c.last)
		}
		b.StartTimer()
		if batch {
			c.e.TransferBatch(records, nil)
		} else {
			for i := range records {
				c.e.Transfer(records[i:i+1:i+1], Generated)
			}
		}
		c.flush()
		c.answer()
		c.flush()
		c.e.Tick()
	}
	b.StopTimer()
	c.e.Drain()
	c.flush()
	c.answer()
	require.Equal(b, b.N*size, c.ended)
	require.Zero(b, c.e.InFlight())
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*size), "ns/transfer")
}

// commit reports every transfer of a request as committed.
func (a *benchServer) commit(m *wire.TransferRequest, reply *wire.Reply) {
	a.runs = append(a.runs[:0], wire.Run{Count: uint32(len(m.Records))})
	reply.Committed = a.runs
}
