package lane

import (
	"slices"

	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// Limits of FINISH messages. Losing one costs time but never changes an outcome, because the servers
// exchange the certificates themselves during recovery.
const (
	// finishTicks is how long a FINISH waits to share a frame with another request.
	finishTicks = 2
	// maxFinishVotes limits one FINISH to about 1 MiB.
	maxFinishVotes = 2 * wire.MaxBatch
	// maxFinishes limits what is buffered for a cluster that cannot be reached.
	maxFinishes = 64
	// maxFinishTries limits how often one FINISH is sent.
	maxFinishTries = 8
)

// Finishes buffers the FINISH messages for one cluster. The zero value is empty.
type Finishes struct {
	queue   []*Finish // oldest first
	dueTick uint64
}

// Len returns the number of buffered messages.
func (q *Finishes) Len() int { return len(q.queue) }

// Due reports whether the buffered messages should be sent even if nothing else is.
func (q *Finishes) Due(now uint64) bool { return now >= q.dueTick }

// Add buffers the blocks of votes that decide one transfer. They go into the same message.
func (q *Finishes) Add(now uint64, blocks []*txn.Block) {
	if n := len(q.queue); n > 0 && q.queue[n-1].tries == 0 && q.queue[n-1].add(blocks) {
		return
	}
	f := newFinish()
	f.add(blocks)
	q.push(now, f)
}

// Take removes and returns the buffered messages, which the caller must send.
func (q *Finishes) Take() []*Finish {
	taken := q.queue
	q.queue = nil
	for _, f := range taken {
		f.tries++
	}
	return taken
}

// Retry buffers a refused or lost message again, unless it has been sent maxFinishTries times.
func (q *Finishes) Retry(now uint64, f *Finish) {
	if f.tries < maxFinishTries {
		q.push(now, f)
	}
}

func (q *Finishes) push(now uint64, f *Finish) {
	if len(q.queue) == 0 {
		q.dueTick = now + finishTicks
	}
	if len(q.queue) >= maxFinishes {
		q.queue = q.queue[1:]
	}
	q.queue = append(q.queue, f)
}

// Finish is the content of one FINISH message. It contains each block once, however many transfers
// the block decides.
type Finish struct {
	blocks []*txn.Block
	seen   map[*txn.Block]bool
	votes  int
	tries  int
}

func newFinish() *Finish { return &Finish{seen: map[*txn.Block]bool{}} }

// Blocks returns the blocks in a new slice. They share their votes with the originals.
func (f *Finish) Blocks() []txn.Block {
	blocks := make([]txn.Block, len(f.blocks))
	for i, b := range f.blocks {
		blocks[i] = *b
	}
	return blocks
}

// contains checks the newest blocks before the map, because most transfers are decided by blocks
// that have just been added.
func (f *Finish) contains(b *txn.Block) bool {
	const newest = 8
	return slices.Contains(f.blocks[max(0, len(f.blocks)-newest):], b) || f.seen[b]
}

// add adds all of the blocks and reports true, or none if they do not fit.
func (f *Finish) add(blocks []*txn.Block) bool {
	more := 0
	for _, b := range blocks {
		if !f.contains(b) {
			more += len(b.Votes)
		}
	}
	if len(f.blocks) > 0 && f.votes+more > maxFinishVotes {
		return false
	}
	for _, b := range blocks {
		if !f.contains(b) {
			f.seen[b] = true
			f.blocks = append(f.blocks, b)
		}
	}
	f.votes += more
	return true
}
