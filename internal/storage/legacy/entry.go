package legacy

import (
	"errors"
	"fmt"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
)

// entryVersion is the first byte of every log entry that 0.1 wrote.
const entryVersion = 1

// errEntry is returned for a log entry that has the right version but cannot be decoded.
var errEntry = errors.New("invalid log entry")

// item is one step of a log entry. Only the fields of its kind are set. The numbers of the kinds
// are part of the log format and have not changed since 0.1.
type item struct {
	kind    ledger.CommandKind
	record  ledger.Record // transfer, prepare; only the id for finish, poison and cancel
	digest  ledger.Digest // prepare, finish, poison
	settled bool          // transfer, prepare: refuse instead of deferring
	commit  bool          // finish
	reason  ledger.Reason // finish, poison
	facts   []ledger.ShardFact
	first   uint64 // finish votes: position of the first vote's row
	number  uint32 // finish votes: how many; audit commands: the audit's number
	genesis *genesis
}

// genesis is how a cluster was created.
type genesis struct {
	shard          shard.ID
	openingBalance uint64
	accounts       shard.Map
}

// repeat calls read n times, or until the input has ended.
func repeat(f *codec.Reader, n uint32, read func()) {
	for ; n > 0 && f.Err() == nil; n-- {
		read()
	}
}

// decodeEntry returns the leader's time in Unix nanoseconds and the items of a log entry.
//
// Layout, little endian: version 1, proposer 8, sequence number 8, time 8, number of commands 4;
// then for each command: kind 1, settled 1, number of items 4, items.
func decodeEntry(data []byte) (timeNs int64, items []item, err error) {
	f := codec.NewReader(data)
	if v := f.Byte(); v != entryVersion {
		return 0, nil, fmt.Errorf("the entry has version %d, so raftbank 0.1 did not write it", v)
	}
	f.Bytes(16)
	timeNs = int64(f.Uint64())
	repeat(f, f.Uint32(), func() {
		kind, settled := ledger.CommandKind(f.Byte()), f.Byte() == 1
		repeat(f, f.Uint32(), func() {
			it := item{kind: kind, settled: settled}
			if !it.decode(f) {
				f.Fail(errEntry)
			}
			items = append(items, it)
		})
	})
	if f.End() != nil {
		return 0, nil, errEntry
	}
	return timeNs, items, nil
}

// decode reads the fields of the item's kind, and reports whether they are valid.
func (it *item) decode(f *codec.Reader) bool {
	switch it.kind {
	case ledger.CmdGenesis:
		it.genesis = decodeGenesis(f)
		return it.genesis != nil
	case ledger.CmdTransfer:
		f.Fill(it.record[:])
	case ledger.CmdPrepare:
		f.Fill(it.record[:])
		f.Fill(it.digest[:])
	case ledger.CmdFinish:
		f.Fill(it.record[:16])
		f.Fill(it.digest[:])
		it.commit, it.reason = f.Byte() == 1, ledger.Reason(f.Byte())
		it.facts = decodeFacts(f)
	case ledger.CmdFinishVotes:
		it.commit, it.first, it.number = true, f.Uint64(), f.Uint32()
		it.facts = decodeFacts(f)
		return it.number <= maxVotes
	case ledger.CmdPoison:
		f.Fill(it.record[:16])
		f.Fill(it.digest[:])
		it.reason = ledger.Reason(f.Byte())
	case ledger.CmdCancel:
		f.Fill(it.record[:16])
	case ledger.CmdBarrier, ledger.CmdVoid, ledger.CmdRelease, ledger.CmdAllocate:
		it.number = f.Uint32()
	default:
		return false
	}
	return true
}

// maxVotes is the most votes that one item finishes.
const maxVotes = 4096

func decodeFacts(f *codec.Reader) (facts []ledger.ShardFact) {
	repeat(f, uint32(f.Uint16()), func() {
		facts = append(facts, ledger.ShardFact{Shard: shard.ID(f.Uint32()), Fact: ledger.Fact(f.Byte()), Epoch: f.Uint32()})
	})
	return facts
}

// decodeGenesis reads bank 16, shard 4, opening balance 8, version of the map 4, number of shards 4,
// number of members 4, the shards' ranges and the members. It returns nil if the map is invalid.
func decodeGenesis(f *codec.Reader) *genesis {
	f.Bytes(16)
	g := &genesis{shard: shard.ID(f.Uint32()), openingBalance: f.Uint64()}
	version, shards, members := f.Uint32(), f.Uint32(), f.Uint32()
	var ranges []shard.Assignment
	repeat(f, shards, func() {
		ranges = append(ranges, shard.Assignment{
			Shard: shard.ID(f.Uint32()), Range: shard.Range{First: shard.Account(f.Uint64()), Last: shard.Account(f.Uint64())},
		})
	})
	f.Bytes(8 * uint64(members))
	var err error
	if g.accounts, err = shard.NewMap(ranges); err != nil || shard.Version(version) != shard.FirstVersion {
		return nil
	}
	return g
}
