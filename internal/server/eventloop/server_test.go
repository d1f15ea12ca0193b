package eventloop

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/server/replica"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/store"
)

// host executes and records the steps of one server.
type host struct {
	t       *testing.T
	server  *Server
	inbox   []Input
	waiting bool // the server waits for input
	due     bool // the server should run again even without input
	ended   bool
	steps   []string
}

// bank is a cluster of servers in memory, whose messages arrive at once.
type bank map[shard.ServerID]*host

func newBank(t *testing.T, servers int) bank {
	top := &shard.Topology{OpeningBalance: 100, Clusters: []shard.Cluster{{Shard: 1, Range: shard.Range{First: 1, Last: 9}}}}
	for id := range shard.ServerID(servers) {
		top.Clusters[0].Servers = append(top.Clusters[0].Servers, shard.Server{ID: id + 1, Addr: fmt.Sprintf("127.0.0.1:%d", 9001+id)})
	}
	keys := &txn.KeyRing{Bank: txn.BankID{1}, Keys: []txn.Key{{ID: 1, Secret: [32]byte{7}}}}
	b := bank{}
	for _, s := range top.Clusters[0].Servers {
		dir, err := datadir.Open(vfs.NewMem(), "data", datadir.Identity{Bank: keys.Bank, Shard: 1, Server: s.ID, Incarnation: 5})
		require.NoError(t, err)
		table := store.NewMemoryTable()
		v, err := New(Options{
			Dir: dir, Random: 3,
			Store:   store.Options{Table: func(string) (store.Table, error) { return table, nil }},
			Replica: replica.Options{Server: s.ID, Topology: top, Keys: keys},
		})
		require.NoError(t, err)
		b[s.ID] = &host{t: t, server: v}
	}
	return b
}

// run runs the servers until all are waiting and no message is in flight.
func (b bank) run() {
	for moved := true; moved; {
		moved = false
		for id := range shard.ServerID(len(b)) {
			h := b[id+1]
			if h.ended || h.waiting && !h.due && len(h.inbox) == 0 {
				continue
			}
			moved = true
			if h.waiting {
				h.server.Take(h.inbox)
				h.inbox = nil
			}
			h.runSteps(func(s raftgroup.Send) {
				if to := b[s.Server]; to != nil && !to.ended {
					to.inbox = append(to.inbox, Input{Peer: id + 1, Message: received(h.t, s.Message)})
				}
			})
		}
	}
}

// received copies a message by encoding and decoding it, because the sender may reuse its memory.
func received(t *testing.T, m wire.Message) wire.Message {
	m, err := wire.ReadFrame(bufio.NewReader(bytes.NewReader(wire.Append(nil, m))))
	require.NoError(t, err)
	return m
}

func (b bank) tick() {
	for _, h := range b {
		if !h.ended {
			require.NoError(h.t, h.server.Tick())
			h.due = true
		}
	}
	b.run()
}

// leader ticks until a server leads.
func (b bank) leader() *host {
	b.run()
	for range 1000 {
		b.tick()
		for _, h := range b {
			if r := h.server.Replica(); !h.ended && r != nil && r.Group.IsLeader() && !r.Group.Replaying() && r.State().Genesis() != nil {
				return h
			}
		}
	}
	panic("no leader was elected")
}

// runSteps executes the server's steps until it waits or stops.
func (h *host) runSteps(send func(raftgroup.Send)) {
	for h.waiting = false; !h.waiting && !h.ended; {
		step, err := h.server.Next(ClockReading{WallNs: 1})
		require.NoError(h.t, err)
		switch step.Do {
		case Wait:
			h.waiting, h.due = true, step.Busy
		case Send:
			for _, s := range step.Output.Sends {
				if s.Server == 0 {
					h.note("answer %d", s.Conn)
				}
				send(s)
			}
		case Write:
			o := step.Output
			h.note("write %d, sync %v", len(o.Entries), o.Sync)
			require.NoError(h.t, h.server.Log().Append(o.HardState, o.Entries, o.Sync))
		case Save:
			require.NoError(h.t, h.server.Saved(step.Checkpoint.Run()))
		case Prepare:
			step.Segment.Run()
		case Opened:
			h.note("opened")
		case Serve:
			h.note("serve")
		case Stop:
			h.note("stop")
			h.ended = true
		default:
			h.t.Fatalf("step %d", step.Do)
		}
	}
}

func (h *host) note(format string, args ...any) {
	h.steps = append(h.steps, fmt.Sprintf(format, args...))
}

func (h *host) want(want ...string) {
	h.t.Helper()
	require.Equal(h.t, want, h.steps)
	h.steps = nil
}

// A single server founds its cluster, serves a transfer and stops. It must send the transfer's
// reply only after the synced write.
func TestSingleServerStepsFromStartToStop(t *testing.T) {
	b := newBank(t, 1)
	h := b[1]
	h.runSteps(func(raftgroup.Send) {})
	h.want("opened", "write 0, sync true", "serve")
	b.leader()
	h.steps = nil
	record := ledger.Transfer{ID: ledger.TransferID{1}, Debit: 1, Credit: 2, Amount: ledger.Units(1)}.Record()
	h.inbox = []Input{{Conn: 7, Message: &wire.TransferRequest{
		Request: 1, Shard: 1, Placement: shard.FirstVersion, Records: []ledger.Record{record},
	}}}
	b.run()
	h.want("write 1, sync true", "answer 7", "write 0, sync false")
	h.server.Stop()
	h.due = true
	b.run()
	h.want("stop")
}

// A stopping leader exits as soon as another server has taken over. If none can, it gives up within
// handoverTicks.
func TestStopHandsOver(t *testing.T) {
	b := newBank(t, 3)

	// The first leader has a successor within a few ticks.
	first := b.leader()
	first.server.Stop()
	for n := 0; !first.ended; n++ {
		b.tick()
		require.LessOrEqual(t, n, 5, "leadership is not handed over")
	}

	// That one has no peers left, so it gives up.
	last := b.leader()
	for _, h := range b {
		if h != last {
			h.ended = true
		}
	}
	last.server.Stop()
	n := 0
	for ; !last.ended && last.server.Replica().Group.IsLeader(); n++ {
		b.tick()
	}
	require.GreaterOrEqual(t, n, raftgroup.ElectionTicks)
	require.LessOrEqual(t, n, handoverTicks)
}

// TestStopHandsOverAfterQuorumCheck stops a leader whose quorum check has just marked all followers
// inactive, before their replies to the next heartbeat arrive. One of the offsets hits that moment.
func TestStopHandsOverAfterQuorumCheck(t *testing.T) {
	for offset := range raftgroup.ElectionTicks {
		b := newBank(t, 3)
		first := b.leader()
		for range offset {
			b.tick()
		}
		require.NoError(t, first.server.Tick())
		first.server.Stop()
		for n := 0; !first.ended; n++ {
			b.tick()
			require.LessOrEqual(t, n, 3, "offset %d: leadership is not handed over", offset)
		}
	}
}

func TestClientsAreToldWhatAStartWaitsFor(t *testing.T) {
	b := newBank(t, 3)
	h := b[1]
	h.runSteps(func(raftgroup.Send) {})
	h.server.Take([]Input{{Conn: 7, Message: &wire.StatusRequest{Request: 9}}})
	var got *wire.Reply
	h.runSteps(func(s raftgroup.Send) {
		if s.Conn == 7 {
			got = s.Message.(*wire.Reply)
		}
	})
	require.NotNil(t, got)
	require.Equal(t, uint64(9), got.Request)
	require.Equal(t, wire.StatusNotReady, got.Status)
	require.Equal(t, "server 1 is waiting for servers 2 and 3 of C1", got.Text)
	require.Equal(t, wire.CodeWaiting, got.Code)
}

func TestIdleLogGetsOneMark(t *testing.T) {
	b := newBank(t, 1)
	b.leader()
	log := b[1].server.Log()
	founded := log.Written()

	// The log waits, because another entry may follow soon.
	for range markAfterTicks - 1 {
		b.tick()
	}
	require.Equal(t, founded, log.Written())

	// The next tick writes one block, and syncs it.
	b.tick()
	marked := log.Written()
	require.Greater(t, marked.Bytes, founded.Bytes)
	require.Equal(t, founded.Syncs+1, marked.Syncs)

	// After its mark, the idle log writes nothing more.
	for range 3 * markAfterTicks {
		b.tick()
	}
	require.Equal(t, marked, log.Written())
}

func TestFatalOutputSendsNothing(t *testing.T) {
	s := newBank(t, 1)[1].server
	failure := errors.New("the configuration disagrees with GENESIS")
	s.out = replica.Output{Sends: []raftgroup.Send{{Server: 2}}, Fatal: failure}
	step, err := s.flush((*Server).write)
	require.NoError(t, err)
	require.Empty(t, step.Output.Sends)
	_, err = s.Next(ClockReading{WallNs: 1})
	require.Same(t, failure, err)
}

func TestAlarmIsSavedBeforeItIsSent(t *testing.T) {
	s := newBank(t, 1)[1].server
	s.out = replica.Output{Sends: []raftgroup.Send{{Server: 2}}, Alarm: "lost data"}
	_, err := s.flush((*Server).write)
	require.NoError(t, err)
	text, err := s.o.Dir.Alarm()
	require.NoError(t, err)
	require.Equal(t, "lost data", text)
}
