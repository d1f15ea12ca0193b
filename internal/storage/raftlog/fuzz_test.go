package raftlog

import (
	"testing"

	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"
)

func FuzzDecodeBlock(f *testing.F) {
	const seed = 42
	block := appendPayload(make([]byte, blockHeaderSize), &hardState{1, 2, 3}, []*raftpb.Entry{ent(4, 1, "data")})
	finishBlock(block, seed, blockMeta{kind: blockData, segment: 1, number: 7, syncedEnd: 512})
	f.Add(block, false)
	f.Add(block[blockHeaderSize:], true)
	f.Fuzz(func(t *testing.T, raw []byte, payload bool) {
		if payload && len(raw) < 1<<20 {
			// Add a valid header and checksum, so that the input reaches the payload decoder.
			b := append(make([]byte, blockHeaderSize), raw...)
			finishBlock(b, seed, blockMeta{kind: blockData, segment: 1, number: 7, syncedEnd: 512})
			raw = b
		}
		m, body, ok, err := decodeBlock(raw, seed, 1)
		if !ok || err != nil {
			require.False(t, payload, "a whole block was refused")
			return
		}
		require.Equal(t, uint64(1), m.segment)
		require.LessOrEqual(t, len(body), len(raw))
		hs, entries, err := decodePayload(body)
		if err != nil {
			return
		}

		// An accepted payload survives encoding.
		hs2, entries2, err := decodePayload(appendPayload(nil, hs, entries))
		require.NoError(t, err)
		require.Equal(t, hs, hs2)
		require.Len(t, entries2, len(entries))
		for i := range entries {
			require.Equal(t, show(entries[i]), show(entries2[i]))
		}
	})
}
