package sim

import (
	"fmt"
	"slices"
	"strings"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// The history records who made each change. This actor has two names: Via is the token that the
// server verified, and By is the caller for whom the client says it acts. If two clients send the
// same transfer, each may be the first to reach a different participant, but readers must still see
// one actor on all shards (docs/internals/protocol/text.md, "Actors").
//
// With Options.Actors, each client has its own token and draws a caller for each operation. This
// file also has the reference model's part for actors, and their checker.

// token returns the name of the client's token, or "" if the run does not use tokens.
func (c *clientProc) token() string {
	if !c.w.o.Actors {
		return ""
	}
	return fmt.Sprint("token-", c.id)
}

// bypassActor is the actor of requests that the workload sends directly to a server, without a
// simulated client. Such requests may use any id.
var bypassActor = ledger.Actor{Via: "liar"}

// withBypassActor attributes a request to bypassActor, as a server's transport does after it has
// verified a token.
func withBypassActor(w *world, m wire.Message) wire.Message {
	if w.o.Actors {
		wire.Attribute(m, bypassActor.Via)
	}
	return m
}

// chooseCaller draws the caller of the client's next operation.
func (c *clientProc) chooseCaller() {
	if c.w.o.Actors {
		c.caller = pick(c.rng, []string{"", "ann", "bob", strings.Repeat("x", ledger.MaxCallerBytes)})
		c.driver.ActFor(c.caller)
	}
}

// refActors models the history rows that store the names of actors. No run is long enough to need a
// second row for one actor.
type refActors struct {
	current func() ledger.Actor // returns the actor of the item that is being applied
	named   []ledger.Actor
}

// nameActor counts the rows that store the current actor's name, if the actor is new. It must be
// called before an item writes a row.
func (s *refShard) nameActor() {
	if a := s.actors.current(); a.Via != "" && !slices.Contains(s.actors.named, a) {
		s.actors.named = append(s.actors.named, a)
		s.rows += uint64(len(ledger.Operation{}.WithText(a.Via + " " + a.By)))
	}
}

// noteRevocation counts the history row that records the actor of a revocation, if it has an actor.
func (s *refShard) noteRevocation() {
	if s.actors.current().Via != "" {
		s.nameActor()
		s.rows++
	}
}

// actorChecker checks that the history attributes each operation to an actor that sent its id.
type actorChecker struct {
	senders map[ledger.TransferID][]ledger.Actor
}

// noteSubmissions records the actors that the history may show for operations that c has just
// begun.
func (k *actorChecker) noteSubmissions(c *clientProc, subs []*submission) {
	if !c.w.o.Actors {
		return
	}
	if k.senders == nil {
		k.senders = map[ledger.TransferID][]ledger.Actor{}
	}
	possible := []ledger.Actor{{Via: c.token(), By: c.caller}, bypassActor}
	if slices.ContainsFunc(c.w.check.shards, func(t *shardTruth) bool { return t.ref.actors.named == nil }) {
		possible = append(possible, ledger.Actor{}) // a leader's format level may not record actors yet
	}
	for _, s := range subs {
		k.senders[s.id] = append(k.senders[s.id], possible...)
	}
}

// checkRow checks the actor in the first row of a payment, a hold or an adjustment.
func (k *actorChecker) checkRow(w *world, t *shardTruth, r *ledger.Row) {
	senders := k.senders[r.Record.ID()]
	if !r.Kind.BeginsOperation() || senders == nil {
		return
	}
	got := t.state.ActorOf(r)
	if !slices.Contains(senders, got) {
		w.fail(CheckAgreement, "row %d of %s has the actor %q, but %s was sent by %q", r.Position, t.id, got, r.Record.ID(), senders)
	}
	if got.Via != "" {
		w.count("transfer", "rows with an actor", 1)
	}
}

// shardsAgree checks that readers get the same actor for a transfer on every shard. One
// participant, the text shard, has the authoritative text and actor. Every other participant must
// store the same actor, or refer readers to the text shard. Transfers with a vote from a format
// level below ledger.LevelFacts are exempt.
func (*actorChecker) shardsAgree(w *world) {
	for _, c := range w.load.order {
		for _, p := range c.participants {
			state := w.check.truth(p).state
			o, _ := state.Lookup(c.ID)
			if o.State != ledger.Committed || !o.Timed || !o.Operation().Same(c.op) {
				continue
			}
			home := w.check.truth(w.check.textShard(c))
			authoritative, _ := home.state.Lookup(c.ID)
			got, want := state.ActorAt(o.VotePos, o.ActorLink), home.state.ActorAt(authoritative.VotePos, authoritative.ActorLink)
			if got == want {
				continue
			}
			w.count("transfer", "with another actor than on the text shard", 1)
			if state.TextAt(&state.Rows(o.FinalPos, 1)[0]) == 0 {
				w.fail(CheckAgreement, "%s reports the actor %q for %s, but the authoritative actor is %q on %s", p, got, c.ID, want, home.id)
				return
			}
		}
	}
}
