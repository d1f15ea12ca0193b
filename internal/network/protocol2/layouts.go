package protocol2

import (
	"encoding/binary"
	"slices"

	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/codec"
)

// values returns pointers to the values of a frame, in their order. It returns nil for a message that
// 0.11.0 does not have.
func (old *oldMessage) values(version byte) []any {
	values := old.baseValues()
	var table, tickets any
	switch m := old.message.(type) {
	case *wire.HelloReply:
		table = &m.Table
	case *wire.Greet:
		table = &m.Table
	case *wire.GreetReply:
		table = &m.Table
	case *wire.Reply:
		table, tickets = &m.Table, &m.Ticket
	case *wire.TransferRequest:
		tickets = &m.Tickets
	case *wire.PrepareRequest:
		tickets = &m.Tickets
	}
	if table != nil && version >= splitsVersion {
		values = append(values, table)
	}
	if h := wire.HeaderOf(old.message); h != nil {
		values = slices.Insert(values, 0, any(&h.Request), any(&h.Shard), any(&h.Placement))
		if version >= actorsVersion {
			values = append(values, &h.Actors)
		}
	}
	if tickets != nil && version >= ticketsVersion {
		values = append(values, tickets)
	}
	return values
}

// baseValues returns the values of baseVersion, without a request's header.
func (old *oldMessage) baseValues() []any {
	switch m := old.message.(type) {
	case *wire.Hello:
		return []any{&m.Role, &m.Bank, &m.KeyID, &m.Server, &m.Nonce, &m.Token}
	case *wire.HelloReply:
		return []any{&m.Bank, &m.Server, &m.Shard, &m.Placement, &m.Nonce, &m.Proof, &m.Refuse, &m.Keys, &m.Revoked, &m.Topology}
	case *wire.Proof:
		return []any{&m.MAC}
	case *wire.Ping, *wire.Pong:
		return []any{}
	case *wire.Raft:
		return []any{&m.Shard, &m.From, &m.To, &m.TimeNs, (*raftMessages)(m)}
	case *wire.Probe:
		return []any{&m.Shard, &m.Server, &m.Incarnation, &m.State, &m.Term, &m.LastIndex, &m.Known, &m.Founding}
	case *wire.ProbeReply:
		return []any{&m.Shard, &m.Server, &m.Incarnation, &m.State, &m.Term, &m.LastIndex, &m.Lead, &m.Members, &m.Founding,
			&m.About, &m.Verdict, &m.RememberedTerm, &m.RememberedIndex, &m.Lacks, &m.Lost}
	case *wire.Checkpoint:
		return []any{&m.Shard, &m.From, &m.Index, &m.Term, &m.Point}
	case *wire.CheckpointAsk:
		return []any{&m.Shard, &m.From, &m.Index, &m.Kind, &m.Position, &m.Known}
	case *wire.CheckpointPart:
		return []any{&m.Shard, &m.From, &m.Manifest, &m.Kind, &m.Position, &m.Sum, &m.Data}
	case *wire.Greet:
		return []any{&m.Shard, &m.Term, &m.Known}
	case *wire.GreetReply:
		return []any{&m.Shard, &m.Term, &m.State, &m.Leader, &m.Witness}
	case *wire.TransferRequest:
		return []any{&m.Again, &m.Records}
	case *wire.PrepareRequest:
		return []any{&m.Again, &m.Records, &m.Digests}
	case *wire.ChangeRequest:
		return []any{&m.Changes}
	case *wire.FinishRequest:
		return []any{&m.Blocks}
	case *wire.InquireRequest:
		return []any{&m.Poison, &m.Reason, &m.Items}
	case *wire.StatusRequest:
		return []any{&m.IDs}
	case *wire.CancelRequest:
		return []any{&m.IDs}
	case *wire.BalanceRequest:
		return []any{&m.Strong, &m.Accounts}
	case *wire.AuditRequest:
		return []any{&m.Step, &m.Number, (*auditBlocks)(&m.Blocks)}
	case *wire.QueryRequest:
		return []any{&m.Kind, &m.Strong, &old.query}
	case *wire.TableRequest:
		return []any{&m.Table}
	case *wire.AdminRequest:
		return []any{&m.Kind, &m.Body}
	case *wire.Reply:
		return []any{&m.Request, &m.Status, &m.Leader, &m.Text, &m.Committed, &m.Voted, &m.Results, &m.Blocks,
			&old.balances, &m.Term, &m.Applied, &m.Role, &m.Body}
	}
	return nil
}

// raftMessages stands for the Messages and the Data of a wire.Raft.
type raftMessages wire.Raft

// auditBlocks are the certificates of an AuditRequest. Unlike all others, they end with their MAC.
type auditBlocks []txn.Block

func (blocks *auditBlocks) appendTo(b []byte) []byte {
	b = binary.LittleEndian.AppendUint32(b, uint32(len(*blocks)))
	for _, k := range *blocks {
		b = wire.AppendValues(b, &k.Bank, &k.Shard, &k.KeyID, &k.Stamp, new(uint32(k.Slots())))
		b = wire.AppendValues(k.AppendSlots(b), &k.MAC)
	}
	return b
}

func (blocks *auditBlocks) read(r *codec.Reader) {
	for n := r.Uint32(); n > 0 && r.Err() == nil; n-- {
		var k txn.Block
		wire.ReadValues(r, &k.Bank, &k.Shard, &k.KeyID, &k.Stamp)
		if !k.DecodeSlots(r.Bytes(uint64(r.Uint32()) * txn.VoteSize)) {
			r.Invalid("the times or the version in a certificate do not match its votes")
		}
		wire.ReadValues(r, &k.MAC)
		*blocks = append(*blocks, k)
	}
}
