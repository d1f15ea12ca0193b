package protocol2

import (
	"math"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// The form of an old reply depends on its request, which the reply does not name. So the translation
// puts a mark into the highest byte of a request's number, and removes it from the number that the
// reply repeats. A table of open requests would have to guess when the last reply has come. Callers
// count their requests from 1, and never reach that byte.
type mark byte

const (
	markPayment mark = 0xa1 + iota // a TRANSFER or a PREPARE
	markStatus
	markLookup
	markHello // a wire.AdminHello

	markShift = 56
)

func (m mark) on(request uint64) uint64 { return request | uint64(m)<<markShift }

// unmark returns the mark of a request's number, or 0, and the number without it.
func unmark(request uint64) (mark, uint64) {
	m := mark(request >> markShift)
	if m < markPayment || m > markHello {
		return 0, request
	}
	return m, request &^ m.on(0)
}

// lookupTag is the first id of a lookup, so the other ids are one position further back.
var lookupTag = ledger.TransferID([]byte("\x00raftbank lookup"))

// metadataMark, as the second account of a strong read, asks for the metadata of the first.
const metadataMark shard.Account = math.MaxUint64

// oldRequest translates a request for a server of 0.11.0. It returns any other message unchanged.
func oldRequest(m wire.Message) wire.Message {
	switch m := m.(type) {
	case *wire.TransferRequest:
		return marked(*m, markPayment)
	case *wire.PrepareRequest:
		return marked(*m, markPayment)
	case *wire.StatusRequest:
		if !m.Lookup {
			return marked(*m, markStatus)
		}
		old := marked(*m, markLookup)
		old.IDs = slices.Concat([]ledger.TransferID{lookupTag}, m.IDs)
		return old
	case *wire.BalanceRequest:
		if m.WithMetadata {
			old := *m
			old.Accounts = slices.Concat(m.Accounts, []shard.Account{metadataMark})
			return &old
		}
	case *wire.AdminRequest:
		if m.Kind == wire.AdminHello {
			return marked(*m, markHello)
		}
	}
	return m
}

// marked returns a copy of a request with a mark on its number.
func marked[T any, P interface {
	*T
	wire.Message
}](request T, m mark) P {
	h := wire.HeaderOf(P(&request))
	h.Request = m.on(h.Request)
	return &request
}

// readRequest translates the request of a client of 0.11.0. It marks only those requests whose replies
// do not show how to translate them.
func readRequest(m wire.Message) {
	switch m := m.(type) {
	case *wire.StatusRequest:
		if len(m.IDs) > 1 && m.IDs[0] == lookupTag {
			m.Request = markLookup.on(m.Request)
			m.IDs = m.IDs[1:]
			m.Lookup = true
		}
	case *wire.BalanceRequest:
		if m.Strong && len(m.Accounts) == 2 && m.Accounts[1] == metadataMark {
			m.Accounts = m.Accounts[:1]
			m.WithMetadata = true
		}
	case *wire.AdminRequest:
		if m.Kind == wire.AdminHello {
			m.Request = markHello.on(m.Request)
		}
	}
}
