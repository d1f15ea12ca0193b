package wire

import "raftbank/internal/core/ledger"

// MaxActorRuns bounds Header.Actors.
const MaxActorRuns = 256

// actorsOf returns the actors of a request, or nil for any other message.
func actorsOf(m Message) ledger.Actors {
	if h := HeaderOf(m); h != nil {
		return h.Actors
	}
	return nil
}

// Attributed reports whether the rows that a request causes record its actors.
func Attributed(m Message) bool {
	switch m := m.(type) {
	case *TransferRequest, *PrepareRequest, *ChangeRequest, *CancelRequest:
		return true
	case *InquireRequest:
		return m.Poison
	}
	return false
}

// Attribute replaces the actors that a received request claims with the actors to record (see
// ledger.Actors.Through). token is the name of the token on the connection, or "" in an open bank.
func Attribute(m Message, token string) {
	h := HeaderOf(m)
	if Attributed(m) {
		h.Actors = h.Actors.Through(token)
	}
}
