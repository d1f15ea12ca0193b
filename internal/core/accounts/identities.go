package accounts

import (
	"strings"

	"raftbank/internal/core/shard"
)

// identityList is a list that grows without copying more than one chunk. A copy of it is a snapshot,
// which another goroutine may read while the original grows.
type identityList struct {
	full  []identityChunk // of chunkSlots each
	last  identityChunk
	names *strings.Builder // of last
}

// identityChunk keeps all its names in one string. With a separate string for each account, the
// garbage collector would spend most of its time following their pointers.
type identityChunk struct {
	entries []identityEntry
	names   string
}

type identityEntry struct {
	number           shard.Account
	openedRow        uint64
	nameFrom, nameTo uint32 // in identityChunk.names
}

func (l *identityList) len() int { return len(l.full)*chunkSlots + len(l.last.entries) }

func (l *identityList) at(i int) Identity {
	c := &l.last
	if n := uint(i) / chunkSlots; n != uint(len(l.full)) {
		c = &l.full[n]
	}
	e := &c.entries[uint(i)%chunkSlots]
	return Identity{Number: e.number, Name: c.names[e.nameFrom:e.nameTo], OpenedRow: e.openedRow}
}

func (l *identityList) add(id Identity) {
	if len(l.last.entries) == chunkSlots {
		l.last.names = strings.Clone(l.last.names) // without the builder's spare capacity
		l.full = append(l.full, l.last)
		l.last = identityChunk{entries: make([]identityEntry, 0, chunkSlots)}
	}
	if len(l.last.entries) == 0 {
		l.names = new(strings.Builder)
	}
	from := l.names.Len()
	l.names.WriteString(id.Name)
	l.last.names = l.names.String()
	l.last.entries = append(l.last.entries, identityEntry{
		number: id.Number, openedRow: id.OpenedRow, nameFrom: uint32(from), nameTo: uint32(l.names.Len()),
	})
}
