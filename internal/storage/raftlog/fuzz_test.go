package raftlog

import (
	"reflect"
	"testing"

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
			if payload {
				t.Fatal("a whole block was refused")
			}
			return
		}
		if m.segment != 1 || len(body) > len(raw) {
			t.Fatalf("%+v", m)
		}
		hs, entries, err := decodePayload(body)
		if err != nil {
			return
		}
		hs2, entries2, err := decodePayload(appendPayload(nil, hs, entries))
		if err != nil || !reflect.DeepEqual(hs, hs2) || len(entries) != len(entries2) {
			t.Fatalf("%v %v %v", hs2, entries2, err)
		}
		for i := range entries {
			if show(entries[i]) != show(entries2[i]) {
				t.Fatalf("entry %s became %s", show(entries[i]), show(entries2[i]))
			}
		}
	})
}
