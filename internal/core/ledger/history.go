package ledger

// History is the append-only list of a shard's rows, addressed by position from 0. A row never
// changes, except that its text can be erased. The ledger calls it from Apply, in order, on one
// goroutine.
//
// An implementation on disk must verify each row that it reads, and panic if that fails. If such a
// panic interrupts Apply, the State must be discarded.
type History interface {
	// Append adds a row and returns its position. It does not retain r.
	Append(r *Row) uint64
	// Read copies the row at a position below Len into r.
	Read(position uint64, r *Row)
	// Raw appends between 1 and n rows to b, as Row.Encode writes them. It starts at a position
	// below Len.
	Raw(b []byte, position uint64, n int) []byte
	// EraseText permanently blanks the text of the rows at some positions below Len. See EraseRow.
	EraseText(positions []uint64)
	// Len returns the number of rows.
	Len() uint64
}

// Index maps an id to the row with its final outcome. Together with the prepared set and the hold
// table, it detects duplicates: an id that is in none of them is unused on this shard. It is called
// under the same rules as History.
//
// Prepared transfers and open holds are not in the index; every checkpoint contains them instead.
// Each id is therefore put only once, and an index that loses everything put after a checkpoint
// still covers that checkpoint's history.
type Index interface {
	// Warm prefetches what Get and Put will need for the records, and changes nothing. The loads
	// are independent, so their cache misses overlap.
	Warm(records []Record)
	// Screen sets maybe[i] unless it can cheaply rule out that Get finds ids[i].
	Screen(ids []TransferID, maybe []bool)
	// Get returns the position of the id's outcome.
	Get(id TransferID) (position uint64, ok bool)
	// Put records the position of the id's outcome.
	Put(id TransferID, position uint64)
}

// memoryIndex keeps every id in memory, with the position of its row plus 1.
type memoryIndex struct{ ids IDTable }

func (x *memoryIndex) Warm([]Record) {}

func (x *memoryIndex) Screen(ids []TransferID, maybe []bool) {
	for i, id := range ids {
		_, maybe[i] = x.Get(id)
	}
}

func (x *memoryIndex) Get(id TransferID) (uint64, bool) {
	n := x.ids.Get(id)
	return uint64(n) - 1, n != 0
}

func (x *memoryIndex) Put(id TransferID, position uint64) { x.ids.Put(id, int32(position)+1) }

// chunkRows is how many rows a memoryHistory allocates at once, so that it never copies rows to
// grow. A chunk takes about 60 KiB, which is cheap even for a short-lived simulated server.
const chunkRows = 1 << 8

// memoryHistory keeps every row in memory.
type memoryHistory struct {
	chunks [][]Row
	n      uint64
}

func (h *memoryHistory) Append(r *Row) uint64 {
	if h.n%chunkRows == 0 {
		h.chunks = append(h.chunks, make([]Row, 0, chunkRows))
	}
	last := &h.chunks[len(h.chunks)-1]
	*last = append(*last, *r)
	h.n++
	return h.n - 1
}

func (h *memoryHistory) Read(position uint64, r *Row) {
	*r = h.chunks[position/chunkRows][position%chunkRows]
}

func (h *memoryHistory) Raw(b []byte, position uint64, n int) []byte {
	r := &h.chunks[position/chunkRows][position%chunkRows]
	b = append(b, make([]byte, RowSize)...)
	r.Encode(b[len(b)-RowSize:])
	return b
}

func (h *memoryHistory) EraseText(positions []uint64) {
	for _, p := range positions {
		EraseRow(h.chunks[p/chunkRows][p%chunkRows].Record[:])
	}
}

func (h *memoryHistory) Len() uint64 { return h.n }
