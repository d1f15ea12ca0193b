package txn

import (
	"crypto/sha256"
	"encoding/binary"

	"raftbank/internal/core/ledger"
	"raftbank/internal/support/invariant"
)

// This file compares the texts that the participants of a transfer have stored (ledger/onetext.go).

// textContext separates text hashes from any other use of the key.
const textContext = "raftbank text"

// TextHash returns the hash of an operation's text for a certificate, or 0 if it has none. The hash
// depends on the bank's key, so that a holder of the certificate can neither guess an erased text
// from it nor prepare two texts with the same hash. It is never written to a log or a row.
func (r *KeyRing) TextHash(op ledger.Operation) uint64 {
	if len(op) == 1 {
		return 0
	}
	var memory [256]byte
	id := op.ID()
	prefix := append(append(append(memory[:0], textContext...), r.Keys[0].Secret[:]...), id[:]...)
	all := op.AppendText(prefix)
	if len(all) == len(prefix) {
		return 0
	}
	sum := sha256.Sum256(all)
	return binary.LittleEndian.Uint64(sum[:]) | 1
}

// CompareText completes a shard's result for a request. It sets res.TextHash for the certificate.
// For a retry, it also sets ledger.ReasonOtherText if the stored text differs from the request's,
// or may differ from the authoritative copy on the text shard. repeated says that the shard knew
// the id before the request.
func (r *KeyRing) CompareText(s *ledger.State, request ledger.Operation, res *ledger.Result, repeated bool) {
	accepted := res.Code == ledger.ResultState && (res.State == ledger.Prepared || res.State == ledger.Committed)
	if !accepted || request.ChangesHold() || len(request) == 1 { // a single record has no text
		return
	}
	stored := request
	if repeated {
		op, elsewhere := s.StoredText(request.ID())
		if stored = op; elsewhere != 0 || stored.Text() != request.Text() {
			invariant.Sometimes("txn: a retry had other text")
			res.Reason = ledger.ReasonOtherText
		}
	}
	if res.Timed && len(stored) > 1 {
		if s.IsTextShard(stored) {
			res.TextHash = r.TextHash(stored)
		}
	}
}

// confirmsText reports whether a vote of the text shard shows that this shard has the same text and
// actor. A vote without a time was cast below ledger.LevelFacts, and has neither a hash nor an
// actor.
func (t *pending) confirmsText(v *Vote) bool {
	return (v.TimeNs != 0 || t.bare) && v.TextHash == t.textHash
}

// textElsewhere reports whether the commit of a transfer must be flagged, so that readers fetch its
// text from the text shard. That is necessary unless this shard's copy is known to be the same.
func (p *Participant) textElsewhere(t *pending) bool {
	if t.textShard == p.self || t.textConfirmed || p.state.Marks().Level < ledger.LevelFacts {
		return false
	}
	invariant.Sometimes("txn: a participant could not confirm its text")
	return true
}
