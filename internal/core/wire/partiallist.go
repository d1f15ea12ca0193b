package wire

import (
	"encoding/binary"

	"raftbank/internal/core/shard"
)

// SetPartialList tells a client that Revoked may lack committed revocations, and names the leader
// that has them all, or 0. Like the flag of SetReadsActors, this is stored in Proof.
func (h *HelloReply) SetPartialList(leader shard.ServerID) {
	h.Proof[1] = 1
	binary.LittleEndian.PutUint32(h.Proof[2:], uint32(leader))
}

// PartialList returns what SetPartialList has put into the reply to a client's Hello.
func (h *HelloReply) PartialList() (leader shard.ServerID, partial bool) {
	return shard.ServerID(binary.LittleEndian.Uint32(h.Proof[2:])), h.Proof[1] != 0
}
