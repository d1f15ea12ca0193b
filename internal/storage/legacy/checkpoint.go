package legacy

import (
	"errors"

	"raftbank/internal/support/codec"
)

// checkpointMagic begins the ledger's part of a checkpoint. Its last byte is the version.
const checkpointMagic = "RBCHECK\x02"

// Sizes in bytes of the parts of a checkpoint that are skipped.
const (
	hashPointSize = 8 + 8 + 32
	cutRestSize   = 1 + 8 + 8 + 4 + 8 // of an audit's cut, after its number
)

// loadCheckpoint reads what the history does not contain: the time, the genesis and the audit
// numbers. Balances and prepared transfers are computed from the history instead.
//
// Layout, little endian: magic 8, shard 4, index 8, term 8, time 8, rows 8, state hash 8, CRC 4,
// chain 32, hash points, genesis, members, last allocated audit number 4, cuts, prepared transfers.
func (s *state) loadCheckpoint(head []byte) error {
	f := codec.NewReader(head)
	if string(f.Bytes(uint64(len(checkpointMagic)))) != checkpointMagic {
		return errors.New("raftbank 0.1 did not write its checkpoint")
	}
	f.Bytes(4 + 8 + 8)
	s.timeNs = int64(f.Uint64())
	f.Bytes(8 + 8 + 4 + 32)
	f.Bytes(hashPointSize * uint64(f.Uint32()))
	valid := true
	if f.Byte() == 1 {
		g := decodeGenesis(f)
		valid = g != nil && s.create(g)
	}
	if f.Byte() == 1 {
		for range 3 { // voters, learners, removed members
			f.Bytes(8 * uint64(f.Uint32()))
		}
	}
	s.allocated = f.Uint32()
	repeat(f, f.Uint32(), func() {
		s.epoch = f.Uint32()
		f.Bytes(cutRestSize)
	})
	if !valid || f.Err() != nil {
		return errors.New("its checkpoint cannot be decoded")
	}
	return nil
}
