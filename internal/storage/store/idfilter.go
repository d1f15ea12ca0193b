package store

import (
	"cmp"
	"slices"
	"sync"
	"unsafe"

	"raftbank/internal/support/invariant"
)

const (
	// defaultFilterBytes is enough for 14 bits per id until the first tier is full.
	defaultFilterBytes = 128 << 20
	// partitionBits is the base 2 logarithm of the number of buckets in a partition. Loading a full
	// partition reads 512 KiB.
	partitionBits = 4
	// loadEvery spreads the loading of partitions over time: at most one is loaded per this many
	// lookups in their buckets. Otherwise one batch could have to wait for all of them.
	loadEvery = 4
	// shrinkPerRun is how many partitions may be unloaded after a run because they are too large.
	shrinkPerRun = 64

	// A partition gets freshBits bits per id when it is loaded. As it gains ids, it is rebuilt once
	// it has fewer than crowdedBits per id. With fewer than usefulBits per id, a Bloom filter is
	// not worth its memory.
	freshBits   = 42
	crowdedBits = 20
	usefulBits  = 3
	// A young partition gets a block per id, up to minPartitionBlocks, so that it is not loaded again
	// after every few runs.
	minPartitionBlocks = 128

	blockBytes = int(unsafe.Sizeof(filterBlock{}))
	blockBits  = 8 * blockBytes
	memberBits = partitionBits + fingerprintBits
)

// idFilter can show, without reading the table, that an id is not in its bucket. It is a blocked
// Bloom filter for each partition of 16 neighboring buckets.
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
	mu                    sync.Mutex // guards usedBlocks while preload is running
	due                   uint64     // lookups that found their partition in need of loading
	members               []uint32   // buffer of load
	warmed                uint64     // keeps the compiler from dropping the loads of add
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

// share returns a partition's part of the memory limit in blocks, when all buckets hold total ids.
func (f *idFilter) share(p *partition, total uint64) int {
	return int(float64(f.maxBlocks) * float64(p.ids) / float64(total)) // there are no partitions while total is 0
}

// shrink unloads partitions that exceed their share, which happens as a later tier fills. They are
// smaller once they have been loaded again.
func (f *idFilter) shrink(total uint64) {
	left := shrinkPerRun
	for _, tier := range f.tiers {
		for i := 0; i < len(tier) && left > 0; i++ {
			if p := &tier[i]; len(p.blocks) > f.share(p, total) {
				f.release(p)
				left--
			}
		}
	}
}

// size returns how many blocks a partition would get if it were loaded now. An eighth of its share
// is left free, so that others can grow before it has to shrink.
func (f *idFilter) size(p *partition, total uint64) int {
	n := max(min(p.ids, minPartitionBlocks), p.ids*freshBits/blockBits)
	n = min(n, f.share(p, total)*7/8, f.maxBlocks-f.usedBlocks+len(p.blocks))
	if n*blockBits < p.ids*usefulBits {
		return 0
	}
	return n
}

// needsLoad reports whether a partition is missing or too small. Growing it by less than an
// eighth is not worth the work.
func (f *idFilter) needsLoad(p *partition, total uint64) bool {
	have := len(p.blocks)
	tooSmall := have*blockBits < p.ids*crowdedBits && f.size(p, total) > have+have/8
	return !p.loaded || tooSmall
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
	if p.loaded {
		invariant.Sometimes("storage: resized a partition of the id filter")
	}
	f.release(p)
	return f.load(table, s, partitionID{tier, f.layout.bucket(tier, hash) >> partitionBits}, &f.members)
}

// preload loads the first tier, so that a server is at full speed when it starts to serve. Later
// tiers are loaded on demand, which bounds the time that a start takes.
func (f *idFilter) preload(table Table, s *indexState, workers int) error {
	if len(f.tiers) == 0 || f.maxBlocks == 0 {
		return nil
	}
	errs := make([]error, workers)
	work := func(worker int) {
		var members []uint32
		for n := worker; n < len(f.tiers[0]) && errs[worker] == nil; n += workers {
			errs[worker] = f.load(table, s, partitionID{0, uint32(n)}, &members)
		}
	}
	var others sync.WaitGroup
	for worker := 1; worker < workers; worker++ {
		others.Go(func() { work(worker) })
	}
	work(0)
	others.Wait()
	return cmp.Or(errs...)
}

// partitionID says which partition of which tier is meant.
type partitionID struct {
	tier   int
	number uint32
}

// load builds a partition that is not loaded from its buckets. It leaves out the positions from
// s.indexed on. Those ids are in the window, or were written before a crash and are about to be
// applied again, and each of them would then be a false positive.
func (f *idFilter) load(table Table, s *indexState, id partitionID, buffer *[]uint32) error {
	from, to := bucketKey(nil, id.tier, id.number<<partitionBits), bucketKey(nil, id.tier, (id.number+1)<<partitionBits)
	*buffer = (*buffer)[:0]
	err := table.Scan(from, to, func(key, value []byte) error {
		*buffer = appendMembers(*buffer, bucketOfKey(key), value, s.indexed)
		return checkBucket(value)
	})
	if err != nil {
		return err
	}
	p := partition{ids: len(*buffer), loaded: true}
	f.mu.Lock()
	p.blocks = allocateBlocks(f.size(&p, s.scattered))
	f.usedBlocks += len(p.blocks)
	f.mu.Unlock()
	if len(p.blocks) > 0 {
		for _, m := range *buffer {
			p.block(m).set(pattern(m))
		}
	}
	f.tiers[id.tier][id.number] = p
	return nil
}

// appendMembers appends the entries of a bucket whose position is below end.
func appendMembers(members []uint32, bucket uint32, value []byte, end uint64) []uint32 {
	for ; len(value) >= entryBytes; value = value[entryBytes:] {
		if fingerprint, position := firstEntry(value); position < end {
			members = append(members, member(bucket, fingerprint))
		}
	}
	return members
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
