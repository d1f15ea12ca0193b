package ledger

import (
	"crypto/sha256"
	"encoding/binary"
	"hash"
	"hash/crc32"

	"github.com/cespare/xxhash/v2"

	"raftbank/internal/support/codec"
)

// HashPoint is what replicas compare to detect divergence. At the same Index, they must have the
// same state hash and the same chain.
type HashPoint struct {
	Index uint64
	State uint64
	Chain [32]byte
}

// A state keeps a HashPoint for the last keptPoints indexes that are multiples of pointEvery, so
// that replicas at different indexes still have one in common.
const (
	pointEvery = 64
	keptPoints = 1024
)

// pointSize is the size in bytes of an encoded HashPoint.
const pointSize = 8 + 8 + 32

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// chain is a running hash of all applied entries: their indexes, terms, bytes and result codes.
//
// It detects replicas that have diverged by accident. It is no evidence against tampering, which
// signed checkpoints provide. So from LevelSafeguards on, SHA-256 covers only the XXH64 of an
// entry's bytes: on a processor without SHA instructions, hashing all of them would take an eighth of
// a server's time.
type chain struct {
	crc uint32
	sum [32]byte
	// points is trimmed to the newest keptPoints whenever it reaches twice that length.
	points []HashPoint

	sha    hash.Hash
	buf    []byte
	digest [8]byte // of the entry's bytes
}

// extend adds one entry. data is empty for an entry without a payload. level is the shard's format
// level after the entry.
func (c *chain) extend(id EntryID, data []byte, results []Result, level uint32) {
	if level >= LevelSafeguards {
		data = binary.LittleEndian.AppendUint64(c.digest[:0], xxhash.Sum64(data))
	}
	if c.sha == nil {
		c.sha = sha256.New()
	}
	head := binary.LittleEndian.AppendUint64(c.buf[:0], id.Index)
	head = binary.LittleEndian.AppendUint64(head, id.Term)
	codes := head
	for i := range results {
		codes = append(codes, byte(results[i].Code), byte(results[i].State), byte(results[i].Reason))
	}
	c.buf = codes
	head, codes = codes[:16], codes[16:]

	c.sha.Reset()
	c.sha.Write(c.sum[:])
	c.sha.Write(head)
	c.sha.Write(data)
	c.sha.Write(codes)
	c.sha.Sum(c.sum[:0])
	c.crc = crc32.Update(c.crc, castagnoli, head)
	c.crc = crc32.Update(c.crc, castagnoli, data)
	c.crc = crc32.Update(c.crc, castagnoli, codes)
}

// note adds a hash point for the current chain.
func (c *chain) note(index, state uint64) {
	if len(c.points) == 2*keptPoints {
		c.points = append(c.points[:0], c.points[keptPoints:]...)
	}
	c.points = append(c.points, HashPoint{Index: index, State: state, Chain: c.sum})
}

// kept returns the newest points, oldest first.
func (c *chain) kept() []HashPoint {
	return c.points[max(0, len(c.points)-keptPoints):]
}

// appendTo encodes, with sizes in bytes: CRC 4, chain 32, number of hash points 4, hash points.
func (c *chain) appendTo(b []byte) []byte {
	b = binary.LittleEndian.AppendUint32(b, c.crc)
	b = append(b, c.sum[:]...)
	points := c.kept()
	b = binary.LittleEndian.AppendUint32(b, uint32(len(points)))
	for i := range points {
		b = binary.LittleEndian.AppendUint64(b, points[i].Index)
		b = binary.LittleEndian.AppendUint64(b, points[i].State)
		b = append(b, points[i].Chain[:]...)
	}
	return b
}

// decode reads what appendTo wrote. applied is the state's applied index, which no point may
// exceed.
func (c *chain) decode(r *codec.Reader, applied uint64) {
	c.crc = r.Uint32()
	r.Fill(c.sum[:])
	n := r.Count(pointSize)
	if n > keptPoints {
		r.Invalid("too many hash points")
		return
	}
	last := uint64(0)
	for range n {
		p := HashPoint{Index: r.Uint64(), State: r.Uint64()}
		r.Fill(p.Chain[:])
		if p.Index <= last || p.Index > applied || p.Index%pointEvery != 0 {
			r.Invalid("hash points are out of order")
			return
		}
		last = p.Index
		c.points = append(c.points, p)
	}
}
