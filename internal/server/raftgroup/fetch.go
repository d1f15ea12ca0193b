package raftgroup

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/wire"
	"raftbank/internal/support/invariant"
)

// A replica whose next entry is cut from the leader's log gets raft's snapshot message, of which the data is a manifest
// alone. It is not stepped. The replica fetches the checkpoint part by part, asking for the next one when it has taken
// the last, and its caller puts it on disk: whole, checked, and counting from one durable moment on. Then a
// new Group begins behind it, and only that one tells the leader, with the message that tells of every checkpoint.
// Raft would do the same by restoring the snapshot; a replica that begins anew needs no second way to change its state.
//
// The source sends several parts ahead of the requests: see stream.
//
// Until then the old state stays and serves. What was fetched survives a change of the source and a restart: the next
// manifest is aimed at with the rows that are there.

// Intake takes a checkpoint that is fetched from another replica; store.Intake is one. Errors are fatal.
type Intake interface {
	// Aim says which checkpoint is fetched; false: it cannot be one.
	Aim(m wire.Manifest) (ok bool, err error)
	// Work copies up to that many rows that this replica has itself.
	Work(rows int) error
	// Wants returns the part to ask for; PartNone: none at present.
	Wants() (kind wire.PartKind, position uint64)
	// Take takes the part that is wanted; false: it is another one, or damaged.
	Take(p *wire.CheckpointPart) (ok bool, err error)
	// Complete reports whether all parts are there.
	Complete() bool
	// Done returns how many bytes are there, and how many there will be, about.
	Done() (have, of uint64)
	// Drop removes what was fetched.
	Drop() error
}

const (
	// askTicks without an answer, a part is asked for again: 500 ms.
	askTicks = 10
	// sourceTicks without an answer, another source is believed: 2 s.
	sourceTicks = 40
	// copyRows is how many own rows are copied in a tick: 300,000 a second.
	copyRows = 16 << 10
)

// fetcher is a checkpoint under way to this replica.
type fetcher struct {
	*core
	members *members
	disks   *disks
	// cancelledBytes is the size of target, if its copy was cancelled because it did not fit.
	cancelledBytes uint64
	active         bool
	target         wire.Manifest
	from           uint64 // raft id
	heardAt        uint64 // tick
	askedAt        uint64
	installing     bool
	early          earlyParts
}

// manifestOf returns the manifest of a snapshot message; ok is false if it is none of this program.
func manifestOf(msg *raftpb.Message) (m wire.Manifest, ok bool) {
	s := msg.GetSnapshot()
	m, ok = wire.DecodeManifest(s.GetData())
	meta := s.GetMetadata()
	return m, ok && m.Index > 0 && meta.GetIndex() == m.Index && meta.GetTerm() == m.Term
}

// offered takes raft's snapshot message. It returns false if raft can answer it: this replica has what it offers.
func (f *fetcher) offered(msg *raftpb.Message) bool {
	m, _ := manifestOf(msg)
	if m.Index <= f.commit() {
		return false
	}
	if term, err := f.disk.log.Term(m.Index); err == nil && term == m.Term {
		return false
	}
	if f.options.Intake != nil && (f.cancelledBytes == 0 || f.fits()) && !f.IsLeader() && !f.installing && !(f.active && f.now-f.heardAt <= sourceTicks) {
		f.aim(msg.GetFrom(), m)
	}
	return true
}

// aim begins to fetch a checkpoint, or goes on with another one.
func (f *fetcher) aim(from uint64, m wire.Manifest) {
	ok, err := f.options.Intake.Aim(m)
	if err != nil || !ok {
		f.out.Fail(err)
		f.Counters["bad_messages"]++
		return
	}
	have, of := f.options.Intake.Done()
	f.out.Event(LevelInfo, "fetching a checkpoint", "index", m.Index, "from", uint64(ServerOf(from)), "bytes", of, "there", have, EventKey, EventFetching)
	*f = fetcher{core: f.core, members: f.members, disks: f.disks, active: true, target: m, from: from, heardAt: f.now}
	f.ask()
}

// ask asks for the next part, or says that all are there.
func (f *fetcher) ask() {
	if f.options.Intake.Complete() {
		f.installing, f.out.Install = true, true
		return
	}
	if kind, position := f.options.Intake.Wants(); kind != wire.PartNone {
		f.askedAt = f.now
		f.send(f.from, &wire.CheckpointAsk{
			Shard: f.shardOf(ServerOf(f.from)), From: f.id, Index: f.target.Index, Kind: kind, Position: position, Known: f.disk.known(),
		})
	}
}

// take takes a part of the checkpoint that this replica fetches.
func (f *fetcher) take(m *wire.CheckpointPart) {
	if !f.active || f.installing || m.From != f.from {
		return
	}
	if m.Manifest != f.target { // who has it no more is silent, so that another one's offer is taken
		if m.Kind == wire.PartNone && m.Manifest.Index > f.target.Index {
			f.aim(m.From, m.Manifest)
		}
		return
	}
	f.heardAt = f.now
	f.early.add(m)
	advanced := false
	for f.takeNext() {
		f.Counters["snapshot_parts_taken"]++
		advanced = true
	}
	if advanced {
		f.ask()
	}
}

// takeNext passes on the part that the intake wants, and reports whether it was there and intact.
func (f *fetcher) takeNext() bool {
	p := f.early.remove(f.options.Intake.Wants())
	if p == nil {
		return false
	}
	ok, err := f.options.Intake.Take(p)
	f.out.Fail(err)
	return ok && err == nil
}

func (f *fetcher) tick() {
	if !f.active || f.installing {
		f.early = nil
		return
	}
	if !f.behind() {
		f.overtaken()
		return
	}
	if !f.fits() {
		f.cancel()
		return
	}
	if err := f.options.Intake.Work(copyRows); err != nil {
		f.out.Fail(err)
		return
	}
	if kind, _ := f.options.Intake.Wants(); kind == wire.PartNone {
		f.heardAt = f.now // own rows are being copied: nobody was asked
	}
	if f.now-f.heardAt > pinTicks {
		f.active = false // what is there stays
		return
	}
	if f.askedAt == 0 || f.now-f.askedAt >= askTicks {
		f.ask()
	}
}

// votes reports whether this server is a voter. Its cluster may need it, so it fetches at any cost.
func (f *fetcher) votes() bool { return slices.Contains(f.members.current.Voters, f.id) }

// needBytes returns how much disk space a server that does not vote still needs for a checkpoint.
func (f *fetcher) needBytes() uint64 {
	switch {
	case f.votes() || !f.behind():
		return 0
	case f.active:
		have, of := f.options.Intake.Done()
		return of - min(have, of)
	}
	return f.cancelledBytes
}

// fits reports whether the copy may go on. Running servers may share this server's disk.
func (f *fetcher) fits() bool { return f.votes() || f.disks.hasRoom(f.needBytes()) }

// cancel removes a copy that does not fit. It begins again once there is room for all of it.
func (f *fetcher) cancel() {
	_, f.cancelledBytes = f.options.Intake.Done()
	f.active = false
	f.out.Event(LevelWarn, "cancelled the copy of a checkpoint, because it would fill the disk", "index", f.target.Index, "bytes", f.cancelledBytes)
	f.out.Fail(f.options.Intake.Drop())
}

func (f *fetcher) behind() bool { return !f.IsLeader() && f.commit() < f.target.Index }

// overtaken drops what was fetched: the log has brought it.
func (f *fetcher) overtaken() {
	invariant.Sometimes("replica: caught up from a log while it fetched a checkpoint")
	f.active, f.installing = false, false
	f.out.Fail(f.options.Intake.Drop())
}

// StillBehind reports whether the checkpoint of Output.Install is still ahead of this replica. Since the last part came,
// the log may have brought what it holds: then it is dropped, for a replica does not go back.
func (g *Group) StillBehind() bool {
	behind := g.fetcher.behind()
	if !behind {
		g.fetcher.overtaken()
	}
	return behind
}

// FetchAgain says that what Output.Install was about does not fit together: it is fetched again.
func (g *Group) FetchAgain() { g.fetcher.aim(g.fetcher.from, g.fetcher.target) }
