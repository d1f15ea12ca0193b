package store

import "raftbank/internal/core/ledger"

const (
	// markedBlocks is the number of bits in a blockMarks: 32 KiB, for 8 million rows.
	markedBlocks = 1 << 18
	// operationBlocks bounds the blocks that have rows of one operation, including its text.
	operationBlocks = 3
)

// blockMarks is a set of blocks of fixed size. Distant blocks share a bit, so it may report too many.
type blockMarks [markedBlocks / 64]uint64

func (m *blockMarks) add(n uint64) { m[n%markedBlocks/64] |= 1 << (n % 64) }

func (m *blockMarks) has(n uint64) bool { return m[n%markedBlocks/64]&(1<<(n%64)) != 0 }

// startReads tracks which history blocks the next restart may read: blocks with ids that the
// checkpoint's index lacks, blocks that the checkpoint points to, and blocks that replaying the log
// reads again. It approximates the last group by all blocks that the event loop has read since the
// checkpoint, including for queries.
type startReads struct {
	indexed uint64     // indexState.indexed of the last durable checkpoint
	recent  blockMarks // since the latest checkpoint began
	earlier blockMarks // before that, until that checkpoint is durable
}

// begin notes that a checkpoint of a state begins.
func (r *startReads) begin(state *ledger.State) {
	r.earlier = r.recent
	r.recent = blockMarks{}
	for position := range state.RestoreReads {
		for i := range uint64(operationBlocks) {
			r.recent.add(position/blockRows + i)
		}
	}
}

// durable notes that a start now uses the checkpoint that began last.
func (r *startReads) durable(indexed uint64) {
	r.indexed = indexed
	r.earlier = blockMarks{}
}

// StartMayRead reports whether a restart may need any of some rows. If in doubt, it returns true.
func (s *Store) StartMayRead(rows RowRange) bool {
	r := s.history.start
	if rows.End > r.indexed {
		return true
	}
	for n := rows.First / blockRows; n*blockRows < rows.End; n++ {
		if r.recent.has(n) || r.earlier.has(n) {
			return true
		}
	}
	return false
}
