package store

import (
	"slices"
	"unsafe"
)

const (
	// partitionBits is the base 2 logarithm of the number of buckets in a partition. Loading a full
	// partition reads 512 KiB.
	partitionBits = 4

	blockBytes = int(unsafe.Sizeof(filterBlock{}))
	blockBits  = 8 * blockBytes
	memberBits = partitionBits + fingerprintBits
)

// idFilter can show, without reading the table, that an id is not in its bucket. It is a blocked
// Bloom filter for each partition of 16 neighboring buckets.
//
// The filter is only a cache of the table and is never stored, so no crash or damaged file can make
// it wrong. A partition that is not loaded answers "maybe". A loaded one contains every entry of its
// buckets whose position is below indexState.indexed: filterLoader reads those that are there, and
// add receives those of each later run.
type idFilter struct {
	layout BucketLayout
	tiers  [][]partition
	space  filterSpace
	warmed uint64 // keeps the compiler from dropping the loads of add
}

// partition is the filter of some buckets of one tier.
type partition struct {
	blocks []filterBlock // may be empty although there are ids, if memory is short
	ids    int
	loaded bool
}

// filterBlock is one cache line. A member sets one bit in each word.
type filterBlock [8]uint64

// member identifies an entry within its partition.
func member(bucket, fingerprint uint32) uint32 {
	return bucket&(1<<partitionBits-1)<<fingerprintBits | fingerprint
}

// block returns the block of a member. The members of one bucket are close together.
func (p *partition) block(member uint32) *filterBlock {
	return &p.blocks[uint64(member)*uint64(len(p.blocks))>>memberBits]
}

// pattern returns eight bit numbers for a member, one in each byte.
func pattern(member uint32) uint64 {
	v := uint64(member) * 0x9e3779b97f4a7c15
	v = (v ^ v>>32) * 0xd6e8feb86659fd93
	return v ^ v>>32
}

func (b *filterBlock) set(v uint64) {
	b[0] |= 1 << (v & 63)
	b[1] |= 1 << (v >> 8 & 63)
	b[2] |= 1 << (v >> 16 & 63)
	b[3] |= 1 << (v >> 24 & 63)
	b[4] |= 1 << (v >> 32 & 63)
	b[5] |= 1 << (v >> 40 & 63)
	b[6] |= 1 << (v >> 48 & 63)
	b[7] |= 1 << (v >> 56 & 63)
}

func (b *filterBlock) has(v uint64) bool {
	return (b[0]>>(v&63))&(b[1]>>(v>>8&63))&(b[2]>>(v>>16&63))&(b[3]>>(v>>24&63))&
		(b[4]>>(v>>32&63))&(b[5]>>(v>>40&63))&(b[6]>>(v>>48&63))&(b[7]>>(v>>56&63))&1 != 0
}

// extend adds the tiers that are in use when the buckets hold n ids. They are not loaded.
func (f *idFilter) extend(n uint64) {
	for tier := len(f.tiers); tier < f.layout.tiers(n); tier++ {
		f.tiers = append(f.tiers, make([]partition, 1<<max(0, f.layout.bits(tier)-partitionBits)))
	}
	f.space.plan(f.layout, n)
}

// include takes in a run that is now in the table, after which the buckets hold total ids. If the
// run is the first of its tier, there are no earlier ids to read, so the tier is loaded at once.
func (f *idFilter) include(r *bucketRun, total uint64) {
	beginsTier := r.tier >= len(f.tiers)
	f.extend(total)
	if beginsTier {
		tier := f.tiers[r.tier]
		expected := partition{ids: len(r.ids)/len(tier) + 1}
		for i := range tier {
			tier[i] = partition{blocks: f.space.allocate(f.space.size(&expected)), loaded: true}
		}
	}
	f.add(r)
}

// partitions returns the number of partitions in all tiers.
func (f *idFilter) partitions() (n int) {
	for _, tier := range f.tiers {
		n += len(tier)
	}
	return n
}

// partitionID says which partition of which tier is meant.
type partitionID struct {
	tier   int
	number uint32
}

// nth returns a partition by its place among those of all tiers.
func (f *idFilter) nth(n int) (*partition, partitionID) {
	tier := 0
	for n >= len(f.tiers[tier]) {
		n -= len(f.tiers[tier])
		tier++
	}
	return &f.tiers[tier][n], partitionID{tier, uint32(n)}
}

// locate returns the partition of a hash in a tier, and the hash as its member.
func (f *idFilter) locate(tier int, hash uint64) (*partition, uint32) {
	bucket := f.layout.bucket(tier, hash)
	return &f.tiers[tier][bucket>>partitionBits], member(bucket, fingerprint(hash))
}

// mayHold reports whether the bucket of a hash in a tier may have an entry for it.
func (f *idFilter) mayHold(tier int, hash uint64) bool {
	p, m := f.locate(tier, hash)
	if len(p.blocks) == 0 {
		return !p.loaded || p.ids > 0
	}
	return p.block(m).has(pattern(m))
}

// warm loads the memory that mayHold will read for the hashes. The loop is short so that many cache
// misses overlap.
func (f *idFilter) warm(hashes []uint64) (sum uint32) {
	for tier := range f.tiers {
		for _, hash := range hashes {
			if p, m := f.locate(tier, hash); len(p.blocks) > 0 {
				sum += uint32(p.block(m)[0])
			}
		}
	}
	return sum
}

// add adds the entries of a run that is now in the table.
func (f *idFilter) add(r *bucketRun) {
	for ids := range slices.Chunk(r.ids, 64) {
		for _, e := range ids { // as in warm
			if p, m := f.locate(r.tier, e.hash); len(p.blocks) > 0 {
				f.warmed += p.block(m)[0]
			}
		}
		for _, e := range ids {
			p, m := f.locate(r.tier, e.hash)
			p.ids++
			if len(p.blocks) > 0 {
				p.block(m).set(pattern(m))
			}
		}
	}
}

// close frees all memory.
func (f *idFilter) close() {
	for _, tier := range f.tiers {
		for i := range tier {
			f.space.release(&tier[i])
		}
	}
}
