package raftlog

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

var _ raft.Storage = (*Log)(nil)

// entryOverhead is an upper bound on the bytes that Raft's encoding of an entry adds to its data.
const entryOverhead = 32

// InitialState returns the stored HardState, nil if there is none, and the configuration given by
// Options.Voters. It implements raft.Storage.
func (l *Log) InitialState() (*raftpb.HardState, *raftpb.ConfState, error) {
	conf := &raftpb.ConfState{Voters: slices.Clone(l.voters)}
	if l.hs == (hardState{}) {
		return nil, conf, nil
	}
	return &raftpb.HardState{Term: new(l.hs.term), Vote: new(l.hs.vote), Commit: new(l.hs.commit)}, conf, nil
}

// Entries implements raft.Storage. It returns the entries in [lo, hi), limited to about maxSize
// bytes, but at least one if the range is not empty. If it has to read from disk, it also stops at
// the end of a segment. The caller may append to the slice, but must not modify its elements or the
// entries.
func (l *Log) Entries(lo, hi, maxSize uint64) ([]*raftpb.Entry, error) {
	if lo <= l.compacted.Index {
		return nil, raft.ErrCompacted
	}
	if hi > l.last()+1 || lo > hi {
		return nil, raft.ErrUnavailable
	}
	var out []*raftpb.Entry
	if lo > l.base {
		out = l.entries[lo-l.base-1 : hi-l.base-1 : hi-l.base-1]
	} else if lo < hi {
		var err error
		if out, err = l.oldRange(lo, hi); err != nil {
			return nil, err
		}
	}
	var size uint64
	for i, e := range out {
		size += uint64(len(e.GetData())) + entryOverhead
		if size > maxSize && i > 0 {
			return out[:i:i], nil
		}
	}
	return out, nil
}

// Term implements raft.Storage. It returns the term of entry i, which may range from FirstIndex-1
// to LastIndex.
func (l *Log) Term(i uint64) (uint64, error) {
	switch {
	case i == l.compacted.Index:
		return l.compacted.Term, nil
	case i < l.compacted.Index:
		return 0, raft.ErrCompacted
	case i > l.last():
		return 0, raft.ErrUnavailable
	case i > l.base:
		return l.entries[i-l.base-1].GetTerm(), nil
	case i == l.base:
		return l.baseTerm, nil
	}
	old, err := l.oldRange(i, i+1)
	if err != nil {
		return 0, err
	}
	return old[0].GetTerm(), nil
}

// FirstIndex returns the index of the first entry that the log still has. It implements raft.Storage.
func (l *Log) FirstIndex() (uint64, error) { return l.compacted.Index + 1, nil }

// LastIndex returns the index of the last entry, 0 if there is none. It implements raft.Storage.
func (l *Log) LastIndex() (uint64, error) { return l.last(), nil }

// Snapshot implements raft.Storage. It always reports that no snapshot is available, because the
// log does not know about checkpoints. Package raftgroup overrides it to offer the replica's
// checkpoint.
func (l *Log) Snapshot() (*raftpb.Snapshot, error) {
	return nil, raft.ErrSnapshotTemporarilyUnavailable
}
