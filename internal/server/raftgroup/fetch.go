package raftgroup

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/wire"
	"raftbank/internal/support/invariant"
)

// When the leader's log no longer has the next entry that a replica needs, raft sends the replica a
// snapshot message. Its data is only the manifest of a checkpoint, and the message is not stepped.
// Instead:
//
//  1. The replica fetches the checkpoint part by part. It requests one part at a time, and the
//     source sends several ahead (see stream).
//  2. The caller verifies the complete checkpoint, and installs it atomically and durably.
//  3. The caller creates a new Group that starts from the checkpoint.
//  4. The new Group reports its checkpoint as usual, and the leader treats that as the
//     acknowledgement (see acknowledge).
//
// Raft could restore the snapshot into the running node. Starting a new Group has the same effect,
// and needs no second way to replace a replica's state.
//
// Until the installation, the old state stays in place and in use. The fetched rows survive a
// restart and a change of the source or the checkpoint, so the next fetch continues from them.

// Intake stores a checkpoint while it is fetched from another replica. store.Intake implements it.
// Errors are fatal.
type Intake interface {
	// Aim selects the checkpoint to fetch. ok is false if the manifest is invalid.
	Aim(m wire.Manifest) (ok bool, err error)
	// Work copies up to the given number of rows from this replica's own history, so that they need
	// not be fetched.
	Work(rows int) error
	// Wants returns the next part to request, or PartNone if there is none at present.
	Wants() (kind wire.PartKind, position uint64)
	// Take stores a part. ok is false if the part is damaged, or is not the one that Wants returns.
	Take(p *wire.CheckpointPart) (ok bool, err error)
	// Complete reports whether all parts have been stored.
	Complete() bool
	// Done returns the number of bytes stored so far, and the approximate total.
	Done() (have, of uint64)
	// Drop removes what was fetched.
	Drop() error
}

const (
	// askTicks is the timeout after which a request for a part is repeated: 500 ms.
	askTicks = 10
	// sourceTicks is how long the source must be silent before another offer is accepted: 2 s.
	sourceTicks = 40
	// copyRows is how many local rows are copied per tick: about 300,000 per second.
	copyRows = 16 << 10
)

// fetcher is the receiving side of a checkpoint transfer, and feed.go has the sending side.
type fetcher struct {
	*core
	members *members
	disks   *disks
	// cancelledBytes is the size of target, if its copy was cancelled because it did not fit.
	cancelledBytes uint64
	active         bool // target is being fetched
	target         wire.Manifest
	from           uint64 // raft id of the source
	heardAt        uint64 // tick of the source's last answer about target
	askedAt        uint64 // tick of the last request; 0 before the first
	installing     bool   // target is complete, and Output.Install was set
	early          earlyParts
}

// manifestOf returns the manifest in a snapshot message. ok is false if it is malformed, or does
// not match the message's metadata.
func manifestOf(msg *raftpb.Message) (m wire.Manifest, ok bool) {
	s := msg.GetSnapshot()
	m, ok = wire.DecodeManifest(s.GetData())
	meta := s.GetMetadata()
	return m, ok && m.Index > 0 && meta.GetIndex() == m.Index && meta.GetTerm() == m.Term
}

// stepOffer processes raft's snapshot message, and starts a fetch if it can. It returns false if
// this replica already has the checkpoint's last entry. The message should then be stepped, because
// raft answers it without restoring anything.
func (f *fetcher) stepOffer(msg *raftpb.Message) bool {
	m, _ := manifestOf(msg)
	if m.Index <= f.commit() {
		return false
	}
	if term, err := f.disk.log.Term(m.Index); err == nil && term == m.Term {
		return false
	}
	canStore := f.options.Intake != nil && (f.cancelledBytes == 0 || f.fits())
	hasLiveSource := f.active && f.now-f.heardAt <= sourceTicks
	if canStore && !hasLiveSource && !f.IsLeader() && !f.installing {
		f.start(msg.GetFrom(), m)
	}
	return true
}

// start begins to fetch a checkpoint from a source, in place of any fetch in progress.
func (f *fetcher) start(from uint64, m wire.Manifest) {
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

// ask requests the next part, or sets Output.Install if the checkpoint is complete.
func (f *fetcher) ask() {
	if f.options.Intake.Complete() {
		f.installing, f.out.Install = true, true
		return
	}
	if kind, position := f.options.Intake.Wants(); kind != wire.PartNone {
		f.askedAt = f.now
		f.send(f.from, &wire.CheckpointAsk{
			Shard: f.shardOf(ServerOf(f.from)), From: f.id, Index: f.target.Index, Kind: kind, Position: position, Known: f.disk.lastApplied(),
		})
	}
}

// stepPart processes a part from the source.
func (f *fetcher) stepPart(m *wire.CheckpointPart) {
	if !f.active || f.installing || m.From != f.from {
		return
	}
	// The source no longer has the target. Switch to its checkpoint if that is newer. Otherwise
	// leave heardAt as it is, so that another replica's offer is accepted soon.
	if m.Manifest != f.target {
		if m.Kind == wire.PartNone && m.Manifest.Index > f.target.Index {
			f.start(m.From, m.Manifest)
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

// takeNext passes the next wanted part to the intake, and reports whether that part had arrived and
// was intact.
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
		f.dropOvertaken()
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
		f.heardAt = f.now // local rows are being copied, so no answer is expected
	}
	if f.now-f.heardAt > pinTicks {
		f.active = false // the intake keeps what was fetched, for the next offer
		return
	}
	if f.askedAt == 0 || f.now-f.askedAt >= askTicks {
		f.ask()
	}
}

// isVoter reports whether this server is a voter. Its cluster may need it, so a voter fetches a
// checkpoint even if the disk is nearly full.
func (f *fetcher) isVoter() bool { return slices.Contains(f.members.current.Voters, f.id) }

// needBytes returns how much disk space the fetch still needs. It is always 0 for a voter.
func (f *fetcher) needBytes() uint64 {
	switch {
	case f.isVoter() || !f.behind():
		return 0
	case f.active:
		have, of := f.options.Intake.Done()
		return of - min(have, of)
	}
	return f.cancelledBytes
}

// fits reports whether there is enough disk space to continue the fetch. Filling the disk could
// stop other servers that share it.
func (f *fetcher) fits() bool { return f.isVoter() || f.disks.hasSpace(f.needBytes()) }

// cancel removes a copy that does not fit. The fetch starts again once there is space for all of
// it.
func (f *fetcher) cancel() {
	_, f.cancelledBytes = f.options.Intake.Done()
	f.active = false
	f.out.Event(LevelWarn, "cancelled the copy of a checkpoint, because it would fill the disk", "index", f.target.Index, "bytes", f.cancelledBytes)
	f.out.Fail(f.options.Intake.Drop())
}

func (f *fetcher) behind() bool { return !f.IsLeader() && f.commit() < f.target.Index }

// dropOvertaken ends the fetch and removes its data, because the replica has caught up from a log.
func (f *fetcher) dropOvertaken() {
	invariant.Sometimes("replica: caught up from a log while it fetched a checkpoint")
	f.active, f.installing = false, false
	f.out.Fail(f.options.Intake.Drop())
}

// StillBehind reports whether the checkpoint of Output.Install is still ahead of this replica. The
// caller must check this just before it installs the checkpoint, because the replica may have
// caught up from a log since the last part arrived. In that case the checkpoint is dropped:
// installing it would move the replica backwards.
func (g *Group) StillBehind() bool {
	behind := g.fetcher.behind()
	if !behind {
		g.fetcher.dropOvertaken()
	}
	return behind
}

// FetchAgain restarts the fetch. The caller calls it if the checkpoint of Output.Install turns out
// to be inconsistent.
func (g *Group) FetchAgain() { g.fetcher.start(g.fetcher.from, g.fetcher.target) }
