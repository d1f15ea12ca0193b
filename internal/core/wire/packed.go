package wire

import (
	"encoding/binary"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

// This file has the lists that are encoded by hand, because they are long or need a check.

const (
	// blockBytes is the size of a block without votes.
	blockBytes = 16 + 4 + 4 + txn.StampSize + 4 + 32
	// resultBytes is the size of a result without content.
	resultBytes    = 4 + 3*1 + 8 + 16 + 4 + 3*8 + 1
	runBytes       = 2 * 4
	ticketRunBytes = 4 + 2*8
	// maxRaftMessages bounds Raft.Messages.
	maxRaftMessages = 16 << 10
)

// AppendMessages appends the value of the field Messages, with each message followed by its Data.
func (m *Raft) AppendMessages(b []byte) []byte {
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

func (r *reader) raftMessages() (messages [][]byte) {
	if n := r.count(4, maxRaftMessages); n > 0 {
		messages = make([][]byte, n)
	}
	for i := range messages {
		messages[i] = r.bytes()
	}
	return messages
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
		b = AppendValues(append(b, 1), v.Content)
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
			r.readAll(v.Content)
		}
	}
	return out
}

// runs fails the reader if runs are empty, overlap, are out of order or go beyond MaxBatch.
func (r *reader) runs() (runs []Run) {
	end := uint64(0)
	for range r.count(runBytes, MaxBatch) {
		v := Run{First: r.Uint32(), Count: r.Uint32()}
		next := uint64(v.First) + uint64(v.Count)
		if v.Count == 0 || uint64(v.First) < end || next > MaxBatch {
			r.Invalid("run of %d items from %d on, after %d", v.Count, v.First, end)
		}
		runs = append(runs, v)
		end = next
	}
	return runs
}

func appendTickets(b []byte, tickets Tickets) []byte {
	b = appendU32(b, uint32(len(tickets)))
	for _, run := range tickets {
		b = appendU64(appendU64(appendU32(b, run.First), run.Ticket.Term), run.Ticket.Count)
	}
	return b
}

func (r *reader) tickets() (tickets Tickets) {
	for i := range r.count(ticketRunBytes, MaxBatch) {
		tickets = append(tickets, TicketRun{First: r.Uint32(), Ticket: Ticket{Term: r.Uint64(), Count: r.Uint64()}})
		if i > 0 && tickets[i].First <= tickets[i-1].First {
			r.Invalid("the tickets are out of order")
		}
	}
	return tickets
}

// appendBlocks appends certificate blocks. The slots of a block have its votes and its version.
func appendBlocks(b []byte, blocks []txn.Block) []byte {
	b = appendU32(b, uint32(len(blocks)))
	for i := range blocks {
		k := &blocks[i]
		b = AppendValues(b, &k.Bank, &k.Shard, &k.KeyID, &k.Stamp, &k.MAC)
		b = k.AppendSlots(appendU32(b, uint32(k.Slots())))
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
		r.readAll(&k.Bank, &k.Shard, &k.KeyID, &k.Stamp, &k.MAC)
		slots := r.count(txn.VoteSize, MaxFrameBytes/txn.VoteSize)
		if !k.DecodeSlots(r.Bytes(uint64(slots) * txn.VoteSize)) {
			r.Invalid("the times or the version in a certificate do not match its votes")
		}
	}
	return out
}
