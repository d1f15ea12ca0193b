package sim

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"raftbank/internal/storage/store"
)

// A server that ran with a corrupt log could forget entries that it has acknowledged, so it must
// refuse to start. However, it must not refuse a disk that has only been through a crash. This file
// damages files and records the damage, so that the checkers can tell the two cases apart.
//
// These files of a data directory matter here (see also internal/storage/store/doc.go):
//
//	IDENTITY, MEMBERS  identify the server and the members of its cluster
//	log-N.seg          the segment of generation N of the Raft log
//	state/, state-N/   state directories, with CHECKPOINT and the files history-N.seg
//	CURRENT            names the state directory in use; without it, that is "state"
//
// A server fetches a peer's checkpoint into a new state directory, and then switches CURRENT to it.
// At startup it reads the current checkpoint, and the log from the generation that the checkpoint
// names. Detectable damage to these files is fatal: the server must refuse to start.

// wipe empties the disk, as if it had been swapped for a new one.
func (d *disk) wipe() {
	d.release()
	d.names, d.durableNames, d.pending = map[string]*inode{}, map[string]*inode{}, nil
	d.dirs = map[string]bool{"/": true}
	d.tables = map[string]*store.MemoryTable{}
	d.damages, d.historyDamaged = nil, false
}

// diskCopy is a copy of a data directory.
type diskCopy struct {
	files  map[string][]byte
	dirs   map[string]bool // includes empty directories
	tables map[string]*store.MemoryTable
}

// copy returns the current files, including unsynced writes, and the tables as last flushed.
func (d *disk) copy() diskCopy {
	files := map[string][]byte{}
	for name, n := range d.names { // order does not matter: it fills a map
		files[name] = bytes.Clone(n.data)
	}
	tables := map[string]*store.MemoryTable{}
	for name, t := range d.tables { // order does not matter: it fills a map
		tables[name] = t.Flushed()
	}
	return diskCopy{files, maps.Clone(d.dirs), tables}
}

// restore replaces the disk's content with a copy.
func (d *disk) restore(c diskCopy) {
	d.wipe()
	d.tables, d.dirs = c.tables, maps.Clone(c.dirs)
	for name, data := range c.files { // order does not matter: it fills maps
		n := &inode{data: data, durableSize: int64(len(data))}
		d.names[name], d.durableNames[name] = n, n
	}
}

// damage records what a fault did to a file, so that the checkers can tell whether a server may, or
// must, refuse its disk.
type damage struct {
	fault         fault
	name          string
	node          *inode // nil if the file was deleted
	before, after []byte // the file's content
	// fatal is set if the server reads the damaged part whenever it starts, and can detect the
	// damage. It must then refuse to start.
	fatal bool
}

// damaged returns damage that is still on the disk, or nil. A server may refuse such a disk. Damage
// ends when the data is durably overwritten or removed.
func (d *disk) damaged() *damage {
	for _, x := range d.damages {
		if d.stillHas(x) {
			return x
		}
	}
	return nil
}

// fatal returns damage that must make the server refuse to start, or nil.
func (d *disk) fatal() *damage {
	for _, x := range d.damages {
		if x.fatal && d.stillHas(x) {
			return x
		}
	}
	return nil
}

// forgetHarmlessDamage is called once a server has opened its checkpoint and its log. It forgets
// two kinds of damage, which no longer justify a refusal of the disk.
//
// The first is a deleted file that the server has managed to start without. The server does not
// need log segments from before its checkpoint, and it rewrites the history after the checkpoint
// when it replays the log. The second is any damage in a state directory older than the current
// directory, which the server removes unread.
//
// Damage in a newer state directory still counts: the server is fetching a checkpoint into it, and
// may read it later.
func (d *disk) forgetHarmlessDamage() {
	current := d.currentState()
	d.damages = slices.DeleteFunc(d.damages, func(x *damage) bool {
		state := stateOf(x.name)
		return state != "" && stateBefore(state, current) || x.node == nil && (state == "" || state == current)
	})
}

// stateOf returns the state directory that contains a file, or "" for a top-level file.
func stateOf(name string) string {
	if dir := path.Dir(name); dir != dataDir {
		return dir
	}
	return ""
}

// stateBefore reports whether state directory a is older than b. The first is named "state", and
// later ones have a number, as in "state-0000000003".
func stateBefore(a, b string) bool { return len(a) < len(b) || len(a) == len(b) && a < b }

// stillHas reports whether the damage is on the disk, or could return after a power failure.
func (d *disk) stillHas(x *damage) bool {
	n := d.names[x.name]
	if x.node == nil {
		// The file was deleted. An empty file counts as still missing, because a starting server
		// may create the file and then fail because it has no content.
		return d.dirs[path.Dir(x.name)] && (n == nil || len(n.data) == 0)
	}
	if n != x.node && d.durableNames[x.name] != x.node {
		return false // the file was durably removed or replaced
	}
	if len(x.node.data) == len(x.after) && len(x.after) < len(x.before) {
		return true // the file is still truncated
	}
	// Look for a corrupted byte that has not been durably overwritten.
	for i, was := range x.before {
		if bad := at(x.after, i); bad != was && x.node.mayHaveByte(i, bad) {
			return true
		}
	}
	return false
}

// mayHaveByte reports whether byte i has the value now, or could have it after a power failure.
func (n *inode) mayHaveByte(i int, value byte) bool {
	sector, within := int64(i/sectorBytes), i%sectorBytes
	old, written := n.old[sector]
	lost, failed := n.lost[sector]
	return at(n.data, i) == value || written && at(old, within) == value || failed && at(lost, within) == value
}

// at returns b[i], or 0 if i is past the end.
func at(b []byte, i int) byte {
	if i < len(b) {
		return b[i]
	}
	return 0
}

// damageLog damages a log block that is known to be synced (see provenBlocks). generation is the
// first segment that the server reads at startup, and damageLog prefers the segments from there on.
// Older segments are read only for lagging peers, so damage to them is not fatal.
func (d *disk) damageLog(f fault, generation uint64) {
	var read, others []string
	for _, name := range slices.Sorted(maps.Keys(d.names)) {
		switch g, ok := segmentOf(name); {
		case !ok || len(provenBlocks(d.names[name].data, d.names[name])) == 0:
		case g >= generation:
			read = append(read, name)
		default:
			others = append(others, name)
		}
	}
	from := read
	if len(read) == 0 || len(others) > 0 && d.rng.chance(0.2) {
		from = others
	}
	if len(from) == 0 {
		return
	}
	name := pick(d.rng, from)
	n := d.names[name]
	before := bytes.Clone(n.data)
	if d.damageIn(n.data, n, f) {
		g, _ := segmentOf(name)
		d.countFault(f)
		d.damages = append(d.damages, &damage{f, name, n, before, bytes.Clone(n.data), g >= generation})
	}
}

// damageIn applies f to a proven block in data, which is the content of segment n or a reader's
// copy of it. It reports whether the block itself has changed; its padding does not count.
func (d *disk) damageIn(data []byte, n *inode, f fault) bool {
	blocks := provenBlocks(data, n)
	if len(blocks) == 0 {
		return false
	}
	b := pick(d.rng, blocks)
	at := b.from + d.rng.IntN(b.to-b.from)
	first := at / sectorBytes * sectorBytes
	sector := data[first:][:sectorBytes]
	before := bytes.Clone(sector)
	switch f {
	case faultStale:
		clear(sector)
	case faultMisdirect:
		from := pick(d.rng, blocks).from / sectorBytes * sectorBytes
		copy(sector, data[from:][:sectorBytes])
		if bytes.Equal(sector, before) {
			clear(sector)
		}
	default:
		data[at] ^= 1 << d.rng.IntN(8)
	}
	end := min(b.to-first, sectorBytes)
	return !bytes.Equal(sector[:end], before[:end])
}

// segmentOf returns the generation of a log segment: 7 for "log-0000000007.seg".
func segmentOf(name string) (generation uint64, ok bool) {
	digits, ok := strings.CutPrefix(path.Base(name), "log-")
	if !ok {
		return 0, false
	}
	if digits, ok = strings.CutSuffix(digits, ".seg"); !ok {
		return 0, false
	}
	generation, err := strconv.ParseUint(digits, 10, 64)
	return generation, err == nil
}

// block is the byte range [from, to) of a block in a segment, without the padding of its last
// sector. synced is the offset up to which the segment was synced, according to the block's header.
type block struct{ from, to, synced int }

// These constants mirror the format of package raftlog. A segment's header contains the identity of
// the data directory, and the checksum of that identity seeds the checksum of every block.
const (
	blockMagic      = "RBLK"
	blockHeadBytes  = 40
	identityAt      = 12
	identityEnd     = identityAt + 28
	generationAt    = 44
	blockLengthAt   = 32
	blockSyncedAt   = 24
	generationBytes = 8
)

// provenBlocks returns the blocks of a segment in which a server can tell damage from a torn write.
// Each block's header says how far the segment had been synced when the block was written. If the
// last durable block says 2048, the blocks before offset 2048 are proven: they cannot be torn, so a
// wrong checksum there means damage.
//
// The last block is never proven. Damage to it is a separate fault (lastblock.go).
func provenBlocks(segment []byte, n *inode) []block {
	blocks := durableBlocks(segment, n)
	if len(blocks) == 0 {
		return nil
	}
	proven := blocks[len(blocks)-1].synced
	return slices.DeleteFunc(blocks, func(b block) bool { return b.from >= proven })
}

// durableBlocks returns a segment's blocks up to the first that is damaged or not durable.
func durableBlocks(segment []byte, n *inode) []block {
	if len(segment) < 2*sectorBytes {
		return nil
	}
	le, table := binary.LittleEndian, crc32.MakeTable(crc32.Castagnoli)
	seed := crc32.Checksum(segment[identityAt:identityEnd], table)
	var blocks []block
	for from := sectorBytes; from+sectorBytes <= len(segment); {
		raw := segment[from:]
		length := int64(le.Uint32(raw[blockLengthAt:]))
		// A block begins with the magic (4 bytes), its checksum (4 bytes) and the generation.
		// Segment files are reused, so a block of another generation is a leftover.
		if string(raw[:4]) != blockMagic || !bytes.Equal(raw[8:][:generationBytes], segment[generationAt:][:generationBytes]) ||
			length > int64(len(raw)-blockHeadBytes) {
			break
		}
		end := blockHeadBytes + int(length)
		if crc32.Update(seed, table, raw[8:end]) != le.Uint32(raw[4:]) || !n.isRangeDurable(from, from+end) {
			break
		}
		blocks = append(blocks, block{from, from + end, int(le.Uint64(raw[blockSyncedAt:]))})
		from += (end + sectorBytes - 1) / sectorBytes * sectorBytes
	}
	return blocks
}

// isRangeDurable reports whether all sectors of the byte range [from, to) are durable.
func (n *inode) isRangeDurable(from, to int) bool {
	for s := int64(from / sectorBytes); s*sectorBytes < int64(to); s++ {
		_, unsynced := n.old[s]
		_, failed := n.lost[s]
		if unsynced || failed {
			return false
		}
	}
	return true
}

// damageFile truncates, zeroes or deletes a random file. It skips temporary files, which a server
// removes at startup anyway, and stored sums, whose damage never justifies a refusal (sums.go).
// generation is the first log segment that the server reads at startup.
func (d *disk) damageFile(f fault, generation uint64) {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(d.names)), func(name string) bool { return strings.HasSuffix(name, ".tmp") || isSumsFile(name) })
	name := pick(d.rng, names)
	n := d.names[name]
	x := &damage{fault: f, name: name, node: n, before: bytes.Clone(n.data), fatal: d.fatalIn(name, f, generation)}
	d.historyDamaged = d.historyDamaged || strings.HasPrefix(path.Base(name), "history-")
	switch f {
	case faultMissing:
		x.node = nil
		delete(d.names, name)
		delete(d.durableNames, name)
	case faultTruncate:
		if len(n.data) == 0 {
			return
		}
		n.data = n.data[:d.rng.IntN(len(n.data))]
		n.durableSize = min(n.durableSize, int64(len(n.data)))
	default:
		clear(n.data)
	}
	if x.after = bytes.Clone(n.data); x.node == nil || !bytes.Equal(x.before, x.after) {
		d.countFault(f)
		d.damages = append(d.damages, x)
	}
}

// fatalIn reports whether fault f in the named file must prevent the server from starting. This
// applies to IDENTITY, MEMBERS, CURRENT, the current state's CHECKPOINT, and the segments of the
// given generation and later. However, a server need not notice the absence of CURRENT, CHECKPOINT
// or a segment without proven blocks.
func (d *disk) fatalIn(name string, f fault, generation uint64) bool {
	g, segment := segmentOf(name)
	switch {
	case segment && f == faultMissing:
		n := d.names[name]
		return g >= generation && len(provenBlocks(n.data, n)) > 0
	case segment:
		return g >= generation
	case f == faultMissing:
		return name == dataDir+"/IDENTITY" || name == dataDir+"/MEMBERS"
	}
	return name == dataDir+"/IDENTITY" || name == dataDir+"/MEMBERS" || name == dataDir+"/CURRENT" || name == d.currentState()+"/CHECKPOINT"
}

// currentState returns the state directory that the server would load at startup.
func (d *disk) currentState() string {
	current := d.names[dataDir+"/CURRENT"]
	if current == nil || len(current.data) < generationAt+generationBytes {
		return dataDir + "/state"
	}
	return fmt.Sprintf("%s/state-%010d", dataDir, binary.LittleEndian.Uint64(current.data[generationAt:]))
}
