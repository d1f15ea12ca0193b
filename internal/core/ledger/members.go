package ledger

import (
	"encoding/binary"
	"slices"

	"raftbank/internal/support/codec"
	"raftbank/internal/support/invariant"
)

// Members is the membership of a shard's Raft group. Configuration changes alter it one member at a
// time.
type Members struct {
	// Voters and Learners are Raft ids (server << 32 | incarnation), in ascending order.
	Voters, Learners []uint64
	// Removed has the former members. They can never rejoin, because a Raft id is not reused.
	Removed []uint64
}

// maxMemberList bounds Voters and Learners. Removed has no bound: it only grows, so a bound would
// limit how often a cluster's servers can be replaced.
const maxMemberList = 4096

// Clone returns a deep copy.
func (m Members) Clone() Members {
	return Members{Voters: slices.Clone(m.Voters), Learners: slices.Clone(m.Learners), Removed: slices.Clone(m.Removed)}
}

// Has reports whether a Raft id is a voter or a learner.
func (m Members) Has(id uint64) bool {
	return slices.Contains(m.Voters, id) || slices.Contains(m.Learners, id)
}

// All returns the voters and learners, in ascending order.
func (m Members) All() []uint64 {
	all := append(slices.Clone(m.Voters), m.Learners...)
	slices.Sort(all)
	return all
}

// Members returns the membership as of the last applied entry. ok is false if the founding
// membership has never changed.
func (s *State) Members() (m Members, ok bool) {
	if s.members == nil {
		return Members{}, false
	}
	return s.members.Clone(), true
}

// ChangeMembers is like Skip, for an entry that changes the membership to m.
func (s *State) ChangeMembers(index, term uint64, m Members) {
	invariant.Check(len(m.Voters) > 0 && len(m.Voters) <= maxMemberList && len(m.Learners) <= maxMemberList,
		"a membership has voters, and bounds")
	own := m.Clone()
	s.members = &own
	s.Skip(index, term)
}

// appendMembers encodes a flag byte, followed by the three lists if it is set. Each list has its
// length in 4 bytes, and each Raft id in 8.
func (s *State) appendMembers(b []byte) []byte {
	b = append(b, flag(s.members != nil))
	if s.members == nil {
		return b
	}
	for _, list := range [][]uint64{s.members.Voters, s.members.Learners, s.members.Removed} {
		b = appendRaftIDs(b, list)
	}
	return b
}

func appendRaftIDs(b []byte, ids []uint64) []byte {
	b = binary.LittleEndian.AppendUint32(b, uint32(len(ids)))
	for _, id := range ids {
		b = binary.LittleEndian.AppendUint64(b, id)
	}
	return b
}

func readRaftIDs(r *codec.Reader) (ids []uint64) {
	for range r.Count(8) {
		ids = append(ids, r.Uint64())
	}
	return ids
}

func (s *State) decodeMembers(r *codec.Reader) {
	if !r.Bool() {
		return
	}
	m := &Members{Voters: readRaftIDs(r), Learners: readRaftIDs(r), Removed: readRaftIDs(r)}
	if len(m.Voters) == 0 || !slices.IsSorted(m.Voters) || !slices.IsSorted(m.Learners) {
		r.Invalid("invalid cluster membership")
	}
	s.members = m
}
