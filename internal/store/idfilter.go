package store

import (
	"unsafe"

	"raftbank/internal/invariant"
	"raftbank/internal/planted"
)

const (
	// defaultFilterBytes is enough for 16 bits per id until the first tier is full.
	defaultFilterBytes = 128 << 20
	// partitionBits is the base 2 logarithm of the number of buckets in a partition. Loading a full
	// partition reads 512 KiB.
	partitionBits = 4
	// loadEvery spreads the loading of partitions over time: at most one is loaded per this many
	// lookups in their buckets. Otherwise the first batch after a start would load all of them.
	loadEvery = 4

	// A partition is given freshBits per id when it is loaded, and is loaded again when fewer than
	// crowdedBits remain. Below usefulBits, a Bloom filter is not worth its memory.
	freshBits   = 28
	crowdedBits = 14
	usefulBits  = 2
	// minPartitionBlocks keeps a young partition from being loaded again after every run.
	minPartitionBlocks = 32

	blockBytes = int(unsafe.Sizeof(filterBlock{}))
	blockBits  = 8 * blockBytes
	memberBits = partitionBits + fingerprintBits
)

// idFilter tells, without reading the table, that an id is not in its bucket. It is a blocked Bloom
// filter for each partition of 16 neighboring buckets.
//
// The filter is only a cache of the table and is never stored, so no crash or damaged file can make
// it wrong. A partition that is not loaded answers "maybe". A loaded one contains every entry of its
// buckets whose position is below indexState.indexed: load reads those that are there, and add
// receives those of each later run.
type idFilter struct {
	layout BucketLayout
	tiers  [][]partition
	// maxBlocks is the limit on memory, and usedBlocks is what the partitions have allocated.
	maxBlocks, usedBlocks int
	due                   uint64   // lookups that found their partition in need of loading
	members               []uint32 // buffer of load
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

// extend adds the tiers that are in use when the buckets hold n ids.
func (f *idFilter) extend(n uint64) {
	for tier := len(f.tiers); tier < f.layout.tiers(n); tier++ {
		f.tiers = append(f.tiers, make([]partition, 1<<max(0, f.layout.bits(tier)-partitionBits)))
	}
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

// add takes note of a run that is now in the table.
func (f *idFilter) add(r *bucketRun) {
	if planted.On(planted.IDFilterStale) {
		return
	}
	for _, e := range r.ids {
		p, m := f.locate(r.tier, e.hash)
		if p.ids++; len(p.blocks) > 0 {
			p.block(m).set(pattern(m))
		}
	}
}

// share returns a partition's part of the memory limit in blocks, when all buckets hold total ids.
func (f *idFilter) share(p *partition, total uint64) int {
	return int(float64(f.maxBlocks) * float64(p.ids) / float64(total))
}

// size returns how many blocks a partition would get if it were loaded now.
func (f *idFilter) size(p *partition, total uint64) int {
	n := max(minPartitionBlocks, p.ids*freshBits/blockBits)
	n = min(n, f.share(p, total), f.maxBlocks-f.usedBlocks+len(p.blocks))
	if n*blockBits < p.ids*usefulBits {
		return 0
	}
	return n
}

// needsLoad reports whether a partition is missing, too small or too large. A change of less than an
// eighth is not worth the work.
func (f *idFilter) needsLoad(p *partition, total uint64) bool {
	have := len(p.blocks)
	tooSmall := have*blockBits < p.ids*crowdedBits && f.size(p, total) > have+have/8
	return !p.loaded || tooSmall || f.share(p, total) < have-have/8
}

// maintain is called when a lookup had to read the bucket of a hash. It may load that partition.
func (f *idFilter) maintain(table Table, s *indexState, tier int, hash uint64) error {
	p, _ := f.locate(tier, hash)
	if !f.needsLoad(p, s.scattered) {
		return nil
	}
	if f.due++; f.due%loadEvery != 0 {
		return nil
	}
	first := f.layout.bucket(tier, hash) &^ (1<<partitionBits - 1)
	if err := f.readMembers(table, tier, first, s.indexed); err != nil {
		return err
	}
	if p.loaded {
		invariant.Sometimes("storage: resized a partition of the id filter")
	}
	f.release(p)
	p.ids, p.loaded = len(f.members), true
	p.blocks = allocateBlocks(f.size(p, s.scattered))
	f.usedBlocks += len(p.blocks)
	if len(p.blocks) > 0 {
		for _, m := range f.members {
			p.block(m).set(pattern(m))
		}
	}
	return nil
}

// readMembers reads the partition that begins with a bucket into f.members. It leaves out the
// positions from indexed on. Those ids are in the window, or were written before a crash and are
// about to be applied again, and each of them would then be a false positive.
func (f *idFilter) readMembers(table Table, tier int, first uint32, indexed uint64) error {
	members := f.members[:0]
	from, to := bucketKey(nil, tier, first), bucketKey(nil, tier, first+1<<partitionBits)
	err := table.Scan(from, to, func(key, value []byte) error {
		if err := checkBucket(value); err != nil {
			return err
		}
		for bucket := bucketOfKey(key); len(value) > 0; value = value[entryBytes:] {
			if fingerprint, position := firstEntry(value); position < indexed {
				members = append(members, member(bucket, fingerprint))
			}
		}
		return nil
	})
	f.members = members
	return err
}

// release frees the memory of a partition, which is then not loaded.
func (f *idFilter) release(p *partition) {
	f.usedBlocks -= len(p.blocks)
	freeBlocks(p.blocks)
	*p = partition{}
}

// close frees all memory.
func (f *idFilter) close() {
	for _, tier := range f.tiers {
		for i := range tier {
			f.release(&tier[i])
		}
	}
}
