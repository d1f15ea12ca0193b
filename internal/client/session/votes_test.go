package session

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

// TestVoteFinder looks votes up in order, with gaps, backwards and repeatedly. It also looks for
// votes that the blocks do not contain.
func TestVoteFinder(t *testing.T) {
	vote := func(n byte) txn.Vote {
		return txn.Vote{ID: ledger.TransferID{n}, Digest: ledger.Digest{n}, Fact: ledger.FactYes}
	}
	blocks := []txn.Block{
		{Shard: 1, Votes: []txn.Vote{vote(1), vote(2), vote(3), vote(4), vote(5)}},
		{Shard: 2, Votes: []txn.Vote{vote(6)}},
		{Shard: 1, Votes: []txn.Vote{vote(7), vote(8), vote(2)}},
	}
	for _, order := range [][]byte{{1, 2, 3, 4, 5, 7, 8}, {1, 3, 7, 5, 2, 4, 8}, {8, 7, 5, 4, 3, 2, 1}, {5, 5, 1, 1}} {
		f := voteFinder{blocks: blocks}
		for _, n := range order {
			v, b := f.find(1, ledger.TransferID{n}, ledger.Digest{n})
			require.NotNil(t, v, "order %v", order)
			require.Equal(t, n, v.ID[0], "order %v", order)
			require.Equal(t, shard.ID(1), b.Shard, "order %v", order)
		}

		// The shard, the id and the digest must all match.
		for _, ask := range []struct {
			shard      shard.ID
			id, digest byte
		}{{1, 6, 6}, {2, 1, 1}, {1, 9, 9}, {1, 3, 4}, {3, 1, 1}} {
			v, _ := f.find(ask.shard, ledger.TransferID{ask.id}, ledger.Digest{ask.digest})
			require.Nil(t, v, "order %v: %+v", order, ask)
		}
	}
	v, _ := (&voteFinder{}).find(1, ledger.TransferID{1}, ledger.Digest{1})
	require.Nil(t, v, "without blocks")
}
