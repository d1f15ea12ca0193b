package raftgroup

import (
	"fmt"

	"go.etcd.io/raft/v3/tracker"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// A server whose disk is nearly full warns the other servers of its shard. If the leader needs such
// a server for its majority, it refuses new transfers, so that the remaining space, the reserve, is
// left for those in progress. Captures and releases may use its first half. If only a minority is
// short of space, the cluster continues normally: a server whose disk fills up stops, and the others
// do not need it.
//
// Copying a checkpoint must not fill a disk either. A source that is short of space does not retain
// its log for the receiver (CompactionLimits), and a receiver that is not a voter cancels a copy
// that does not fit (fetcher.fits).

// A disk is nearly full if less than minFreeBytes and less than a twentieth of it are free.
const minFreeBytes = 2 << 30

// disks is what a replica knows about the free space on its own disk and those of its peers.
type disks struct {
	// free and size describe this server's disk, in bytes. Both are 0 until SetDisk is called.
	free, size uint64
	// own is this server's warning, or "" if its disk has enough space.
	own string
	// hasReserve is as in diskWarning, for own.
	hasReserve bool
	// warnings has the latest warning of each peer, until it expires.
	warnings map[shard.ServerID]diskWarning
}

// diskWarning is a peer's report that its disk is nearly full.
type diskWarning struct {
	text string
	// hasReserve is set while at least half of the reserve is free.
	hasReserve bool
	at         uint64 // tick of arrival
}

// reserveBytes returns the free space below which the disk is nearly full.
func (d *disks) reserveBytes() uint64 { return min(d.size/20, minFreeBytes) }

// hasSpace reports whether that many more bytes can be written before the disk is nearly full.
func (d *disks) hasSpace(bytes uint64) bool {
	return d.size == 0 || d.free >= d.reserveBytes()+bytes
}

// SetDisk records the free and total bytes of the disk that has this server's data.
func (g *Group) SetDisk(free, size uint64) {
	g.disks.free, g.disks.size = free, size
	text := ""
	need := g.fetcher.needBytes()
	if !g.disks.hasSpace(need) {
		text = fmt.Sprintf("server %s has only %d of %d MiB free on its disk", g.options.Server, free>>20, size>>20)
		if need > 0 {
			text += fmt.Sprintf(", too little to fetch a checkpoint of %d MiB", need>>20)
		}
		text += ": free some space"
	}
	before, hadReserve := g.disks.own, g.disks.hasReserve
	g.disks.own = text
	g.disks.hasReserve = free >= g.disks.reserveBytes()/2+need
	switch {
	case before == "" && text != "":
		g.out.Event(LevelWarn, "the disk is nearly full", "free_mib", free>>20, "size_mib", size>>20)
		g.broadcastDiskWarning()
	case before != "" && text == "":
		g.out.Event(LevelWarn, "the disk has enough free space again", "free_mib", free>>20, "size_mib", size>>20)
	case g.disks.hasReserve != hadReserve:
		g.broadcastDiskWarning()
	}
}

// DiskNearlyFull reports whether this server is short of disk space.
func (g *Group) DiskNearlyFull() bool { return g.disks.own != "" }

// broadcastDiskWarning sends this server's warning, if it has one, and expires those of its peers.
// It runs every checkpointEveryTicks. Warnings are never withdrawn: they expire when they are no
// longer repeated.
func (g *Group) broadcastDiskWarning() {
	if g.disks.own != "" {
		for _, s := range g.members.others() {
			if g.inCluster(s) || g.inParent(s) { // the parent does not split onto a full disk
				g.out.Send(s, &wire.DiskWarning{Text: g.disks.own, HasReserve: g.disks.hasReserve})
			}
		}
	}
	for id, said := range g.disks.warnings { // order does not matter: each is looked at alone
		if g.now-said.at > 2*checkpointEveryTicks {
			delete(g.disks.warnings, id)
		}
	}
}

// stepDisk records a peer's warning that its disk is nearly full.
func (g *Group) stepDisk(from shard.ServerID, m *wire.DiskWarning) {
	if !g.inCluster(from) && !g.planned(from) {
		g.Counters["bad_messages"]++
		return
	}
	g.disks.warnings[from] = diskWarning{text: m.Text, hasReserve: m.HasReserve, at: g.now}
}

// OutOfSpace returns the reason to refuse new transfers if the leader needs a server with a nearly
// full disk for its majority, and otherwise "".
func (g *Group) OutOfSpace() string {
	if g.disks.own == "" && len(g.disks.warnings) == 0 {
		return ""
	}
	why := g.shortageOfMajority(false)
	if why == "" {
		return ""
	}
	return why + ". Until then, new transfers are refused"
}

// HasReserve reports whether the leader has a majority without the servers that have used up half
// of their reserve.
func (g *Group) HasReserve() bool { return g.shortageOfMajority(true) == "" }

// shortageOfMajority returns the warning of a server that is short of space and that the leader needs
// for its majority, or "". With useReserve, a server is not short while it has half of its reserve.
// Voters that are down or need a checkpoint cannot take that server's place in the majority.
func (g *Group) shortageOfMajority(useReserve bool) string {
	why, fit := "", 0
	for _, id := range g.members.current.Voters {
		w := g.disks.warnings[ServerOf(id)]
		if id == g.id {
			w = diskWarning{text: g.disks.own, hasReserve: g.disks.hasReserve}
		}
		switch {
		case w.text != "" && !(useReserve && w.hasReserve):
			why = w.text
		case g.members.alive(id) && !g.needsCheckpoint(id):
			fit++
		}
	}
	if fit > len(g.members.current.Voters)/2 {
		return ""
	}
	return why
}

// needsCheckpoint reports whether a member cannot accept entries until it has fetched a checkpoint.
// Only the leader and the source of the checkpoint can know this.
func (g *Group) needsCheckpoint(id uint64) bool {
	if at, asked := g.feeder.askedAt[id]; asked && g.now-at <= snapshotTicks {
		return true
	}
	if !g.IsLeader() || id == g.id {
		return false
	}
	// The state alone is not enough: raft leaves StateSnapshot briefly each time that it offers the
	// checkpoint again.
	pr := g.progress(id)
	first, err := g.disk.log.FirstIndex()
	return pr.State == tracker.StateSnapshot || err == nil && pr.Next < first
}
