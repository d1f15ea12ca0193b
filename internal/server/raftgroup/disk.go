package raftgroup

import (
	"fmt"

	"go.etcd.io/raft/v3/tracker"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// Disks fill up. A server whose disk is nearly full tells the others of its shard. Their leader takes nothing new once it cannot do without such
// a server, so that what is under way still finds room. If only a minority is short of room, the cluster goes on as ever: a server whose disk is
// full ends, and the others do not need it.
//
// The copy of a checkpoint must not fill a disk either. A source that is short of room keeps no log
// for it (Needless), and a server that does not vote cancels a copy that does not fit (fetcher.fits).

// scarceBytes free are enough on any disk, a twentieth of it on a smaller one.
const scarceBytes = 2 << 30

// disks is what a replica knows of its shard's disks.
type disks struct {
	free, size uint64                    // bytes; 0, 0: not known
	own        string                    // what is free here, if that is too little; else ""
	told       map[shard.ServerID]scarce // by the others
}

// scarce is the word of a server that its disk is nearly full.
type scarce struct {
	text string
	at   uint64 // tick
}

// hasRoom reports whether the disk is not nearly full after that many more bytes.
func (d *disks) hasRoom(bytes uint64) bool {
	return d.size == 0 || d.free >= min(d.size/20, scarceBytes)+bytes
}

// SetDisk tells how many bytes are free of the disk with this server's data.
func (g *Group) SetDisk(free, size uint64) {
	g.disks.free, g.disks.size = free, size
	text := ""
	if need := g.fetcher.needBytes(); !g.disks.hasRoom(need) {
		text = fmt.Sprintf("server %s has only %d of %d MiB free on its disk", g.options.Server, free>>20, size>>20)
		if need > 0 {
			text += fmt.Sprintf(", too little to fetch a checkpoint of %d MiB", need>>20)
		}
		text += ": free some space"
	}
	before := g.disks.own
	g.disks.own = text
	switch {
	case before == "" && text != "":
		g.out.Event(LevelWarn, "the disk is nearly full", "free_mib", free>>20, "size_mib", size>>20)
		g.tellDisk()
	case before != "" && text == "":
		g.out.Event(LevelWarn, "the disk has enough free space again", "free_mib", free>>20, "size_mib", size>>20)
	}
}

// DiskNearlyFull reports whether this server is short of disk space.
func (g *Group) DiskNearlyFull() bool { return g.disks.own != "" }

// tellDisk tells the others that this server's disk is nearly full. As with an alarm, a reply that nobody asked for needs no message of its own.
// It is said again with each checkpoint, and forgotten once it was not.
func (g *Group) tellDisk() {
	if g.disks.own != "" {
		for _, s := range g.members.others() {
			if g.has(s) || g.inParent(s) { // the parent does not split onto a full disk
				g.out.Send(s, &wire.Reply{Status: wire.StatusBusy, Text: g.disks.own})
			}
		}
	}
	for id, said := range g.disks.told { // order does not show: each is looked at alone
		if g.now-said.at > 2*checkpointEveryTicks {
			delete(g.disks.told, id)
		}
	}
}

// stepDisk takes another server's word that its disk is nearly full.
func (g *Group) stepDisk(from shard.ServerID, m *wire.Reply) {
	if !g.has(from) && !g.planned(from) {
		g.Counters["bad_messages"]++
		return
	}
	g.disks.told[from] = scarce{text: m.Text, at: g.now}
}

// NoRoom says whose disk is nearly full, if this leader needs that server for its majority; else "".
// A voter that is fetching a checkpoint cannot stand in for it.
func (g *Group) NoRoom() string {
	if g.disks.own == "" && len(g.disks.told) == 0 {
		return ""
	}
	why, fit := "", 0
	for _, id := range g.members.current.Voters {
		text := g.disks.told[ServerOf(id)].text
		if id == g.id {
			text = g.disks.own
		}
		switch {
		case text != "":
			why = text
		case g.members.alive(id) && !g.fetches(id):
			fit++
		}
	}
	if why == "" || fit > len(g.members.current.Voters)/2 {
		return ""
	}
	return why + ". Until then, new transfers are refused"
}

// fetches reports whether a member cannot take entries until it has fetched a checkpoint. Only the
// leader and the source of the checkpoint know.
func (g *Group) fetches(id uint64) bool {
	if at, asked := g.feeder.askedAt[id]; asked && g.now-at <= snapshotTicks {
		return true
	}
	if !g.IsLeader() || id == g.id {
		return false
	}
	// Raft leaves StateSnapshot whenever it offers the checkpoint again.
	pr := g.progress(id)
	first, err := g.disk.log.FirstIndex()
	return pr.State == tracker.StateSnapshot || err == nil && pr.Next < first
}
