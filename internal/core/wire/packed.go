package wire

import (
	"encoding/binary"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

// packed is a message with a hand-written encoding, instead of the generic one in codec.go.
type packed interface {
	Message
	appendTo(b []byte) []byte
	decode(r *reader)
}

const (
	// blockBytes is the size of a block without votes.
	blockBytes = 16 + 4 + 4 + txn.StampSize + 4 + 32
	// resultBytes is the size of a result without content.
	resultBytes = 4 + 3*1 + 8 + 16 + 4 + 3*8 + 1
	// maxRaftMessages bounds Raft.Messages.
	maxRaftMessages = 16 << 10
)

func (m *Raft) appendTo(b []byte) []byte {
	b = appendU64(appendU64(appendU64(appendU32(b, uint32(m.Shard)), m.From), m.To), uint64(m.TimeNs))
	b = appendU32(b, uint32(len(m.Messages)))
	for i, v := range m.Messages {
		b = append(appendU32(b, uint32(m.Size(i))), v...)
		if m.Data == nil {
			continue
		}
		for _, part := range m.Data[i] {
			b = append(b, part...)
		}
	}
	return b
}

func (m *Raft) decode(r *reader) {
	m.Shard = shard.ID(r.Uint32())
	m.From = r.Uint64()
	m.To = r.Uint64()
	m.TimeNs = int64(r.Uint64())
	if n := r.count(4, maxRaftMessages); n > 0 {
		m.Messages = make([][]byte, n)
	}
	for i := range m.Messages {
		m.Messages[i] = r.bytes()
	}
}

func (m *PrepareRequest) appendTo(b []byte) []byte {
	b = appendU32(appendFields(b, &m.Header, &m.Again, &m.Records), uint32(len(m.Digests)))
	for i := range m.Digests {
		b = append(b, m.Digests[i][:]...)
	}
	return b
}

func (m *PrepareRequest) decode(r *reader) {
	r.fields(&m.Header, &m.Again, &m.Records)
	m.Digests = list[ledger.Digest](r, r.count(len(ledger.Digest{}), MaxBatch))
}

func (m *FinishRequest) appendTo(b []byte) []byte {
	return appendBlocks(appendFields(b, &m.Header), m.Blocks)
}

func (m *FinishRequest) decode(r *reader) {
	r.fields(&m.Header)
	m.Blocks = r.blocks()
}

func (m *Reply) appendTo(b []byte) []byte {
	b = appendFields(b, &m.Request, &m.Status, &m.Leader, &m.Text, &m.Committed, &m.Voted)
	b = appendBlocks(appendResults(b, m.Results), m.Blocks)
	return appendFields(b, &m.Balances, &m.Term, &m.Applied, &m.Role, &m.Body)
}

func (m *Reply) decode(r *reader) {
	r.fields(&m.Request, &m.Status, &m.Leader, &m.Text, &m.Committed, &m.Voted)
	r.checkRuns(m.Committed)
	r.checkRuns(m.Voted)
	m.Results, m.Blocks = r.results(), r.blocks()
	r.fields(&m.Balances, &m.Term, &m.Applied, &m.Role, &m.Body)
}

// appendResults encodes results without reflection, because a batch of holds has one for each hold.
func appendResults(b []byte, results []Result) []byte {
	b = appendU32(b, uint32(len(results)))
	for i := range results {
		v := &results[i]
		b = append(appendU32(b, v.Item), byte(v.Code), byte(v.State), byte(v.Reason))
		b = appendU64(appendU64(appendU64(b, uint64(v.Account)), v.Available.Lo), v.Available.Hi)
		b = appendU64(appendU64(appendU64(appendU32(b, v.Epoch), v.Index), v.Row), uint64(v.TimeNs))
		if v.Content == nil {
			b = append(b, 0)
			continue
		}
		b = appendFields(append(b, 1), v.Content)
	}
	return b
}

func (r *reader) results() []Result {
	n := r.count(resultBytes, MaxBatch)
	if n == 0 {
		return nil
	}
	out := make([]Result, n)
	for i := range out {
		b := r.Bytes(resultBytes - 1)
		if b == nil {
			return nil
		}
		v, le := &out[i], binary.LittleEndian
		v.Item = le.Uint32(b)
		v.Code = ledger.ResultCode(b[4])
		v.State = ledger.TransferState(b[5])
		v.Reason = ledger.Reason(b[6])
		v.Account, v.Available = shard.Account(le.Uint64(b[7:])), ledger.Amount{Lo: le.Uint64(b[15:]), Hi: le.Uint64(b[23:])}
		v.Epoch = le.Uint32(b[31:])
		v.Index = le.Uint64(b[35:])
		v.Row = le.Uint64(b[43:])
		v.TimeNs = int64(le.Uint64(b[51:]))
		if r.Bool() {
			v.Content = &Content{}
			r.fields(v.Content)
		}
	}
	return out
}

// checkRuns fails the reader if runs are empty, overlap, are out of order or go beyond MaxBatch.
func (r *reader) checkRuns(runs []Run) {
	end := uint64(0)
	for _, v := range runs {
		next := uint64(v.First) + uint64(v.Count)
		if v.Count == 0 || uint64(v.First) < end || next > MaxBatch {
			r.Invalid("run of %d items from %d on, after %d", v.Count, v.First, end)
		}
		end = next
	}
}

// appendBlocks appends certificate blocks. Unlike appendValue, it puts a block's MAC before its
// votes.
func appendBlocks(b []byte, blocks []txn.Block) []byte {
	b = appendU32(b, uint32(len(blocks)))
	for i := range blocks {
		k := &blocks[i]
		b = appendFields(b, &k.Bank, &k.Shard, &k.KeyID, &k.Stamp, &k.MAC)
		b = appendSlots(b, k)
	}
	return b
}

func (r *reader) blocks() []txn.Block {
	n := r.count(blockBytes, MaxFrameBytes/blockBytes)
	if n == 0 {
		return nil
	}
	out := make([]txn.Block, n)
	for i := range out {
		k := &out[i]
		r.fields(&k.Bank, &k.Shard, &k.KeyID, &k.Stamp, &k.MAC)
		r.slots(k, MaxFrameBytes/txn.VoteSize)
	}
	return out
}

// appendSlots appends the votes and the version of a block: the number of their slots, and the slots.
func appendSlots(b []byte, k *txn.Block) []byte {
	return k.AppendSlots(appendU32(b, uint32(k.Slots())))
}

// slots reads what appendSlots wrote, if it has at most maxSlots slots.
func (r *reader) slots(k *txn.Block, maxSlots int) {
	if !k.DecodeSlots(r.Bytes(uint64(r.count(txn.VoteSize, maxSlots)) * txn.VoteSize)) {
		r.Invalid("the times or the version in a certificate do not match its votes")
	}
}
