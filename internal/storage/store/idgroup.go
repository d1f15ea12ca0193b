package store

import (
	"bytes"
	"encoding/binary"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
)

// The table stores ordered ids in groups. Ids that differ only in their last byte share one key,
// which is indexPrefix followed by the other 15 bytes. Clients generate ids by counting up, so most
// groups are full. That makes the table cheap, because its cost is per key.
//
// A group's value is a list of stretches. A stretch has ascending ids whose rows are at consecutive
// positions. It is encoded as the number of ids minus one (1 byte), the position of the first (8
// bytes, little endian), and the last byte of each id. A value must keep every id that its group
// has ever had, so a run that adds ids to a group first reads the existing value.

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

// appendGroup appends the encoded value of a group. ids must be sorted.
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

// stretch decodes the first stretch of a group's value. It returns the position of its first id,
// the last byte of each of its ids, and the rest of the value.
func stretch(value []byte) (position uint64, lasts, rest []byte, err error) {
	if len(value) < stretchHead || len(value) < stretchHead+int(value[0])+1 {
		return 0, nil, nil, datadir.Damaged("id index", "contains a truncated group of ids (%d bytes)", len(value))
	}
	end := stretchHead + int(value[0]) + 1
	return binary.LittleEndian.Uint64(value[1:]), value[stretchHead:end], value[end:], nil
}

// findInGroup looks up the position of an id in a group's value. ok is false if the id is absent.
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

// mergeGroup returns the sorted union of ids, which must be sorted, and the ids in their group's
// existing value.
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
			if _, again := slices.BinarySearchFunc(ids, e, compareIDs); !again { // the new position wins
				merged = append(merged, e)
			}
		}
		value = rest
	}
	slices.SortFunc(merged, compareIDs)
	return merged, nil
}

// idGroups turns sorted ids into a Run of groups, and merges them with the groups that the table
// already has.
type idGroups struct {
	ids   []windowEntry
	table Table
	// stored covers the ids in the table's groups, so a group outside it and outside earlier need
	// not be read. run extends it with the new ids.
	stored *idRanges
	// earlier contains further ids of the table that must be preserved: groupState.ranges.
	earlier idRanges
	err     error // the error that ended the run early
}

// run is the Run that yields each group's key and value.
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
