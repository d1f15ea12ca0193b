package wire

import (
	"encoding/binary"

	"raftbank/internal/core/shard"
)

// SetAwaited records that the request needs the outcome of a transfer with another shard, which does
// not answer. It goes with BUSY for a read, and with the result DEFER for a transfer. It only explains
// the reply.
func (m *Reply) SetAwaited(silent shard.ID) {
	m.Body = binary.LittleEndian.AppendUint32(nil, uint32(silent))
}

// Awaited returns the shard of SetAwaited, or 0. Other kinds of reply use the same bytes differently.
func (m *Reply) Awaited() shard.ID {
	if len(m.Body) < 4 {
		return 0
	}
	return shard.ID(binary.LittleEndian.Uint32(m.Body))
}
