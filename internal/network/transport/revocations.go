package transport

import (
	"fmt"
	"slices"
	"time"

	"raftbank/internal/core/ledger"
	"raftbank/internal/network/keys"
)

// Revocations decides which tokens are revoked. Both servers and the processes that serve the HTTP
// API use it. The zero value is empty. Add must not run concurrently with another call.
type Revocations struct {
	ids     map[string]bool
	cutoffs map[string]int64 // by token name; tokens that begin before this Unix time are revoked
}

// Add merges the revocations of a wire.HelloReply into r. It never removes one, because the server
// that sent them may be lagging.
func (r *Revocations) Add(texts []string) {
	if r.ids == nil {
		r.ids = map[string]bool{}
		r.cutoffs = map[string]int64{}
	}
	for _, text := range texts {
		if name, cutoff, ok := ledger.ParseRevokedName(text); ok {
			r.cutoffs[name] = max(r.cutoffs[name], cutoff)
		} else {
			r.ids[text] = true
		}
	}
}

// Check returns an error that wraps keys.ErrRevoked if a token is revoked.
//
// Revoking a name does not affect the short-lived tokens that commands sign for themselves with the
// key file. Otherwise a stolen token with the right operate could revoke their names, and so block
// its own revocation and the rotation of the key.
func (r Revocations) Check(t *keys.Token) error {
	cutoff, named := r.cutoffs[t.Name]
	if named && t.From.Unix() < cutoff && t.Until.Sub(t.From) > keys.CommandAge {
		return fmt.Errorf("%w, like all tokens named %s that are created before %s. "+
			"After that time, create a new token on a machine that has bank.key: raftbank token create %s --rights %s",
			keys.ErrRevoked, t.Name, time.Unix(cutoff, 0).UTC().Format(time.RFC3339), t.Name, t.Rights)
	}
	if r.ids[t.ID] {
		return t.Revoked()
	}
	return nil
}

// A revokedList holds the revocations that a server enforces, and the texts that it sends in
// handshakes. It is immutable.
type revokedList struct {
	Revocations
	texts []string
}

// Revoke replaces the server's revocations. Each is a ledger.Revocation.Text.
func (s *Server) Revoke(texts []string) {
	if slices.Equal(texts, s.revocations().texts) {
		return
	}
	list := &revokedList{texts: texts}
	list.Add(texts)
	s.revoked.Store(list)
}

func (s *Server) revocations() revokedList {
	if list := s.revoked.Load(); list != nil {
		return *list
	}
	return revokedList{}
}
