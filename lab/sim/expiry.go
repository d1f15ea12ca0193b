package sim

import (
	"math/big"

	"raftbank/internal/core/ledger"
)

// A leader logs the ends of expired holds only four times per second, and not at all while it is
// stalled. An expired hold must still not affect a payment: an account with 100 and an expired hold
// of 60 can pay 100. A shard therefore ends a payer's expired holds before it refuses a payment for
// lack of funds (docs/internals/protocol/holds.md, "Expired holds").
//
// The reference model applies this rule at the time recorded in each log entry. It would not notice
// a leader that records an outdated time, so the type expiries checks that separately.
// spendAtExpiry and pauseBank provoke both cases.

// endExpired ends an account's expired holds that have no prepared capture. a may be nil.
func (s *refShard) endExpired(a *refAccount) {
	if s.level < ledger.LevelSafeguards {
		return
	}
	// An expiry has no actor, even if a client's request triggers it.
	current := s.actors.current
	s.actors.current = func() ledger.Actor { return ledger.Actor{} }
	for _, h := range s.holds { // order does not matter: the model only counts rows
		if h.payer == a && h.expirySeconds <= s.timeNs/1e9 && h.reserved.Sign() == 0 {
			s.removeHold(h)
		}
	}
	s.actors.current = current
}

// endExpiredIfShort ends the expired holds of h's account if the account lacks the funds for h.
func (s *refShard) endExpiredIfShort(h *refEffect) {
	if reason, _ := h.amountRefusal(s.timeNs); reason == ledger.ReasonInsufficientFunds {
		s.endExpired(h.account)
	}
}

// expiries checks that leaders do not decide operations at an outdated time. If a hold had expired
// by every server's clock before an operation was created, the time of the operation's log entry
// must not be before that expiry.
type expiries struct {
	// knownUs is when a leader first had each hold in its state. Until then, the hold is concurrent
	// with other requests.
	knownUs map[ledger.TransferID]int64
}

// noteLeaderHolds updates knownUs after a leader has applied entries.
func (k *expiries) noteLeaderHolds(t *shardTruth, s *server) {
	for id := range t.ref.holds { // order does not matter: a map is filled
		_, known := k.knownUs[id]
		if _, open := s.machine.State().Hold(id); open && !known {
			k.knownUs[id] = s.w.now
		}
	}
}

// timeIsFresh checks, before an entry is applied, that its time is not so old that an expired hold
// would still count as active.
func (k *expiries) timeIsFresh(w *world, t *shardTruth, e *ledger.Entry) {
	askedUs := newestRequest(w, e)
	behindNs := int64(0)
	for _, s := range w.serversOf(t.id) {
		behindNs = min(behindNs, s.maxBehindNs)
	}
	// passed is the earliest time, in seconds, that any of the shard's clocks can have shown when
	// the newest request was made.
	passed := ((w.plan.calendar.startUs+askedUs)*1000 + behindNs) / 1e9
	now := max(e.TimeNs, t.ref.timeNs) / 1e9
	for id, h := range t.ref.holds { // order does not matter: it affects only the text of a failure
		// A leader knew the hold before the request, and the hold had expired by then on every
		// clock, but it is still active at the entry's time.
		if knownUs, known := k.knownUs[id]; known && knownUs < askedUs && now < h.expirySeconds && h.expirySeconds <= passed {
			w.fail(CheckHolds, "an entry of %s has the time %d s, but hold %s expired at %d s, before one of its requests was made at %d s; the entry's time must not be before that expiry",
				t.id, now, id, h.expirySeconds, passed)
		}
	}
}

// newestRequest returns the time at which the workload created the newest operation in an entry, or
// 0 if the entry has none of its operations.
func newestRequest(w *world, e *ledger.Entry) (askedUs int64) {
	for i := range e.Commands {
		for rest := e.Commands[i].Records; len(rest) > 0; {
			var op ledger.Operation
			op, rest = ledger.First(rest)
			// Skip the ends of holds: a leader may have proposed the same expiry before a client
			// did.
			if c := w.load.contents[op.Digest()]; c != nil && !op.EndsHold() {
				askedUs = max(askedUs, c.createdAt)
			}
		}
	}
	return askedUs
}

// spendAtExpiry sends a payment that needs a hold's money, right after the hold's expiry.
func (n *cardNetwork) spendAtExpiry(wallet ledger.Named, hold ledger.Transfer) {
	untilUs := int64(hold.UserData)*second - n.w.wallUs() // UserData is the expiry in Unix seconds
	if untilUs < 0 || untilUs > 10*second {
		return
	}
	spend := func(c *clientProc) {
		_, a := n.model(wallet)
		t := n.payment(wallet)
		if own := new(big.Int).Add(a.available(), hold.Amount.Big()); own.Sign() > 0 {
			t.Amount = amountOf(own)
		}
		n.submit(c, n.content(t.Record()))
	}
	n.w.after(untilUs+n.rng.between(0, 200*millisecond), func() { n.arrive(spend) })
}

// pauseBank pauses all running servers for us microseconds, as when their host stalls.
func (n *nemesis) pauseBank(us int64) {
	for _, s := range n.w.servers {
		if s.up {
			s.paused = true
			n.w.tracef(s.name(), "paused")
			n.w.after(us, s.resume)
		}
	}
}
