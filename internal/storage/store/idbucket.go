package store

import (
	"crypto/sha256"
	"encoding/binary"
	"hash/crc32"
	"math/bits"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/invariant"
)

// Scattered ids, such as hashes of text and random UUIDs, are stored in buckets. Pebble's cost is
// mostly per key, so many ids share one key: a hash of the id selects the bucket, and each run
// appends its entries to the bucket's value without reading it. An entry is a fingerprint of the id
// and the position of its row. It only names a candidate; the row decides whether it is the id.
//
// Buckets must not grow without bound, so they come in tiers. When one tier is full, later runs go
// to the next, which has four times as many buckets. A lookup consults every tier.
const (
	bucketPrefix = 'j'
	// receiptBucket takes the place of the bucket number in the key of a receipt.
	receiptBucket = 1<<32 - 1

	entryBytes      = 8
	fingerprintBits = 24
	positionBits    = 8*entryBytes - fingerprintBits
	// tierGrowthBits is how many more bits a bucket number has than in the tier before.
	tierGrowthBits = 2
)

// BucketLayout is the shape of the buckets of scattered ids. The zero value selects the default,
// whose first tier holds 67 million ids. Tests and the simulator use smaller ones.
type BucketLayout struct {
	// Bits is the base 2 logarithm of the number of buckets in the first tier. Default 14.
	Bits uint8
	// FillBits is the base 2 logarithm of the average number of ids in a full bucket. Default 12.
	FillBits uint8
}

func (l BucketLayout) orDefault() BucketLayout {
	if l == (BucketLayout{}) {
		return BucketLayout{Bits: 14, FillBits: 12}
	}
	return l
}

func (l BucketLayout) valid() bool { return l.Bits >= 1 && l.Bits <= 20 && l.FillBits <= 20 }

// bits returns the length of a tier's bucket numbers.
func (l BucketLayout) bits(tier int) int { return int(l.Bits) + tierGrowthBits*tier }

// bucket returns the bucket of a hash in a tier.
func (l BucketLayout) bucket(tier int, hash uint64) uint32 {
	return uint32(hash >> (64 - l.bits(tier)))
}

// capacity returns how many ids a full tier holds.
func (l BucketLayout) capacity(tier int) uint64 { return 1 << (l.bits(tier) + int(l.FillBits)) }

// tiers returns how many tiers are in use when the buckets hold n ids.
func (l BucketLayout) tiers(n uint64) int {
	tiers := 0
	for room := uint64(0); room < n; tiers++ {
		room += l.capacity(tiers)
	}
	return tiers
}

// bucketHash is the hash that assigns ids to buckets. It is part of the format. Its key comes from
// the identity of the data directory, so ids that collide on one server do not collide on another.
type bucketHash [4]uint64

func newBucketHash(id datadir.Identity) (h bucketHash) {
	key := sha256.Sum256(id.AppendTo([]byte("raftbank id buckets")))
	for i := range h {
		h[i] = binary.LittleEndian.Uint64(key[8*i:])
	}
	return h
}

func (h *bucketHash) of(id *ledger.TransferID) uint64 {
	hi, lo := bits.Mul64(binary.LittleEndian.Uint64(id[:8])^h[0], binary.LittleEndian.Uint64(id[8:])^h[1])
	hi, lo = bits.Mul64(hi^h[2], lo^h[3])
	return hi ^ lo
}

func fingerprint(hash uint64) uint32 { return uint32(hash) & (1<<fingerprintBits - 1) }

// bucketKey appends the key of a bucket to b.
func bucketKey(b []byte, tier int, bucket uint32) []byte {
	return binary.BigEndian.AppendUint32(append(b, bucketPrefix, byte(tier)), bucket)
}

// bucketOfKey returns the bucket number in a key that bucketKey made.
func bucketOfKey(key []byte) uint32 { return binary.BigEndian.Uint32(key[2:]) }

// checkBucket rejects a value that is not a list of entries.
func checkBucket(value []byte) error {
	if len(value)%entryBytes != 0 {
		return datadir.Damaged("id index", "contains a truncated bucket of ids (%d bytes)", len(value))
	}
	return nil
}

// firstEntry decodes the entry at the beginning of a bucket's value.
func firstEntry(value []byte) (fingerprint uint32, position uint64) {
	e := binary.LittleEndian.Uint64(value)
	return uint32(e >> positionBits), e & (1<<positionBits - 1)
}

// hashedID is a scattered id on its way into a bucket.
type hashedID struct{ hash, position uint64 }

// sortByBucket copies from into to, which is as long, ordered by the first bucketBits bits of the
// hashes. The order within a bucket is preserved.
func sortByBucket(to, from []hashedID, bucketBits int) {
	const digitBits = 16
	digit := min(bucketBits, digitBits)
	next := make([]uint32, 1<<digit+1) // where the next id with each first digit goes
	for i := range from {
		next[from[i].hash>>(64-digit)+1]++
	}
	for i := 1; i < len(next); i++ {
		next[i] += next[i-1]
	}
	for _, e := range from {
		d := e.hash >> (64 - digit)
		to[next[d]] = e
		next[d]++
	}
	if digit == bucketBits {
		return
	}
	start := uint32(0)
	for _, end := range next[:1<<digit] {
		slices.SortStableFunc(to[start:end], func(a, b hashedID) int {
			return int(a.hash>>(64-bucketBits)) - int(b.hash>>(64-bucketBits))
		})
		start = end
	}
}

// bucketRun is the scattered ids of one run.
type bucketRun struct {
	layout BucketLayout
	tier   int
	ids    []hashedID // ordered by bucket
}

// write appends the ids to their buckets, together with a receipt for the run.
//
// A restart repeats the runs that were written after the last checkpoint. Appending them again
// would be correct, but a server that keeps crashing would fill its buckets with copies. So a run
// is skipped if the table has its receipt.
func (r *bucketRun) write(table Table) error {
	if len(r.ids) == 0 {
		return nil
	}
	receipt := r.receipt()
	_, written, err := table.Get(receipt, nil)
	if err != nil {
		return err
	}
	if written {
		invariant.Sometimes("storage: skipped a run of ids that was written before a restart")
		return nil
	}
	return table.Append(func(yield func(key, value []byte) bool) {
		if r.buckets(yield) {
			yield(receipt, nil)
		}
	})
}

// buckets yields the entries for each bucket. It returns false if yield did.
func (r *bucketRun) buckets(yield func(key, value []byte) bool) bool {
	var key, value []byte
	for ids := r.ids; len(ids) > 0; {
		bucket := r.layout.bucket(r.tier, ids[0].hash)
		for value = value[:0]; len(ids) > 0 && r.layout.bucket(r.tier, ids[0].hash) == bucket; ids = ids[1:] {
			value = binary.LittleEndian.AppendUint64(value, uint64(fingerprint(ids[0].hash))<<positionBits|ids[0].position)
		}
		if key = bucketKey(key[:0], r.tier, bucket); !yield(key, value) {
			return false
		}
	}
	return true
}

// receipt returns a key that identifies the run by its tier, its size, the position of its first
// entry and two independent checksums of everything that it writes.
func (r *bucketRun) receipt() []byte {
	var castagnoli, ieee uint32
	var record []byte
	r.buckets(func(key, value []byte) bool {
		record = append(append(record[:0], key...), value...)
		castagnoli, ieee = datadir.Checksum(castagnoli, record), crc32.Update(ieee, crc32.IEEETable, record)
		return true
	})
	key := bucketKey(nil, r.tier, receiptBucket)
	key = binary.BigEndian.AppendUint64(key, r.ids[0].position)
	for _, v := range []uint32{uint32(len(r.ids)), castagnoli, ieee} {
		key = binary.BigEndian.AppendUint32(key, v)
	}
	return key
}
