package ledger

import (
	"encoding/binary"
	"slices"
	"strconv"
	"strings"

	"raftbank/internal/support/codec"
)

// This file frees the entries of a full list of revocations after the bank's key has changed.
//
// The invariant is that a revoked token stays refused: every state has either its revocation, or a
// first key that is newer than the token's. It does not depend on the key file with which a server
// runs, because the change that drops a revocation also retires the keys that it concerns.

// KeyRange has the lowest and the highest id of the keys in a key file. The id of a new key is the
// Unix time of its creation, but always higher than the ids before it.
type KeyRange struct{ Oldest, Newest uint32 }

// Change returns the change with which a leader logs its keys. Clients must not send it.
func (k KeyRange) Change() Change {
	b := binary.LittleEndian.AppendUint32([]byte{byte(ChangeKeys)}, k.Oldest)
	return binary.LittleEndian.AppendUint32(b, k.Newest)
}

// tokenKeys is what a shard knows about the keys that sign tokens. Neither field decreases.
type tokenKeys struct {
	newest uint32 // the highest id that a leader has logged
	first  uint32 // keys with lower ids are retired: their tokens are refused
}

// boundKeys sets the lastKey of a revocation that is made now. The time covers a key that no leader
// has logged yet, and the newest logged key covers one whose creator's clock was ahead. A name's
// revocation also covers tokens that are created until its cutoff.
func (s *State) boundKeys(v *Revocation) {
	if s.marks.Level < LevelSafeguards {
		return
	}
	v.lastKey = max(s.timeNs/1e9, int64(s.tokenKeys.newest))
	if v.Name != "" {
		v.lastKey = max(v.lastKey, v.Cutoff())
	}
}

// predates reports whether all tokens that a revocation covers were signed with earlier keys.
func (v Revocation) predates(key uint32) bool { return v.lastKey != 0 && v.lastKey < int64(key) }

// LastKey returns an upper bound on the ids of the keys that can have signed a token which the
// revocation covers, or 0 if that is unknown.
func (v Revocation) LastKey() int64 { return v.lastKey }

// FirstKey returns the lowest id of a key that is not retired.
func (s *State) FirstKey() uint32 { return s.tokenKeys.first }

// noteKeys applies a ChangeKeys. It retires keys only if the list is full, so that an operator can
// otherwise still return to an earlier key file.
func (s *State) noteKeys(r *codec.Reader) Result {
	keys := KeyRange{Oldest: r.Uint32(), Newest: r.Uint32()}
	if r.End() != nil || s.marks.Level < LevelSafeguards {
		return Result{Code: ResultNoEffect, Reason: ReasonSettings}
	}
	s.tokenKeys.newest = max(s.tokenKeys.newest, keys.Newest)
	for i := range s.revoked {
		if v := &s.revoked[i]; v.lastKey == 0 { // from before the upgrade
			s.boundKeys(v)
		}
	}
	if len(s.revoked) >= MaxRevoked {
		s.dropBefore(keys.Oldest)
	}
	return Result{Code: ResultChanged}
}

// dropBefore drops the revocations that predate a key, and retires the keys of their tokens.
func (s *State) dropBefore(key uint32) {
	for _, v := range s.revoked {
		if v.predates(key) {
			s.tokenKeys.first = max(s.tokenKeys.first, uint32(v.lastKey)+1)
		}
	}
	s.revoked = slices.DeleteFunc(s.revoked, func(v Revocation) bool { return v.predates(key) })
}

// RevocationsInUse counts the revocations that a full list would keep under a leader with keys.
func (s *State) RevocationsInUse(keys KeyRange) (n int) {
	for _, v := range s.revoked {
		if !s.hasExpired(v) && !v.predates(keys.Oldest) {
			n++
		}
	}
	return n
}

// FirstKeyText returns the text with which servers report that the keys below first are retired. No
// Revocation.Text has this form.
func FirstKeyText(first uint32) string {
	return firstKeyPrefix() + strconv.FormatUint(uint64(first), 10)
}

// ParseFirstKey reads a FirstKeyText. ok is false for the text of a revocation.
func ParseFirstKey(text string) (first uint32, ok bool) {
	digits, ok := strings.CutPrefix(text, firstKeyPrefix())
	if !ok {
		return 0, false
	}
	n, err := strconv.ParseUint(digits, 10, 32)
	return uint32(n), err == nil
}

func firstKeyPrefix() string { return strings.Repeat(" ", maxTokenID) + "key" }
