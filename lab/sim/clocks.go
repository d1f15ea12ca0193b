package sim

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/server/eventloop"
)

// A shard's clock never goes back. If its servers followed wall clocks that were an hour ahead for
// just one second, all holds that are due within that hour would expire early. A server therefore
// computes its time as its monotonic clock plus a trusted offset, and adopts a jump of the wall
// clock only after the jump has lasted for a while (package eventloop). The leader stamps entries
// with a time that a majority's clocks have reached (docs/internals/protocol/holds.md).
//
// This file makes wall clocks jump briefly, and checks that no hold ends early as a result. A
// simulated wall clock shows true time plus three errors:
//
//	skewNs         a constant error (faultSkew)
//	lastingJumpNs  a jump that the server may adopt (faultClock)
//	briefJumpNs    a jump that ends within 3 s, which the server must ignore (faultBriefJump)

const (
	// jumpLastsUs is how long a jump of the wall clock must last before a simulated server accepts
	// the new time. It is shorter than in production, so that this can happen within a run.
	jumpLastsUs = 10 * second
	// maxBriefUs is the maximum duration of a brief jump, and minQuietUs is the minimum time
	// between two brief jumps.
	maxBriefUs = 3 * second
	minQuietUs = 5 * second
)

// wallClock is a machine's wall clock, described by its offsets from true time.
type wallClock struct {
	lastingJumpNs int64 // the offset from the latest lasting jump
	briefJumpNs   int64 // the offset from a brief jump in progress
	// maxAheadNs is the furthest that the clock has ever been ahead of true time. maxLastingAheadNs
	// is the furthest that the server was allowed to follow it: brief jumps count only if the
	// server could not detect them (see bootedInJump).
	maxAheadNs, maxLastingAheadNs int64
	maxBehindNs                   int64 // the furthest that the clock has been behind; negative or 0
	// savedOffsetNs is the trusted offset that the server saved for its next start. A power failure
	// resets it to nil.
	savedOffsetNs *int64
	// bootedInJump is set if the server ever started during a brief jump without a saved offset,
	// and so could not detect the jump.
	bootedInJump bool
}

// readClocks returns what the machine's clocks show, and records the extremes for the checkers.
func (s *server) readClocks() eventloop.ClockReading {
	lastingErrorNs := s.skewNs + s.lastingJumpNs
	s.maxAheadNs, s.maxLastingAheadNs = max(s.maxAheadNs, lastingErrorNs+s.briefJumpNs), max(s.maxLastingAheadNs, lastingErrorNs)
	s.maxBehindNs = min(s.maxBehindNs, lastingErrorNs+s.briefJumpNs)
	if s.savedOffsetNs == nil && s.briefJumpNs != 0 {
		s.bootedInJump, s.maxLastingAheadNs = true, max(s.maxLastingAheadNs, lastingErrorNs+s.briefJumpNs)
	}
	return eventloop.ClockReading{WallNs: s.w.wallUs()*1000 + lastingErrorNs + s.briefJumpNs, MonotonicNs: s.w.now * 1000}
}

// saveClock keeps the server's trusted offset, as package daemon does in the data directory.
func (s *server) saveClock() {
	if s.savedOffsetNs == nil {
		s.savedOffsetNs = new(int64)
	}
	*s.savedOffsetNs = s.eventLoop.ClockOffset()
}

// planBriefJumps lets wall clocks jump and return throughout the safety phase, in half of the
// seeds.
func (w *world) planBriefJumps() {
	rng := newRandom(w.o.Seed, "brief jumps")
	if !w.o.allowsFault(faultBriefJump) || len(w.o.Faults) == 0 && rng.chance(0.5) {
		return
	}
	for at := rng.between(second, minQuietUs); at+maxBriefUs < w.plan.durationUs; at += maxBriefUs + minQuietUs + rng.between(0, 2*second) {
		w.after(at, func() { w.jumpBriefly(rng) })
	}
}

// jumpBriefly moves the clocks of one or two servers of a shard, or of all servers.
func (w *world) jumpBriefly(rng random) {
	servers, which := w.servers, "all servers"
	if n := rng.IntN(3); n > 0 {
		servers = slices.Clone(w.serversOf(pick(rng, w.servers).shard))
		rng.Shuffle(len(servers), func(i, j int) { servers[i], servers[j] = servers[j], servers[i] })
		servers = servers[:min(n, len(servers))]
		which = []string{"one server", "two servers"}[len(servers)-1]
	}
	jumpNs, direction := pick(rng, []int64{5, 60, 3600, 365 * 86400})*1e9, "forward"
	if rng.chance(0.35) {
		jumpNs, direction = -jumpNs, "back"
	}
	w.countFault(faultBriefJump)
	if slices.ContainsFunc(servers, func(s *server) bool { return len(w.check.truthFollowedBy(s).ref.holds) > 0 }) {
		w.count("bank", "brief jumps "+direction+" with open holds, "+which, 1)
	}
	for _, s := range servers {
		s.briefJumpNs = jumpNs
		w.tracef(s.name(), "its clock jumps by %d s for a moment", jumpNs/1e9)
	}
	w.after(rng.between(100*millisecond, maxBriefUs), func() {
		for _, s := range servers {
			s.briefJumpNs = 0
		}
	})
}

// majorityTime returns the latest Unix time, in nanoseconds, that a majority of a shard's clocks
// can have shown. aheadNs returns how far a server's clock has been ahead of true time.
func (k *checker) majorityTime(t *shardTruth, aheadNs func(*server) int64) int64 {
	var latest []int64
	for _, s := range k.w.serversOf(t.id) {
		latest = append(latest, k.w.wallUs()*1000+aheadNs(s))
	}
	slices.Sort(latest)
	return latest[len(latest)-1-len(latest)/2]
}

// lastingTime is majorityTime without brief jumps. A child begins with its parent's time.
func (k *checker) lastingTime(t *shardTruth) int64 {
	return max(t.times.inheritedNs, k.majorityTime(t, func(s *server) int64 { return s.maxLastingAheadNs }))
}

// holdDoesNotExpireEarly checks the promise that a brief clock jump does not shorten a hold. Three
// kinds of row imply that a hold's expiry has passed: the hold expires, a new hold is refused as
// already expired, or a capture of an existing hold is refused with ReasonNoHold. For each such
// row, lastingTime must have reached the expiry.
func (k *checker) holdDoesNotExpireEarly(t *shardTruth, r *ledger.Row) {
	record, what, end := ledger.TransferOf(&r.Record), "", int64(0)
	switch {
	case r.Kind == ledger.RowHoldEnd && record.Kind == ledger.KindExpire:
		h, _ := t.state.EndedHold(record.ID)
		what, end = "the hold expired", h.End
	case r.Reason != ledger.ReasonNoHold || r.Kind != ledger.RowIntra && r.Kind != ledger.RowPrepare:
		// The row is not a refusal with ReasonNoHold, so there is nothing to check.
	case record.Kind == ledger.KindHold: // UserData is the expiry in Unix seconds
		what, end = "the hold was refused", int64(record.UserData)
	case record.Kind == ledger.KindCapture: // UserData is the hold's row plus 1
		for _, h := range t.ref.holds { // order does not matter: rows are unique
			if h.row+1 == record.UserData && h.payerNumber == record.Debit {
				what, end = "the capture was refused", h.expirySeconds
			}
		}
	}
	if what == "" {
		return
	}
	if now := k.lastingTime(t) / 1e9; now < end {
		k.w.fail(CheckHolds, "%s at %s: %s at %d s, but the hold must stay valid until its expiry at %d s", record.ID, t.id, what, now, end)
	}
}
