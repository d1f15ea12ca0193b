package api

import "raftbank/internal/core/ledger"

// Actor says who made a change. It is zero for changes that the bank makes itself, in a bank
// without tokens, and for changes from before format level 5. A token with an owner always sees a
// zero Actor.
type Actor struct {
	By  string `json:"by" example:"alice" doc:"The caller, as claimed by via: the name of a token, \"sso:\" and a user, or \"owner\" for any token with an owner."`
	Via string `json:"via" example:"web" doc:"The token with which the change reached the servers, which they have verified. It equals by unless it acted for another caller."`
}

// ActorOf converts a stored actor.
func ActorOf(a ledger.Actor) Actor { return Actor{By: a.Caller(), Via: a.Via} }

// IsZero reports whether no actor is recorded.
func (a Actor) IsZero() bool { return a == Actor{} }

// String returns "alice via web", or one name if both are the same.
func (a Actor) String() string {
	if a.By == a.Via {
		return a.By
	}
	return a.By + " via " + a.Via
}
