package raftgroup

import (
	"errors"
	"maps"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/tracker"

	"raftbank/internal/core/wire"
	"raftbank/internal/support/invariant"
)

// ErrPartDamaged says that a Source cannot read a part because of damage.
var ErrPartDamaged = errors.New("a part of the checkpoint is damaged")

// Source reads a checkpoint that other replicas fetch. Errors are fatal, except for ErrPartDamaged.
type Source interface {
	// Pin keeps the newest checkpoint readable until Unpin; false: there is none.
	Pin() (wire.Manifest, bool, error)
	// Part reads about max bytes from a position on; false: there is no such part.
	Part(kind wire.PartKind, position uint64, max int) (data []byte, ok bool, err error)
	// Unpin ends Pin.
	Unpin() error
}

const (
	// pinTicks without a question, a checkpoint is not kept any longer: 10 s.
	pinTicks = 200
	// snapshotTicks without a question, raft is told that its snapshot message was lost: 2 s.
	snapshotTicks = 40
)

// feeder is what a replica holds for those that fetch its checkpoint.
type feeder struct {
	*core
	pinned  wire.Manifest
	pins    bool
	usedAt  uint64             // tick of the last question
	streams map[uint64]*stream // by raft id
	budget  int                // bytes that may leave in this tick
	// askedAt is the tick of a member's last question; pausedAt that at which raft was seen to wait for it.
	askedAt, pausedAt map[uint64]uint64
	sent              map[uint64]fetched // by raft id
}

// fetched is about how many bytes of a checkpoint a member has, and of how many.
type fetched struct{ have, of uint64 }

func (f fetched) percent() int { return int(100 * f.have / max(1, f.of)) }

// fetchedBy returns how far the sender of a request for a part is.
func fetchedBy(m *wire.Manifest, ask *wire.CheckpointAsk) fetched {
	const page, row = 6 << 10, 128
	rows, pages := m.Rows*row, uint64(m.Pages)*page
	var have uint64
	switch ask.Kind {
	case wire.PartRows:
		have = ask.Position * row
	case wire.PartPages:
		have = rows + ask.Position*page
	case wire.PartHead:
		have = rows + pages + ask.Position
	case wire.PartNone:
	}
	of := rows + pages + m.HeadBytes
	return fetched{have: min(have, of), of: of}
}

func newFeeder(c *core) *feeder {
	return &feeder{core: c, streams: map[uint64]*stream{}, askedAt: map[uint64]uint64{}, pausedAt: map[uint64]uint64{}, sent: map[uint64]fetched{}}
}

// pin returns the checkpoint that others may fetch. One that nobody asks for any more gives way to the newest.
func (f *feeder) pin() (wire.Manifest, bool) {
	if f.options.Source == nil {
		return wire.Manifest{}, false
	}
	if f.pins && f.now-f.usedAt > snapshotTicks {
		f.unpin()
	}
	if !f.pins {
		var err error
		f.pinned, f.pins, err = f.options.Source.Pin()
		f.out.Fail(err)
		f.usedAt = f.now
	}
	return f.pinned, f.pins
}

func (f *feeder) unpin() {
	f.out.Fail(f.options.Source.Unpin())
	f.pins = false
	clear(f.streams)
}

// dropOvertakenPin ends the copy of a checkpoint behind which the log has been cut for lack of room
// or because of damage. The receivers continue with the newest checkpoint, and keep their rows.
func (f *feeder) dropOvertakenPin() {
	if first, err := f.disk.log.FirstIndex(); f.pins && err == nil && f.pinned.Index+1 < first {
		f.out.Event(LevelWarn, "cancelled the copy of a checkpoint, because the log behind it is damaged or the disk has no room for it", "index", f.pinned.Index)
		f.unpin()
	}
}

// stepAsk takes a question for a part of this replica's checkpoint.
func (g *Group) stepAsk(m *wire.CheckpointAsk) {
	if g.disk.lacks(m.Known) {
		reply := g.answer(m.From)
		reply.Lacks = m.Known
		g.send(m.From, reply)
		return
	}
	f := g.feeder
	if _, ok := f.pin(); ok {
		f.askedAt[m.From], f.usedAt = f.now, f.now
		f.ask(m)
		g.handover.fetches(m.From)
		f.serve()
	}
}

// ask passes a request to its member's stream.
func (f *feeder) ask(m *wire.CheckpointAsk) {
	if m.Index != f.pinned.Index {
		f.send(m.From, f.emptyPart())
		return
	}
	if f.streams[m.From] == nil {
		f.streams[m.From] = &stream{}
	}
	f.streams[m.From].ask(m)
	f.sent[m.From] = fetchedBy(&f.pinned, m)
}

// emptyPart only names the checkpoint that can be fetched.
func (f *feeder) emptyPart() *wire.CheckpointPart {
	return &wire.CheckpointPart{Shard: f.options.Cluster.Shard, From: f.id, Manifest: f.pinned, Kind: wire.PartNone}
}

// serve sends parts to the members in turn while there is budget; the rest waits for the next tick.
func (f *feeder) serve() {
	ids := slices.Sorted(maps.Keys(f.streams))
	for range maxParts {
		for _, id := range ids {
			if s := f.streams[id]; f.budget > 0 && s.ready() {
				f.sendNext(id, s)
			}
		}
	}
}

// sendNext sends the next part of a stream, or ends the stream.
func (f *feeder) sendNext(id uint64, s *stream) {
	data, ok, err := f.options.Source.Part(s.kind, s.next, f.options.PartBytes)
	s.ended = !ok || err != nil
	asked := len(s.inFlight) == 0
	switch {
	case errors.Is(err, ErrPartDamaged): // the receiver asks again, or takes the next leader's offer
	case err != nil:
		f.out.Fail(err)
	case ok:
		if !asked {
			invariant.Sometimes("replica: several parts of a checkpoint were in flight")
		}
		p := f.emptyPart()
		p.Kind, p.Position = s.kind, s.next
		p.Data, p.Sum = data, wire.SumPart(data)
		s.sent(p)
		f.budget -= len(data)
		f.Counters["snapshot_parts_sent"]++
		f.send(id, p)
	case asked:
		f.send(id, f.emptyPart())
	}
}

func (f *feeder) tick() {
	f.dropOvertakenPin()
	f.budget = f.options.PartsPerTick
	f.serve()
	if f.pins && f.now-f.usedAt > pinTicks {
		f.unpin()
	}
	if !f.IsLeader() || f.now%askTicks != 0 {
		return
	}
	var lost []uint64
	f.node.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		since, paused := f.pausedAt[id]
		switch {
		case pr.State != tracker.StateSnapshot:
			delete(f.pausedAt, id)
		case !paused:
			f.pausedAt[id] = f.now
		case f.now-max(since, f.askedAt[id]) > snapshotTicks:
			lost = append(lost, id)
		}
	})
	slices.Sort(lost)
	for _, id := range lost {
		// It does not fetch, or does so from another replica: raft tries again.
		delete(f.pausedAt, id)
		f.node.ReportSnapshot(id, raft.SnapshotFailure)
	}
}
