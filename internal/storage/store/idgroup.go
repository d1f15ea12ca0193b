package store

import (
	"bytes"
	"encoding/binary"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
)

// The table holds ordered ids in groups: those that differ in their last byte alone share one key, the id's first bytes behind
// indexPrefix. Clients count ids up, so that a group is mostly full, and what the table costs is counted in groups.
//
// A group's value is a list of stretches, whose ids ascend and whose positions follow each other: number of ids less one 1,
// position of the first 8, little endian, the last byte of each id. A value holds every id of its group that the
// table has ever held: who writes some more of them reads the others first.

const (
	indexPrefix = 'i'
	// stretchHead is the length of a stretch before its ids.
	stretchHead = 1 + 8
	lastByte    = len(ledger.TransferID{}) - 1
)

// groupKey appends the key of an id's group to b.
func groupKey(b []byte, id *ledger.TransferID) []byte {
	return append(append(b, indexPrefix), id[:lastByte]...)
}

// appendGroup appends the value of a group: its ids, which ascend.
func appendGroup(b []byte, ids []windowEntry) []byte {
	for len(ids) > 0 {
		n := 1
		for n < len(ids) && ids[n].position == ids[n-1].position+1 {
			n++
		}
		b = append(b, byte(n-1))
		b = binary.LittleEndian.AppendUint64(b, ids[0].position)
		for i := range ids[:n] {
			b = append(b, ids[i].id[lastByte])
		}
		ids = ids[n:]
	}
	return b
}

// stretch takes the first stretch off a group's value.
func stretch(value []byte) (position uint64, lasts, rest []byte, err error) {
	if len(value) < stretchHead || len(value) < stretchHead+int(value[0])+1 {
		return 0, nil, nil, datadir.Damaged("id index", "contains a truncated group of ids (%d bytes)", len(value))
	}
	end := stretchHead + int(value[0]) + 1
	return binary.LittleEndian.Uint64(value[1:]), value[stretchHead:end], value[end:], nil
}

// findInGroup returns the position that a group's value gives an id; false: none.
func findInGroup(value []byte, id *ledger.TransferID) (position uint64, ok bool, err error) {
	for len(value) > 0 {
		first, lasts, rest, err := stretch(value)
		if err != nil {
			return 0, false, err
		}
		if i := bytes.IndexByte(lasts, id[lastByte]); i >= 0 {
			return first + uint64(i), true, nil
		}
		value = rest
	}
	return 0, false, nil
}

// mergeGroup returns ids, which ascend, with those that the value of their group has beside them.
func mergeGroup(value []byte, ids []windowEntry) ([]windowEntry, error) {
	merged := slices.Clone(ids)
	for len(value) > 0 {
		first, lasts, rest, err := stretch(value)
		if err != nil {
			return nil, err
		}
		for i, last := range lasts {
			e := windowEntry{id: ids[0].id, position: first + uint64(i)}
			e.id[lastByte] = last
			if _, again := slices.BinarySearchFunc(ids, e, compareIDs); !again { // else what comes now counts
				merged = append(merged, e)
			}
		}
		value = rest
	}
	slices.SortFunc(merged, compareIDs)
	return merged, nil
}

// idGroups gives ids, which ascend, to a table that holds ids within the ranges alone, and then these too.
type idGroups struct {
	ids    []windowEntry
	table  Table
	stored *idRanges
	// earlier contains further ids of the table that must be preserved: groupState.ranges.
	earlier idRanges
	err     error // of the table, at which the run ends
}

// run is the Run of the groups.
func (g *idGroups) run(yield func(key, value []byte) bool) {
	var key, value []byte
	for ids := g.ids; len(ids) > 0; {
		key = groupKey(key[:0], &ids[0].id)
		n := 1
		for n < len(ids) && bytes.Equal(ids[n].id[:lastByte], key[1:]) {
			n++
		}
		group := ids[:n]
		ids = ids[n:]
		lo, hi := group[0].id, group[0].id
		lo[lastByte], hi[lastByte] = 0, 0xff
		if g.stored.mayHoldAny(&lo, &hi) || g.earlier.mayHoldAny(&lo, &hi) {
			if value, _, g.err = g.table.Get(key, value[:0]); g.err != nil {
				return
			}
			if group, g.err = mergeGroup(value, group); g.err != nil {
				return
			}
		}
		if value = appendGroup(value[:0], group); !yield(key, value) {
			return
		}
		g.stored.cover(group[0].id, group[len(group)-1].id)
	}
}
