package protocol2

import (
	"encoding/binary"
	"errors"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// ErrDowngraded says that a program which knows a later protocol has dialled with this one. It does
// that if its first connection ends without an answer, which anybody on the network can cause.
var ErrDowngraded = errors.New("the dialler fell back to the protocol of 0.11.0, although both sides know a later one")

const (
	protocol = 2

	// Both sides state their protocol in bytes 8 to 11 of their nonce, where the proofs cover it.
	protocolMark   = "rb:"
	protocolMarkAt = 8
	protocolAt     = protocolMarkAt + len(protocolMark)
	// pingMark ends the nonce of a server.
	pingMark = "ping"

	clientKeyID = 7 // the KeyID in a client's Hello
	logsCallers = 1 // the Server in a client's Hello, if the client keeps a request log

	// The Proof of the reply to a client has these instead of a MAC.
	partialListAt = 1
	leaderAt      = 2
)

// Signed returns what the proofs of two peers cover.
func (Dialect) Signed(h *wire.Hello, r *wire.HelloReply) []byte {
	return append(wire.AppendValues(nil, &h.Bank, &oldHello(*h).Nonce, &oldHelloReply(*r).Nonce, &h.Server, &r.Server), h.Addr...)
}

func stateProtocol(nonce *[16]byte, p wire.Protocol) {
	copy(nonce[protocolMarkAt:], protocolMark)
	nonce[protocolAt] = byte(p)
}

// statedProtocol returns 0 for the nonce of a release before 0.11.0.
func statedProtocol(nonce *[16]byte) wire.Protocol {
	if string(nonce[protocolMarkAt:protocolAt]) != protocolMark {
		return 0
	}
	return wire.Protocol(nonce[protocolAt])
}

func oldHello(h wire.Hello) *wire.Hello {
	stateProtocol(&h.Nonce, h.Protocol)
	if h.Role != wire.RoleClient {
		h.Token = h.Addr
		return &h
	}
	h.KeyID = clientKeyID
	if h.LogsCallers {
		h.Server = logsCallers
	}
	return &h
}

func readHello(h *wire.Hello) error {
	h.Protocol = statedProtocol(&h.Nonce)
	if h.Protocol > protocol {
		return ErrDowngraded
	}
	if h.Role != wire.RoleClient {
		h.Addr, h.Token = h.Token, ""
		return nil
	}
	h.LogsCallers = h.Server == logsCallers
	h.KeyID, h.Server = 0, 0
	return nil
}

func oldHelloReply(r wire.HelloReply) *wire.HelloReply {
	stateProtocol(&r.Nonce, r.Protocol)
	copy(r.Nonce[protocolAt+1:], pingMark)
	if r.PartialList && r.Proof == [32]byte{} { // a peer gets a MAC, and does not read the list
		r.Proof[partialListAt] = 1
		binary.LittleEndian.PutUint32(r.Proof[leaderAt:], uint32(r.Leader))
	}
	return &r
}

func readHelloReply(r *wire.HelloReply) {
	r.Protocol = statedProtocol(&r.Nonce)
	if isMAC := [16]byte(r.Proof[16:]) != [16]byte{}; isMAC {
		return
	}
	r.PartialList = r.Proof[partialListAt] != 0
	r.Leader = shard.ServerID(binary.LittleEndian.Uint32(r.Proof[leaderAt:]))
	r.Proof = [32]byte{}
}
