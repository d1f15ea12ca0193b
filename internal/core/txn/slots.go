package txn

import (
	"encoding/binary"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// This file encodes the votes of a block as slots of VoteSize bytes, for frames and for the MAC.
//
// Each vote has one slot. If any vote has a time or a text hash, detail slots follow. The MAC
// covers them, so they cannot be removed.
//
// A detail slot contains two runs, then detailsMark at the offset of a vote's fact, then zeros. A
// run describes consecutive votes with the same details in three 8-byte fields: the number of
// votes, the time and the text hash. Runs are as long as possible and together cover all votes. An
// unused second run is zero.
//
// After a split, a final slot contains the version of the signer's table in its first 4 bytes,
// versionMark at the offset of a vote's fact, and otherwise zeros. A block that was signed under
// the founding table has no such slot.

// VoteSize is the size in bytes of a slot.
const VoteSize = 16 + 32 + 1 + 1 + 4

const (
	factOffset  = 16 + 32
	detailsMark = 0x80
	versionMark = 0x81
	runsPerSlot = 2
	runSize     = 3 * 8
)

// AppendVote appends the slot of a vote, which does not include its time and text hash.
func AppendVote(b []byte, v *Vote) []byte {
	b = append(b, v.ID[:]...)
	b = append(b, v.Digest[:]...)
	b = append(b, byte(v.Fact), byte(v.Reason))
	return binary.LittleEndian.AppendUint32(b, v.Epoch)
}

// decode reads the slot with which b begins.
func (v *Vote) decode(b []byte) {
	v.ID, v.Digest = ledger.TransferID(b), ledger.Digest(b[16:])
	v.Fact, v.Reason = ledger.Fact(b[factOffset]), ledger.Reason(b[factOffset+1])
	v.Epoch = binary.LittleEndian.Uint32(b[factOffset+2:])
}

// Slots returns how many slots AppendSlots writes.
func (b *Block) Slots() int {
	if b.Placement != 0 {
		return voteSlots(b.Votes) + 1
	}
	return voteSlots(b.Votes)
}

// AppendSlots appends the slots of the block's votes, their details and its version.
func (b *Block) AppendSlots(to []byte) []byte { return b.appendVersion(appendVoteSlots(to, b.Votes)) }

// DecodeSlots sets Votes and Placement from what AppendSlots wrote. It returns false for any other input.
func (b *Block) DecodeSlots(in []byte) (ok bool) {
	b.Placement = 0
	if last := len(in) - VoteSize; last >= 0 && in[last+factOffset] == versionMark {
		var slot [VoteSize]byte
		b.Placement = shard.Version(binary.LittleEndian.Uint32(in[last:]))
		if b.Placement <= shard.FirstVersion || !slices.Equal(in[last:], b.appendVersion(slot[:0])) {
			return false
		}
		in = in[:last]
	}
	b.Votes, ok = decodeVoteSlots(in)
	return ok
}

func (b *Block) appendVersion(to []byte) []byte {
	if b.Placement == 0 {
		return to
	}
	var slot [VoteSize]byte
	binary.LittleEndian.PutUint32(slot[:], uint32(b.Placement))
	slot[factOffset] = versionMark
	return append(to, slot[:]...)
}

// voteSlots returns how many slots appendVoteSlots writes.
func voteSlots(votes []Vote) int {
	runs := 0
	for rest := detailed(votes); len(rest) > 0; rest = rest[runLength(rest):] {
		runs++
	}
	return len(votes) + (runs+runsPerSlot-1)/runsPerSlot
}

// appendVoteSlots appends the slots of votes, with their details.
func appendVoteSlots(b []byte, votes []Vote) []byte {
	b = slices.Grow(b, len(votes)*VoteSize)
	for i := range votes {
		b = AppendVote(b, &votes[i])
	}
	for rest := detailed(votes); len(rest) > 0; {
		b, rest = appendDetails(b, rest)
	}
	return b
}

// detailed returns votes if any of them needs a detail slot, and nil otherwise.
func detailed(votes []Vote) []Vote {
	for i := range votes {
		if votes[i].TimeNs != 0 || votes[i].TextHash != 0 {
			return votes
		}
	}
	return nil
}

// runLength returns how many votes at the start have the same details.
func runLength(votes []Vote) (n int) {
	for n < len(votes) && votes[n].TimeNs == votes[0].TimeNs && votes[n].TextHash == votes[0].TextHash {
		n++
	}
	return n
}

// appendDetails appends one detail slot, and returns the votes that it has not described.
func appendDetails(b []byte, votes []Vote) (out []byte, rest []Vote) {
	var slot [VoteSize]byte
	slot[factOffset] = detailsMark
	for i := 0; i < runsPerSlot && len(votes) > 0; i++ {
		run, n := slot[i*runSize:], runLength(votes)
		binary.LittleEndian.PutUint64(run, uint64(n))
		binary.LittleEndian.PutUint64(run[8:], uint64(votes[0].TimeNs))
		binary.LittleEndian.PutUint64(run[16:], votes[0].TextHash)
		votes = votes[n:]
	}
	return append(b, slot[:]...), votes
}

// decodeVoteSlots reads what appendVoteSlots wrote; ok is false for any other input.
func decodeVoteSlots(b []byte) (votes []Vote, ok bool) {
	if len(b)%VoteSize != 0 {
		return nil, false
	}
	n := len(b) / VoteSize
	for n > 0 && b[(n-1)*VoteSize+factOffset] == detailsMark {
		n--
	}
	if n > 0 {
		votes = make([]Vote, n)
	}
	for i := range votes {
		votes[i].decode(b)
		b = b[VoteSize:]
	}
	rest := votes
	for slot := range slices.Chunk(b, VoteSize) {
		for run := range slices.Chunk(slot[:runsPerSlot*runSize], runSize) {
			count := min(binary.LittleEndian.Uint64(run), uint64(len(rest)))
			for i := range rest[:count] {
				rest[i].TimeNs, rest[i].TextHash = int64(binary.LittleEndian.Uint64(run[8:])), binary.LittleEndian.Uint64(run[16:])
			}
			rest = rest[count:]
		}
	}
	return votes, hasDetails(b, votes)
}

// hasDetails reports whether b is exactly what appendVoteSlots writes as the detail slots of votes.
// This check gives every block a single valid encoding.
func hasDetails(b []byte, votes []Vote) bool {
	var memory [VoteSize]byte
	for rest := detailed(votes); len(rest) > 0; b = b[VoteSize:] {
		var slot []byte
		if slot, rest = appendDetails(memory[:0], rest); len(b) == 0 || !slices.Equal(slot, b[:VoteSize]) {
			return false
		}
	}
	return len(b) == 0
}
