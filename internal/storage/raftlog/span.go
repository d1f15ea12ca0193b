package raftlog

import "go.etcd.io/raft/v3/raftpb"

// span is entries that follow each other, in memory.
type span struct {
	base, baseTerm uint64 // of the entry before the first; its term may be unknown: 0
	entries        []*raftpb.Entry
	bytes          int64 // of their data
}

// last returns the index of the last entry.
func (s *span) last() uint64 { return s.base + uint64(len(s.entries)) }

// holds reports whether entry i is among them.
func (s *span) holds(i uint64) bool { return i > s.base && i <= s.last() }

// put puts entries in place of whatever stood at their indexes and behind. It never writes to an array that an earlier
// slice of the entries can see.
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

// forget drops the first n entries.
func (s *span) forget(n int) {
	if n == 0 {
		return
	}
	last := s.entries[n-1]
	s.base, s.baseTerm = last.GetIndex(), last.GetTerm()
	s.bytes -= dataBytes(s.entries[:n])
	// A copy: the old array would keep what was dropped.
	s.entries = append([]*raftpb.Entry(nil), s.entries[n:]...)
}

func dataBytes(entries []*raftpb.Entry) (n int64) {
	for _, e := range entries {
		n += int64(len(e.GetData()))
	}
	return n
}
