package session

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/client/route"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/lab/fixtures/skip"
)

// shedBatch is the number of transfers per batch in these tests.
const shedBatch = 1000

// slowServer answers queued requests every 16 ticks. It answers only whole requests, and on average
// up to takes transfers each time.
type slowServer struct {
	e        *Engine
	takes    int
	busy     bool   // it refuses every request
	soonest  uint64 // tick at which the first transfer was refused for overload
	room     int    // negative if the last request was larger than what was left
	queue    []*wire.TransferRequest
	waiting  int // transfers in the queue
	begun    map[OpID]uint64
	outcomes map[txn.Decision]int
	slowest  uint64 // the longest latency of a commit, in ticks
	most     int    // the most transfers in the queue at once, after tick 500
}

func newSlowServer(takes int) *slowServer {
	e := warm(New(Options{Topology: smallBank()}))
	for _, s := range smallBank().Servers() {
		e.ConnUp(s.ID)
	}
	return &slowServer{e: e, takes: takes, begun: map[OpID]uint64{}, outcomes: map[txn.Decision]int{}}
}

func (s *slowServer) submit(tick uint64, n int) {
	records := make([]ledger.Record, n)
	for i := range records {
		records[i] = record(ledger.TransferID{1, byte(tick), byte(tick >> 8), byte(i), byte(i >> 8), byte(i >> 16)}, 1, 2, 1)
	}
	s.begun[s.e.TransferBatch(records, nil)] = tick
}

func (s *slowServer) tick(tick uint64) {
	if tick%16 == 0 {
		for s.room = min(s.room, 0) + s.takes; s.room > 0 && len(s.queue) > 0; s.queue = s.queue[1:] {
			m := s.queue[0]
			s.room -= len(m.Records)
			s.waiting -= len(m.Records)
			if s.busy {
				s.e.StepReply(1, &wire.Reply{Request: m.Request, Status: wire.StatusBusy, Leader: 1})
				continue
			}
			run := wire.Run{Count: uint32(len(m.Records))}
			s.e.StepReply(1, &wire.Reply{Request: m.Request, Status: wire.StatusOK, Leader: 1, Committed: []wire.Run{run}})
		}
		s.e.StepReply(1, &wire.Reply{Status: wire.StatusOK, Leader: 1})
	}
	out := s.e.Flush()
	for _, send := range out.Sends {
		for _, m := range send.Messages {
			if m, ok := m.(*wire.TransferRequest); ok {
				s.queue = append(s.queue, m)
				s.waiting += len(m.Records)
			}
		}
	}
	for _, c := range out.Committed {
		s.outcomes[txn.DecidedCommitted] += int(c.Count)
		s.slowest = max(s.slowest, tick-s.begun[c.Op])
	}
	for _, d := range out.Dones {
		s.outcomes[d.Result.Decision]++
		if s.soonest == 0 && d.Result.Cause == route.CauseOverloaded {
			s.soonest = tick
		}
	}
	if tick > 500 {
		s.most = max(s.most, s.waiting)
	}
	s.e.Tick()
}

// TestOverloadIsShed submits more transfers than a slow server can handle. The number in flight
// must stay bounded, transfers that wait too long must end as unavailable, and the others must
// commit quickly. Under a lighter load, every transfer must commit.
func TestOverloadIsShed(t *testing.T) {
	skip.Slow(t)
	if testing.Short() {
		t.Skip("simulates a long overload")
	}
	for _, test := range []struct {
		name  string
		every uint64 // ticks between batches
		sheds bool
	}{{"overload", 1, true}, {"load", 8, false}} {
		t.Run(test.name, func(t *testing.T) {
			s := newSlowServer(4 * shedBatch)
			for tick := range uint64(3000) {
				if tick < 2000 && tick%test.every == 0 {
					s.submit(tick, shedBatch)
				}
				s.tick(tick)
			}

			// Every transfer has either committed or been shed.
			require.Zero(t, s.e.InFlight())
			shed := s.outcomes[txn.DecidedUnavailable] > 0
			require.Equal(t, test.sheds, shed)
			require.Zero(t, s.outcomes[txn.DecidedUnknown])
			require.Zero(t, s.outcomes[txn.DecidedAborted])
			require.GreaterOrEqual(t, s.outcomes[txn.DecidedCommitted], 200*shedBatch)

			// Latency and the number in flight stayed bounded.
			require.LessOrEqual(t, s.slowest, uint64(150))
			require.LessOrEqual(t, s.most, 20*shedBatch)
		})
	}
}

// After a light load, small batches arrive at four times the server's capacity. The window is too
// wide at first, so a queue builds up. Once that has drained, accepted transfers must commit
// quickly, and the server must stay at least 90% busy.
func TestLatencyStaysLowUnderOverload(t *testing.T) {
	skip.Slow(t)
	if testing.Short() {
		t.Skip("simulates a long overload")
	}
	const (
		size  = 50
		ticks = 2000
		takes = 8 // the server's capacity, in batches per tick
	)
	e := warm(New(Options{Topology: smallBank()}))
	for _, s := range smallBank().Servers() {
		e.ConnUp(s.ID)
	}
	begun := map[OpID]uint64{}
	var queue []*wire.TransferRequest
	var late []uint64 // latencies in ticks of the commits from tick 500 on
	n, room := 0, 0
	for tick := range uint64(ticks) {
		// The callers submit their batches.
		batches := 4 * takes
		if tick < 100 {
			batches = 1
		}
		for range batches {
			records := make([]ledger.Record, size)
			for i := range records {
				records[i] = record(ledger.TransferID{2, byte(n), byte(n >> 8), byte(n >> 16), byte(i)}, 1, 2, 1)
			}
			n++
			begun[e.TransferBatch(records, nil)] = tick
		}

		// The server answers as many as it has capacity for.
		for room += takes * size; len(queue) > 0 && room >= len(queue[0].Records); queue = queue[1:] {
			count := len(queue[0].Records)
			room -= count
			e.StepReply(1, &wire.Reply{Request: queue[0].Request, Status: wire.StatusOK, Leader: 1, Committed: []wire.Run{{Count: uint32(count)}}})
		}
		if len(queue) == 0 {
			room = 0
		}

		// The engine sends requests, and reports commits.
		out := e.Flush()
		for _, send := range out.Sends {
			for _, m := range send.Messages {
				if m, ok := m.(*wire.TransferRequest); ok {
					queue = append(queue, m)
				}
			}
		}
		for _, c := range out.Committed {
			for range c.Count {
				if tick >= 500 {
					late = append(late, tick-begun[c.Op])
				}
			}
		}
		e.Tick()
	}

	// The server stayed busy, and both latency and backlog stayed low.
	slices.Sort(late)
	require.GreaterOrEqual(t, len(late), size*takes*(ticks-500)*9/10)
	p50, p99 := late[len(late)/2], late[len(late)*99/100]
	require.LessOrEqual(t, p50, uint64(5))
	require.LessOrEqual(t, p99, e.o.BusyTicks+2)
	require.LessOrEqual(t, e.InFlight(), 4*takes*int(e.o.BusyTicks+2))
}

// A batch that is much larger than the window waits only for its own transfers, which does not
// count as overload.
func TestABulkLoadIsNotShed(t *testing.T) {
	s := newSlowServer(4 * wire.MaxBatch)
	s.submit(0, 16*wire.MaxBatch)
	for tick := range uint64(300) {
		s.tick(tick)
	}
	require.Equal(t, 16*wire.MaxBatch, s.outcomes[txn.DecidedCommitted])
}

// A server rejects a whole request that has too many records, so the engine must count records
// instead of transfers.
func TestRequestsAreBoundedInRecords(t *testing.T) {
	const transfers = 700
	for _, payee := range []uint64{2, 11} {
		s := newSlowServer(0)
		for i := range transfers {
			var op ledger.Operation
			for range ledger.MaxParts {
				op = append(op, record(ledger.TransferID{1, byte(i), byte(i >> 8)}, 1, payee, 1))
			}
			s.e.Transfer(ledger.Link(op...).WithText("rent"), Generated)
		}

		// All transfers are sent, and no request is too large.
		sent := map[ledger.TransferID]bool{}
		for _, send := range s.e.Flush().Sends {
			for _, m := range send.Messages {
				var records []ledger.Record
				switch m := m.(type) {
				case *wire.TransferRequest:
					records = m.Records
				case *wire.PrepareRequest:
					records = m.Records
				}
				require.LessOrEqual(t, len(records), wire.MaxBatch, "to account %d", payee)
				for len(records) > 0 {
					var op ledger.Operation
					op, records = ledger.First(records)
					sent[op.ID()] = true
				}
			}
		}
		require.Len(t, sent, transfers, "to account %d", payee)
	}
}
