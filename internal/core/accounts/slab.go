package accounts

// Allocator returns n zeroed slots, as make does. A Table calls it only once it is large, and then
// for several MiB at a time, so that the caller can provide memory that suits a large table.
type Allocator func(n int) []Slot

const (
	// firstSlabChunk is the first chunk that is cut from a slab. The earlier ones take 8 MiB.
	firstSlabChunk = 16
	// maxSlabChunks limits a slab to 32 MiB.
	maxSlabChunks = 64
)

// slabs provides the slots of a large table's chunks.
type slabs struct {
	allocate Allocator // if it is nil, each chunk is allocated separately
	free     []Slot    // the rest of the newest slab
}

// SetAllocator sets where the table gets the memory for further slots once it is large.
func (t *Table) SetAllocator(allocate Allocator) { t.slabs.allocate = allocate }

// covers reports whether the chunk with a number is cut from a slab.
func (s *slabs) covers(chunk int) bool { return s.allocate != nil && chunk >= firstSlabChunk }

// cut returns the slots for the chunk with a number. A new slab enlarges the table by at most half.
func (s *slabs) cut(chunk int) []Slot {
	if len(s.free) == 0 {
		s.free = s.allocate(min(chunk/2, maxSlabChunks) * chunkSlots)
	}
	slots := s.free[:chunkSlots:chunkSlots]
	s.free = s.free[chunkSlots:]
	return slots
}
