package proof

import (
	"crypto/sha256"
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"raftbank/internal/core/ledger"
)

// Tree is the Merkle tree of a cluster's first rows. It keeps only what is needed to add rows and to
// compute the root. The zero Tree has no rows.
type Tree struct {
	size uint64
	// edge has the roots of the complete subtrees, the largest first: one for each bit set in size.
	edge []tlog.Hash
}

// Size returns the number of rows in the tree.
func (t *Tree) Size() uint64 { return t.size }

// Append adds whole encoded rows, which it does not change.
func (t *Tree) Append(raw []byte) {
	var leaf [ledger.RowSize]byte
	for row := range slices.Chunk(raw, ledger.RowSize) {
		copy(leaf[:], row)
		if ledger.Erasable(leaf[:]) {
			ledger.EraseRow(leaf[:])
		}
		hash := tlog.RecordHash(leaf[:])
		for n := t.size; n&1 == 1; n >>= 1 {
			last := len(t.edge) - 1
			hash, t.edge = tlog.NodeHash(t.edge[last], hash), t.edge[:last]
		}
		t.edge = append(t.edge, hash)
		t.size++
	}
}

func (t *Tree) root() tlog.Hash {
	if t.size == 0 {
		return sha256.Sum256(nil)
	}
	last := len(t.edge) - 1
	root := t.edge[last]
	for _, left := range slices.Backward(t.edge[:last]) {
		root = tlog.NodeHash(left, root)
	}
	return root
}
