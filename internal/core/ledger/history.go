package ledger

// History is the append-only list of rows, addressed by position from 0. Rows never change, but for text that is erased. The
// ledger calls it from Apply, in order, from one goroutine; an implementation on disk must not
// return from Read with a row it did not verify: it panics instead. If that interrupts Apply, the
// State must be discarded.
type History interface {
	// Append adds a row and returns its position. The row may be reused by the caller.
	Append(r *Row) uint64
	// Read copies the row at a position below Len into r.
	Read(position uint64, r *Row)
	// Raw appends rows from a position below Len on, as Row.Encode writes them: up to n, and at least one.
	Raw(b []byte, position uint64, n int) []byte
	// EraseText blanks the text of rows below Len (EraseRow), for good.
	EraseText(positions []uint64)
	// Len returns the number of rows.
	Len() uint64
}

// Index finds the row with the outcome of a transfer id. With the prepared set it is the duplicate
// check: what is in neither was never seen by the shard. Called like History.
//
// A transfer in P is not in the index: its row is known to the prepared set, which is part of every
// checkpoint. So every id is put once, and an index that forgets what was put after a checkpoint
// forgets nothing that the checkpoint's history holds.
type Index interface {
	// Warm fetches ahead what Get and Put will need for the records: the loads do not depend on each other, so that their cache
	// misses overlap. It changes nothing.
	Warm(records []Record)
	// Get returns the position of the id's last row.
	Get(id TransferID) (position uint64, ok bool)
	// Put notes the last row of the id.
	Put(id TransferID, position uint64)
}

// memoryIndex keeps every id in memory, with the position of its row plus 1.
type memoryIndex struct{ ids IDTable }

func (x *memoryIndex) Warm([]Record) {}

func (x *memoryIndex) Get(id TransferID) (uint64, bool) {
	n := x.ids.Get(id)
	return uint64(n) - 1, n != 0
}

func (x *memoryIndex) Put(id TransferID, position uint64) { x.ids.Put(id, int32(position)+1) }

// chunkRows is how many rows the history in memory allocates at once: it never copies rows to grow. A
// chunk of 256 is some 60 KiB, which a simulated server that starts for a moment can afford.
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
