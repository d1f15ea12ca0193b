package transport

import (
	"time"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
)

// Revocations are in the log, so a server that starts knows only those of its checkpoint. Until it
// has caught up, a valid signature does not prove that a token may be used.

// ListStage says which revocations a server's list is sure to have.
type ListStage uint8

// The stages of a list.
const (
	ListBehind    ListStage = iota // the server waits for its cluster, or catches up with it
	ListReplaying                  // it has not yet applied its own log
	ListCaughtUp                   // it has all from before its start, and applies the later ones
	ListComplete                   // it leads a majority, and has applied an entry of its own term
)

// ListMaxAge is how long ListComplete is believed. A leader that was suspended for longer may have
// been replaced.
const ListMaxAge = 5 * time.Second

// ListState describes a server's list of revocations.
type ListState struct {
	Stage  ListStage
	Leader shard.ServerID // 0 if unknown
	// Notice says why the server does not serve. If it is empty, the server is a
	// follower that lacks nothing but entries.
	Notice    wire.Notice
	StartedAt time.Time // of the server
	At        time.Time // of this description
}

// SetListState describes the list of the last call of Revoke. Without it, the list counts as complete.
func (s *Server) SetListState(state ListState) { s.listState.Store(&state) }

// mark tells a client if the list that is read afterwards may be incomplete.
func (l *ListState) mark(reply *wire.HelloReply) {
	if l != nil && (l.Stage != ListComplete || time.Since(l.At) > ListMaxAge) {
		reply.PartialList = true
		reply.Leader = l.Leader
	}
}

// postponement returns the reply to a request that must wait for more of the list, or nil.
func (l *ListState) postponement(server shard.ServerID, t *keys.Token, m wire.Message) *wire.Reply {
	if l == nil || l.Stage >= ListCaughtUp || t.From.After(l.StartedAt.Add(keys.Skew)) {
		return nil // a token cannot have been revoked before it was created
	}
	needsLeader := true
	switch m := m.(type) {
	case *wire.AdminRequest:
		if l.allows(m.Kind) {
			return nil
		}
		needsLeader = false
	case *wire.BalanceRequest:
		needsLeader = m.Strong
	case *wire.QueryRequest:
		needsLeader = m.Strong
	}
	request := wire.HeaderOf(m).Request
	switch {
	case l.Notice != wire.Notice{}:
		return l.Notice.Reply(request)
	case needsLeader:
		return &wire.Reply{Request: request, Status: wire.StatusNotLeader, Leader: l.Leader}
	}
	return wire.NoticeAbout(server, "has not caught up with a leader since its start, so it cannot tell whether this token is revoked").Reply(request)
}

// allows reports whether an administrative request is served before the server has caught up. Those
// that bring a cluster back must work without a leader. None of them shows an account.
func (l *ListState) allows(kind string) bool {
	switch kind {
	case wire.AdminStatus, wire.AdminAddresses, wire.AdminHello, wire.AdminRepair:
		return true
	case wire.AdminAbandon, wire.AdminReplace, wire.AdminGrow, wire.AdminScrub, wire.AdminCheck, wire.AdminFault:
		return l.Stage != ListReplaying
	}
	return false
}
