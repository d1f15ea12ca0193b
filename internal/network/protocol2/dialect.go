package protocol2

import (
	"fmt"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/codec"
)

// Frame versions. Each appends values to the one before, and 0.11.0 accepts a message only in the
// oldest version that can carry it.
const (
	baseVersion    = 7
	splitsVersion  = 8  // the placement table
	actorsVersion  = 9  // a request's actors
	ticketsVersion = 10 // the tickets of the id check
)

// Dialect is protocol 2.
type Dialect struct{}

// Append appends the frame of m to b.
func (Dialect) Append(b []byte, m wire.Message) []byte {
	if hello, ok := m.(*wire.HelloReply); ok && hello.Refuse != "" {
		return wire.AppendPlainRefusal(b, hello.Refuse)
	}
	old := toOld(m)
	version := versionOf(old.message)
	start := len(b)
	b = wire.BeginFrame(b, version, wire.TypeOf(old.message))
	for _, p := range old.values(version) {
		switch p := p.(type) {
		case *raftMessages:
			b = (*wire.Raft)(p).AppendMessages(b)
		case *auditBlocks:
			b = p.appendTo(b)
		default:
			b = wire.AppendValues(b, p)
		}
	}
	return wire.EndFrame(b, start)
}

// Decode returns the message in a frame. dialler is the role of the side that opened the connection.
//
// Errors: ErrDowngraded, and those of wire.Frame.Message.
func (Dialect) Decode(f wire.Frame, dialler wire.Role) (wire.Message, error) {
	if f.Version < baseVersion || f.Version > ticketsVersion {
		return nil, fmt.Errorf("%w: %d", wire.ErrVersion, f.Version)
	}
	old := &oldMessage{message: wire.New(f.Type)}
	values := old.values(f.Version)
	if values == nil {
		return nil, fmt.Errorf("%w: %d", wire.ErrUnknownType, uint8(f.Type))
	}
	r := codec.NewReader(f.Payload)
	for _, p := range values {
		switch p := p.(type) {
		case *raftMessages:
			wire.ReadValues(r, &p.Messages)
		case *auditBlocks:
			p.read(r)
		default:
			wire.ReadValues(r, p)
		}
	}
	if err := r.End(); err != nil {
		return nil, fmt.Errorf("%s message: %w", f.Type, err)
	}
	return old.toNew(dialler)
}

// oldMessage is a message as 0.11.0 has it. The fields of message hold what travels in them.
type oldMessage struct {
	message  wire.Message
	query    oldQuery     // of a QueryRequest
	balances []oldBalance // of a Reply
}

// toOld translates a message. It copies one that has to change.
func toOld(m wire.Message) *oldMessage {
	switch m := m.(type) {
	case *wire.Hello:
		return &oldMessage{message: oldHello(*m)}
	case *wire.HelloReply:
		return &oldMessage{message: oldHelloReply(*m)}
	case *wire.QueryRequest:
		return &oldMessage{message: m, query: toOldQuery(*m)}
	case *wire.Reply:
		return oldReply(*m)
	}
	if reply := unsolicitedReply(m); reply != nil {
		return &oldMessage{message: reply}
	}
	return &oldMessage{message: oldRequest(m)}
}

// toNew is the inverse of toOld.
func (old *oldMessage) toNew(dialler wire.Role) (wire.Message, error) {
	switch m := old.message.(type) {
	case *wire.Hello:
		return m, readHello(m)
	case *wire.HelloReply:
		readHelloReply(m)
	case *wire.QueryRequest:
		return m, old.query.readInto(m)
	case *wire.Reply:
		if notice := peerMessage(m); notice != nil && dialler == wire.RolePeer {
			return notice, nil
		}
		return m, readReply(m, old.balances)
	default:
		readRequest(m)
	}
	return old.message, nil
}

// versionOf returns the oldest version that can carry a translated message.
func versionOf(m wire.Message) byte {
	var hasTickets, afterSplit bool
	switch m := m.(type) {
	case *wire.Hello, *wire.HelloReply, *wire.TableRequest:
		afterSplit = true
	case *wire.TransferRequest:
		hasTickets = len(m.Tickets) > 0
	case *wire.PrepareRequest:
		hasTickets = len(m.Tickets) > 0
	case *wire.Reply:
		hasTickets = m.Ticket != wire.Ticket{}
		afterSplit = len(m.Table.Splits) > 0 || signedAfterSplit(m.Blocks)
	case *wire.Greet:
		afterSplit = len(m.Table.Splits) > 0
	case *wire.GreetReply:
		afterSplit = len(m.Table.Splits) > 0
	case *wire.FinishRequest:
		afterSplit = signedAfterSplit(m.Blocks)
	case *wire.AuditRequest:
		afterSplit = signedAfterSplit(m.Blocks)
	}
	h := wire.HeaderOf(m)
	switch {
	case hasTickets:
		return ticketsVersion
	case h != nil && len(h.Actors) > 0:
		return actorsVersion
	case afterSplit:
		return splitsVersion
	}
	return baseVersion
}

func signedAfterSplit(blocks []txn.Block) bool {
	for i := range blocks {
		if blocks[i].Version() > shard.FirstVersion {
			return true
		}
	}
	return false
}
