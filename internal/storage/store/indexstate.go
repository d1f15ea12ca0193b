package store

import (
	"encoding/binary"
	"errors"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/codec"
)

// indexStateKey holds the indexState that belongs to the checkpoint. Both are written in one step.
var indexStateKey = []byte("checkpoint-index")

// indexStateVersion is the first byte of an encoded indexState.
const indexStateVersion = 1

// maxAdoptedWidth limits how wide the id ranges of an index from 0.2.0 may be without the index
// being rebuilt. Widths are differences of high(id), added over all ranges. The limit is 1/256 of
// all possible ids.
const maxAdoptedWidth = 1 << 56

// indexState describes which ids the table is known to have. The table may have more, from before a
// crash.
type indexState struct {
	// indexed is the position of the first row whose id may be missing from the table.
	indexed uint64
	// ordered contains every id before indexed that is not in a bucket. Those ids are in groups.
	ordered idRanges
	// scattered is the number of ids in buckets.
	scattered uint64
	layout    BucketLayout // zero until the index has been opened

	groups groupState
}

// groupState describes the ids that are in groups, the only form in which 0.2.0 stored them. It is
// part of every checkpoint, and 0.10.0 reads it after a rollback.
type groupState struct {
	// indexed is the position of the first row whose id may not be in a group.
	indexed uint64
	// ranges, together with indexState.ordered, covers every valid id in a group. Such a group must
	// be read before it is written.
	ranges idRanges
}

// groupsAt returns the groupState of a checkpoint with that many rows.
func (s *indexState) groupsAt(rows uint64) groupState {
	g := groupState{indexed: min(rows, s.groups.indexed), ranges: s.groups.ranges.clone()}
	for _, r := range s.ordered.ranges {
		g.ranges.cover(r.lo, r.hi)
	}
	return g
}

// adoptGroups returns the state of an index that only 0.2.0 has written. If it put scattered ids
// into groups, its ranges are so wide that every new id would have to be looked up there. Then all
// ids are read from the history again, and the scattered ones are put into buckets.
func adoptGroups(g groupState) indexState {
	width := uint64(0)
	for i := range g.ranges.ranges {
		width += high(&g.ranges.ranges[i].hi) - high(&g.ranges.ranges[i].lo)
	}
	if width > maxAdoptedWidth {
		return indexState{groups: g}
	}
	return indexState{indexed: g.indexed, ordered: g.ranges.clone(), groups: g}
}

// appendTo encodes the state, without groups, for a checkpoint with that many rows: version 1, the
// layout 2, indexed 8, scattered 8, the ranges.
func (s *indexState) appendTo(b []byte, rows uint64) []byte {
	b = append(b, indexStateVersion, s.layout.Bits, s.layout.FillBits)
	b = binary.LittleEndian.AppendUint64(b, min(rows, s.indexed))
	b = binary.LittleEndian.AppendUint64(b, s.scattered)
	return s.ordered.appendTo(b)
}

var errIndexState = errors.New("invalid state of the id index")

// decodeIndexState reads what appendTo wrote, which must be all that is left in r.
func decodeIndexState(r *codec.Reader, g groupState) (indexState, error) {
	s := indexState{groups: g}
	version := r.Byte()
	s.layout.Bits, s.layout.FillBits = r.Byte(), r.Byte()
	s.indexed, s.scattered = r.Uint64(), r.Uint64()
	var err error
	s.ordered, err = decodeRanges(r)
	if err != nil || r.End() != nil || version != indexStateVersion || !s.layout.valid() || s.scattered >= 1<<positionBits {
		return indexState{}, errIndexState
	}
	return s, nil
}

// checkpointSum returns the checksum at the end of a checkpoint's value.
func checkpointSum(checkpoint []byte) uint32 {
	return binary.LittleEndian.Uint32(checkpoint[len(checkpoint)-4:])
}

// checkpointKeys returns the head of a checkpoint, with the present state of the index. The value of
// that state is the checksum of the checkpoint 4, indexState.appendTo, and a CRC32C of both 4.
func (s *Store) checkpointKeys(c Checkpoint, tail, head []byte) pendingKeys {
	groups := s.index.state.groupsAt(c.Rows)
	ids := s.index.state.appendTo(nil, c.Rows)
	return func(b *Batch) {
		checkpoint := s.encode(c, groups, tail, head)
		state := append(binary.LittleEndian.AppendUint32(nil, checkpointSum(checkpoint)), ids...)
		b.Set(indexStateKey, binary.LittleEndian.AppendUint32(state, datadir.Checksum(0, state)))
		b.Set(checkpointKey, checkpoint)
	}
}

// readIndexState returns the state of the index for the table's checkpoint.
func (s *Store) readIndexState(v *checkpointValue) (indexState, error) {
	b, ok, err := s.table.Get(indexStateKey, nil)
	if err != nil || !ok {
		return adoptGroups(v.groups), err
	}
	n := len(b) - 4
	if n < 4 || datadir.Checksum(0, b[:n]) != binary.LittleEndian.Uint32(b[n:]) {
		return indexState{}, datadir.Damaged(s.path, "contains a state of the id index that does not match its checksum")
	}
	if n > 4 && b[4] > indexStateVersion {
		return indexState{}, formatError(s.path, ledger.FormatError{What: "id index", Version: uint32(b[4]), Oldest: 1, Newest: indexStateVersion})
	}
	r := codec.NewReader(b[4:n])
	state, err := decodeIndexState(r, v.groups)
	if binary.LittleEndian.Uint32(b) != v.sum {
		// The checksums differ, so 0.2.0 wrote this checkpoint after a rollback. It has not touched
		// the buckets, and its groupState says which ids the groups have.
		state.indexed = min(state.indexed, v.groups.indexed)
	}
	if err != nil || state.indexed > v.at.Rows {
		return indexState{}, datadir.Damaged(s.path, "contains a state of the id index that cannot be decoded")
	}
	return state, nil
}
