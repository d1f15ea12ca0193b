package sim

import (
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// Every request carries the version of the placement table by which it was routed. Suppose that a
// split has moved a vote from C1 to C4, and a shard with the old table asks C1 about that vote. If
// it took C1's answer for a participant's, it could abort a transfer that C4 commits. See
// docs/internals/protocol/splits.md.
//
// A server may answer a request only under the version of the placement table by which the request
// was routed. Breaking this rule does visible harm only if other messages arrive in a certain
// order, so the rule itself is checked on every reply.

// requestVersions records the table version of each request that a server process has received, in
// a run with splits.
type requestVersions struct {
	requests map[requestKey]shard.Version
	// before is the table version that the server had when it last sent its output. A reply that
	// was built before a table change may still be sent in the turn that applies the change, or
	// when an audit's pause ends.
	before shard.Version
}

// requestKey names a request of a peer or of a client's connection.
type requestKey struct {
	peer          shard.ServerID
	conn, request uint64
}

// noteRequest records a request's version, if only a shard of the same version may answer it.
func (v *requestVersions) noteRequest(in input) {
	switch in.Message.(type) {
	case *wire.TransferRequest, *wire.PrepareRequest, *wire.InquireRequest, *wire.StatusRequest, *wire.CancelRequest,
		*wire.BalanceRequest, *wire.QueryRequest, *wire.AuditRequest, *wire.ChangeRequest:
	default:
		return
	}
	if v.requests == nil {
		v.requests = map[requestKey]shard.Version{}
	}
	h := wire.HeaderOf(in.Message)
	key := requestKey{in.Peer, in.Conn, h.Request}
	if earlier, ok := v.requests[key]; ok && earlier != h.Placement {
		v.requests[key] = 0 // ambiguous, so not checked: a restarted peer has reused the number
		return
	}
	v.requests[key] = h.Placement
}

// answersAtItsVersion checks that the server had the request's table version when it made the
// reply.
func (k *checker) answersAtItsVersion(s *server, to requestKey, r *wire.Reply) {
	asked := s.versions.requests[to]
	// Skip a request whose version is not recorded, and a reply without data, such as an error.
	if asked == 0 || s.machine == nil || len(r.Committed)+len(r.Voted)+len(r.Results)+len(r.Balances)+len(r.Body) == 0 {
		return
	}
	if now := s.machine.State().Version(); asked < s.versions.before || asked > now {
		k.w.fail(CheckPlacement, "%s has version %d of the table, but answers a request of version %d: %+v", s.name(), now, asked, r)
	}
}
