package txn

import (
	"crypto/sha256"
	"encoding/binary"

	"raftbank/internal/core/ledger"
)

// actorContext separates the hashes of actors from any other use of the key.
const actorContext = "raftbank actor"

// ActorHasher hashes actors. The hash is combined into Vote.TextHash by XOR, so that participants
// compare their actors together with their texts. The last hash is cached, because the votes of a
// batch share an actor.
type ActorHasher struct {
	actor ledger.Actor
	hash  uint64
}

// Hash returns the hash of an actor, or 0 for none. keys must be the same in all calls.
func (h *ActorHasher) Hash(keys *KeyRing, a ledger.Actor) uint64 {
	if a == (ledger.Actor{}) {
		return 0
	}
	if a != h.actor {
		b := append(make([]byte, 0, 256), actorContext...)
		b = append(b, keys.Keys[0].Secret[:]...)
		b = ledger.Actors{{Actor: a}}.AppendTo(b)
		sum := sha256.Sum256(b)
		h.actor, h.hash = a, binary.LittleEndian.Uint64(sum[:])|1
	}
	return h.hash
}
