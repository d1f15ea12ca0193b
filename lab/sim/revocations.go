package sim

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// Clients authenticate with tokens, which are signed with the bank's key. An operator can revoke
// one token by its id, or all existing tokens with a name. A shard keeps at most ledger.MaxRevoked
// revocations. After a key rotation, it makes room by dropping those that concern only old keys. A
// server that restarts with an old key file would then accept a revoked token again, so the shard
// also retires those keys permanently. A key's id is the Unix time of its creation, which is why
// ids are compared with times (docs/internals/protocol/settings.md).
//
// This file revokes tokens, rotates keys, models the list, and compares servers with the model.

// revocation maps a random number to the revocation of a token id or a token name. It uses only a
// few names and request numbers, so that both repeat. Until is 1<<40 seconds, a time that no run
// reaches.
func revocation(n int) ledger.Change {
	name, request := fmt.Sprintf("name-%d", n%4), uint64(n%3)
	switch {
	case n%2 == 0:
		return ledger.Revocation{Token: fmt.Sprintf("token-%d", n), Until: 1 << 40}.Change()
	case n%5 == 0:
		return ledger.RevokeRecordedName(name, request)
	}
	return ledger.RevokeName(name, request)
}

func (w *world) changesKeys() bool { return slices.Contains(w.o.Faults, string(faultKeyFiles)) }

// tokenKeys returns the token keys for this start of a server. faultKeyFiles imitates key rotation
// with outdated key files: the bank gets a new key every second, and a server may start with a file
// from any step of the last ten rotations.
func (s *server) tokenKeys() ledger.KeyRange {
	if !s.w.changesKeys() {
		return ledger.KeyRange{}
	}
	newest := uint32(s.w.wallUs() / second)
	if s.rng.chance(0.3) {
		newest -= uint32(s.rng.between(1, 10))
		s.w.countFault(faultKeyFiles)
	}
	return ledger.KeyRange{Oldest: newest - uint32(s.rng.IntN(2)), Newest: newest}
}

// drawRevocations fills a cluster's list of revocations, or revokes one token. It reports whether
// it has done either.
func (l *workload) drawRevocations(c *clientProc) bool {
	rng := l.clerks.rng
	if !l.w.changesKeys() || !rng.chance(0.2) {
		return false
	}
	t := pick(rng, l.w.check.shards)
	if len(t.ref.revoked.list) > ledger.MaxRevoked/2 || rng.chance(0.7) {
		l.change(c, t.id, revocation(rng.IntN(100)))
		return true
	}
	var changes []ledger.Change
	for i := range ledger.MaxRevoked {
		changes = append(changes, ledger.Revocation{Token: fmt.Sprintf("%d-%d", l.w.now, i), Until: 1 << 40}.Change())
	}
	op := c.call(session.Call{Shard: t.id, Build: func(h wire.Header) wire.Message {
		return &wire.ChangeRequest{Header: h, Changes: changes}
	}})
	l.track(c, op, &submission{kind: askChange, shard: t.id})
	return true
}

// refRevocations models a shard's revocations.
type refRevocations struct {
	list                map[string]refRevocation // the revocations in force, by token id or token name
	dropped             map[string]bool          // the ids and names that were dropped from a full list
	newestKey, firstKey int64                    // the newest token key seen, and the oldest key still accepted
}

type refRevocation struct {
	request string // the request that revoked a name; "" if a token id was revoked
	cutoff  int64  // a name's tokens are revoked if they start earlier (Unix seconds); 0 for an id
	lastKey int64  // the newest key that may have signed a revoked token, or 0 if unknown
}

// revoke models the revocation of a token id or a token name. The model has its own copies of two
// constants: 400 days is ledger.MaxTokenAgeSeconds, and 62 s is ledger.CutoffAheadSeconds.
func (s *refShard) revoke(c ledger.Change) verdict {
	// The token's id or name begins at byte 9. For a name, bytes 1 to 8 are the request number, by
	// which the shard recognizes a retry.
	r, subject, now := &s.revoked, string(c[9:]), s.timeNs/1e9
	old, known := r.list[subject]
	if !known && len(r.list) >= ledger.MaxRevoked {
		r.drop(func(v refRevocation) bool { return v.cutoff != 0 && v.cutoff+400*24*3600 < now })
	}
	if !known && len(r.list) >= ledger.MaxRevoked {
		return verdict{code: ledger.ResultNoEffect, reason: ledger.ReasonFull}
	}
	var v refRevocation
	if c.Kind() != ledger.ChangeRevoke {
		v = refRevocation{request: string(c[1:9]), cutoff: now + 62}
	}
	if s.level >= ledger.LevelSafeguards {
		v.lastKey = max(now, v.cutoff, r.newestKey)
	}
	if !known || old.request != v.request {
		r.list[subject] = v
		s.noteRevocation()
	}
	return verdict{code: ledger.ResultChanged}
}

// noteKeys models ChangeKeys, with which a leader logs the oldest and the newest key in its key
// file. If the list is full, it drops the revocations that concern only older keys, and retires
// those keys.
func (r *refRevocations) noteKeys(c ledger.Change, now int64) {
	oldest := int64(binary.LittleEndian.Uint32(c[1:]))
	r.newestKey = max(r.newestKey, int64(binary.LittleEndian.Uint32(c[5:])))
	for _, subject := range slices.Sorted(maps.Keys(r.list)) {
		if v := r.list[subject]; v.lastKey == 0 {
			v.lastKey = max(now, v.cutoff, r.newestKey)
			r.list[subject] = v
		}
	}
	if len(r.list) < ledger.MaxRevoked {
		return
	}
	for _, v := range r.drop(func(v refRevocation) bool { return v.lastKey != 0 && v.lastKey < oldest }) {
		r.firstKey = max(r.firstKey, v.lastKey+1)
	}
}

func (r *refRevocations) drop(useless func(refRevocation) bool) (gone []refRevocation) {
	for _, subject := range slices.Sorted(maps.Keys(r.list)) {
		if v := r.list[subject]; useless(v) {
			gone = append(gone, v)
			r.dropped[subject] = true
			delete(r.list, subject)
		}
	}
	return gone
}

// retiredKeys names the report's count of servers that have retired keys at the end of a run.
const retiredKeys = "servers with retired keys"

// revocationsAreRight checks that a server that has applied the whole log has the same revocations
// and retired keys as the model, and has not lost an acknowledged revocation.
func (k *checker) revocationsAreRight(t *shardTruth, s *server) {
	want := &t.ref.revoked
	cutoffs := map[string]int64{}
	var firstKey int64
	for _, text := range s.machine.State().RevokedTexts() {
		if name, cutoff, ok := ledger.ParseRevokedName(text); ok {
			cutoffs[name] = cutoff
		} else if first, ok := ledger.ParseFirstKey(text); ok {
			firstKey = int64(first)
			k.w.count("bank", retiredKeys, 1)
		} else {
			cutoffs[text] = 0
		}
	}
	if !maps.EqualFunc(cutoffs, want.list, func(cutoff int64, v refRevocation) bool { return cutoff == v.cutoff }) {
		k.w.fail(CheckModel, "%s has the revocations %v, want %#v", s.name(), cutoffs, want.list)
	}
	if firstKey != want.firstKey {
		k.w.fail(CheckModel, "%s accepts the keys from %d on, want %d", s.name(), firstKey, want.firstKey)
	}
	for _, acked := range k.w.load.clerks.revoked {
		subject := string(acked.change[9:])
		// A revocation may be missing only if the model has dropped it too, or if it was sent
		// neither to this shard nor to the parent from which this shard was split later.
		if _, has := cutoffs[subject]; !has && !want.dropped[subject] && k.w.ancestor(t.id, acked.version) == acked.shard {
			k.w.fail(CheckDurable, "%s has lost the acknowledged revocation of %s", s.name(), subject)
		}
	}
}
