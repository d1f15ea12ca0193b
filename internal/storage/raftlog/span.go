package raftlog

import "go.etcd.io/raft/v3/raftpb"

// span is a sequence of consecutive entries in memory.
type span struct {
	// base and baseTerm are the index and term of the entry before entries[0]. baseTerm is 0 if it
	// is unknown.
	base, baseTerm uint64
	entries        []*raftpb.Entry
	bytes          int64 // total size of the entries' data
}

// last returns the index of the last entry.
func (s *span) last() uint64 { return s.base + uint64(len(s.entries)) }

// holds reports whether entry i is in the span.
func (s *span) holds(i uint64) bool { return i > s.base && i <= s.last() }

// put appends entries, replacing any existing ones at the same or higher indexes. It never
// overwrites elements of the backing array, because Raft may still hold slices of it.
func (s *span) put(entries []*raftpb.Entry) {
	first := entries[0].GetIndex()
	if first <= s.base {
		*s = span{base: first - 1}
	}
	if keep := int(first - s.base - 1); keep < len(s.entries) {
		s.bytes -= dataBytes(s.entries[keep:])
		s.entries = s.entries[:keep:keep]
	}
	s.entries = append(s.entries, entries...)
	s.bytes += dataBytes(entries)
}

// dropFirst removes the first n entries.
func (s *span) dropFirst(n int) {
	if n == 0 {
		return
	}
	last := s.entries[n-1]
	s.base, s.baseTerm = last.GetIndex(), last.GetTerm()
	s.bytes -= dataBytes(s.entries[:n])
	// Copy the rest, so that the old array and the dropped entries can be garbage collected.
	s.entries = append([]*raftpb.Entry(nil), s.entries[n:]...)
}

func dataBytes(entries []*raftpb.Entry) (n int64) {
	for _, e := range entries {
		n += int64(len(e.GetData()))
	}
	return n
}
