package store

const (
	// A partition gets freshBits bits per id when it is loaded. As it gains ids, it is rebuilt once
	// it has fewer than crowdedBits per id. With fewer than usefulBits per id, a Bloom filter is
	// not worth its memory.
	freshBits   = 42
	crowdedBits = 20
	usefulBits  = 3
	// A young partition gets a block per id, up to minPartitionBlocks, so that it is not loaded again
	// after every few runs. For the same reason, its share of the limit is at least that of a
	// partition that is 1/youngFill full.
	minPartitionBlocks = 128
	youngFill          = 64
)

// filterSpace divides the id filter's memory among the partitions, in proportion to their ids.
type filterSpace struct {
	// maxBlocks is the limit, and usedBlocks is what the partitions have allocated. usedBlocks
	// exceeds maxBlocks only after the limit has fallen, until filterLoader has evicted enough.
	maxBlocks, usedBlocks int
	mappedBlocks          int    // those of usedBlocks that are outside the Go heap
	youngIDs              int    // the least number of ids that a partition counts as
	totalIDs              uint64 // what all partitions count as; 0 only if there are none
}

// plan sets the shares for buckets that hold n ids.
func (s *filterSpace) plan(l BucketLayout, n uint64) {
	s.youngIDs = 1 << (partitionBits + l.FillBits) / youngFill
	var older uint64
	for tier := range l.tiers(n) {
		s.totalIDs = max(n, older+l.capacity(tier)/youngFill)
		older += l.capacity(tier)
	}
}

// share returns a partition's part of the limit, in blocks.
func (s *filterSpace) share(p *partition) int {
	return int(float64(s.maxBlocks) * float64(max(p.ids, s.youngIDs)) / float64(s.totalIDs))
}

// size returns how many blocks a partition would get if it were loaded now. An eighth of its share
// is left free, so that others can grow, or the limit can fall, before it has to shrink.
func (s *filterSpace) size(p *partition) int {
	n := max(min(p.ids, minPartitionBlocks), p.ids*freshBits/blockBits)
	n = min(n, s.share(p)*7/8, s.maxBlocks-s.usedBlocks+len(p.blocks))
	if n*blockBits < p.ids*usefulBits {
		return 0
	}
	return n
}

// needsLoad reports whether a partition is missing, too large or too small. It is too large
// somewhat before it exceeds its share, which leaves time to rebuild it instead of evicting it.
// Growing it by less than an eighth is not worth the work.
func (s *filterSpace) needsLoad(p *partition) bool {
	if !p.loaded {
		return uint64(s.maxBlocks)*uint64(blockBits) >= s.totalIDs*usefulBits
	}
	have := len(p.blocks)
	if have > s.share(p)*15/16 {
		return true
	}
	return have*blockBits < p.ids*crowdedBits && s.size(p) > have+have/8
}

// exceeded reports whether the partitions have more memory than the limit allows.
func (s *filterSpace) exceeded() bool { return s.usedBlocks > s.maxBlocks }

// allocate returns n zeroed blocks, or none if the system has no memory for them.
func (s *filterSpace) allocate(n int) []filterBlock {
	blocks := allocateBlocks(n)
	s.usedBlocks += len(blocks)
	if isMapped(len(blocks)) {
		s.mappedBlocks += len(blocks)
	}
	return blocks
}

// release frees the blocks of a partition. If it has any ids, it then answers "maybe".
func (s *filterSpace) release(p *partition) {
	s.usedBlocks -= len(p.blocks)
	if isMapped(len(p.blocks)) {
		s.mappedBlocks -= len(p.blocks)
	}
	freeBlocks(p.blocks)
	p.blocks = nil
}
