package session

import (
	"math"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

// voteFinder finds votes in the blocks of a reply. Each block is in the order of the request's items,
// so if all votes are YES, the wanted one is the next vote of some block. Otherwise an index finds
// it, because a linear search per item would take quadratic time.
type voteFinder struct {
	blocks  []txn.Block
	next    []int          // by block
	byID    ledger.IDTable // positions of the votes across all blocks, starting at 1
	indexed bool
	// commitNs is the reply's commit time, for transfers of one shard, which have no votes.
	commitNs int64
	awaited  shard.ID // as in wire.Reply
	diskFull string   // the reply's text: why it has dropped items, if that is a full disk
}

func (f *voteFinder) find(s shard.ID, id ledger.TransferID, d ledger.Digest) (*txn.Vote, *txn.Block) {
	if f.next == nil {
		f.next = make([]int, len(f.blocks))
	}
	for i := range f.blocks {
		if v := f.at(i, f.next[i], s, &id, &d); v != nil {
			f.next[i]++
			return v, &f.blocks[i]
		}
	}
	n := f.position(id)
	for i := range f.blocks {
		if n >= len(f.blocks[i].Votes) {
			n -= len(f.blocks[i].Votes)
			continue
		}
		if v := f.at(i, n, s, &id, &d); v != nil {
			f.next[i] = n + 1
			return v, &f.blocks[i]
		}
		break
	}
	return nil, nil
}

// at returns the nth vote of block i if it is the wanted one.
func (f *voteFinder) at(i, n int, s shard.ID, id *ledger.TransferID, d *ledger.Digest) *txn.Vote {
	b := &f.blocks[i]
	if b.Shard != s || n >= len(b.Votes) || b.Votes[n].ID != *id || b.Votes[n].Digest != *d {
		return nil
	}
	return &b.Votes[n]
}

// position returns the position of an id's vote across all blocks, or math.MaxInt if it has none.
// If a faulty server sends several votes for one id, the first counts.
func (f *voteFinder) position(id ledger.TransferID) int {
	if !f.indexed {
		f.byID, f.indexed = ledger.NewIDTable(), true
		n := int32(0)
		for i := range f.blocks {
			for k := range f.blocks[i].Votes {
				n++
				f.byID.PutNew(f.blocks[i].Votes[k].ID, n)
			}
		}
	}
	if n := f.byID.Get(id); n > 0 {
		return int(n) - 1
	}
	return math.MaxInt
}
