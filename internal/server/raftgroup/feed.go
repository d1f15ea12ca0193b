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

// ErrPartDamaged means that a Source cannot read a part because its data is damaged.
var ErrPartDamaged = errors.New("a part of the checkpoint is damaged")

// Source reads this replica's checkpoint for the replicas that fetch it. Errors are fatal, except
// for ErrPartDamaged.
type Source interface {
	// Pin keeps the newest checkpoint readable until Unpin, and returns its manifest. It returns
	// false if there is no checkpoint.
	Pin() (wire.Manifest, bool, error)
	// Part reads about max bytes of the pinned checkpoint, starting at a position. ok is false if
	// there is no such part.
	Part(kind wire.PartKind, position uint64, max int) (data []byte, ok bool, err error)
	// Unpin releases the pinned checkpoint.
	Unpin() error
}

const (
	// pinTicks is how long a checkpoint stays pinned after the last request for it: 10 s. A
	// receiver gives up on a silent source after the same time.
	pinTicks = 200
	// snapshotTicks is how long a member may request no part before its fetch counts as stopped,
	// and raft offers the snapshot again: 2 s.
	snapshotTicks = 40
)

// feeder is the sending side of a checkpoint transfer, and fetch.go has the receiving side. It pins
// one checkpoint at a time, which all receivers share.
type feeder struct {
	*core
	pinned  wire.Manifest // valid only if hasPin is set
	hasPin  bool
	usedAt  uint64             // tick of the last request from any member
	streams map[uint64]*stream // by raft id
	budget  int                // bytes that may still be sent in this tick
	// askedAt has the tick of each member's last request. pausedAt has the tick at which the leader
	// first saw the member in StateSnapshot.
	askedAt, pausedAt map[uint64]uint64
	sent              map[uint64]fetched // progress by raft id, for status
}

// fetched is an estimate of how many bytes of a checkpoint a member has, and of the total.
type fetched struct{ have, of uint64 }

func (f fetched) percent() int { return int(100 * f.have / max(1, f.of)) }

// fetchedBy estimates a member's progress from the part that it requests. Rows are fetched first,
// then pages, and then the head.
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

// pin returns the checkpoint that other replicas may fetch, or false if there is none. If the
// pinned one has not been requested for snapshotTicks, it switches to the newest.
func (f *feeder) pin() (wire.Manifest, bool) {
	if f.options.Source == nil {
		return wire.Manifest{}, false
	}
	if f.hasPin && f.now-f.usedAt > snapshotTicks {
		f.unpin()
	}
	if !f.hasPin {
		var err error
		f.pinned, f.hasPin, err = f.options.Source.Pin()
		f.out.Fail(err)
		f.usedAt = f.now
	}
	return f.pinned, f.hasPin
}

func (f *feeder) unpin() {
	f.out.Fail(f.options.Source.Unpin())
	f.hasPin = false
	clear(f.streams)
}

// dropOvertakenPin releases the pinned checkpoint if the log entries that follow it have been
// removed, for lack of space or because of damage. A receiver of that checkpoint could no longer
// catch up from the log. The receivers switch to the newest checkpoint, and keep the rows that they
// have.
func (f *feeder) dropOvertakenPin() {
	if first, err := f.disk.log.FirstIndex(); f.hasPin && err == nil && f.pinned.Index+1 < first {
		f.out.Event(LevelWarn, "cancelled the copy of a checkpoint, because the log behind it is damaged or the disk has no room for it", "index", f.pinned.Index)
		f.unpin()
	}
}

// stepAsk processes a request for a part of this replica's checkpoint. If this replica lacks the
// requester's last applied entry, it reports that instead (see checkLeaderLacks).
func (g *Group) stepAsk(m *wire.CheckpointAsk) {
	if g.disk.lacks(m.Known) {
		reply := g.probeReply(m.From)
		reply.Lacks = m.Known
		g.send(m.From, reply)
		return
	}
	f := g.feeder
	if _, ok := f.pin(); ok {
		f.askedAt[m.From], f.usedAt = f.now, f.now
		f.ask(m)
		g.handover.noteFetch(m.From)
		f.serve()
	}
}

// ask passes a request to its member's stream. A request for another checkpoint is answered with
// the manifest of the pinned one.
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

// emptyPart returns a part without data, which only names the pinned checkpoint.
func (f *feeder) emptyPart() *wire.CheckpointPart {
	return &wire.CheckpointPart{Shard: f.options.Cluster.Shard, From: f.id, Manifest: f.pinned, Kind: wire.PartNone}
}

// serve sends parts to the members in round-robin order until this tick's budget is spent.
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
	asked := len(s.inFlight) == 0 // this part was requested, and is not sent ahead
	switch {
	case errors.Is(err, ErrPartDamaged): // the receiver asks again, or accepts the next leader's offer
	case err != nil:
		f.out.Fail(err)
	case ok:
		if !asked {
			invariant.Sometimes("replica: several parts of a checkpoint were in flight")
		}
		p := f.emptyPart()
		p.Kind, p.Position = s.kind, s.next
		p.Data, p.Sum = data, wire.PartChecksum(data)
		s.sent(p)
		f.budget -= len(data)
		f.Counters["snapshot_parts_sent"]++
		f.send(id, p)
	case asked:
		f.send(id, f.emptyPart())
	}
}

// tick renews the budget and releases an unused pin. On a leader, it also reports stopped fetches
// to raft, which would otherwise wait in StateSnapshot indefinitely.
func (f *feeder) tick() {
	f.dropOvertakenPin()
	f.budget = f.options.PartBytesPerTick
	f.serve()
	if f.hasPin && f.now-f.usedAt > pinTicks {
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
		// The member is not fetching, or is fetching from another replica. Let raft try again.
		delete(f.pausedAt, id)
		f.node.ReportSnapshot(id, raft.SnapshotFailure)
	}
}
