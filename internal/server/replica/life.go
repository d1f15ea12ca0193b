package replica

import (
	"maps"
	"slices"

	"raftbank/internal/core/wire"
)

// lifeTicks is how often a leader tells clients that have waited for so long that it works: 100 ms. A client that
// hears nothing for half a second looks for another leader.
const lifeTicks = 2

// showLife tells the clients that have waited for a while that their requests are being worked at, so that they do
// not send copies: those would come on top of what the leader is slow with already. A leader whose log does not
// move, for it has lost its majority or its disk hangs, says nothing. The sign answers no request.
func (r *Replica) showLife() {
	applied, _ := r.state.Applied()
	moved := applied > r.shownAt
	r.shownAt = applied
	if r.lead.part == nil {
		return
	}
	var calls []call
	if oldest := r.queue.oldest(); oldest != nil {
		if !moved {
			return
		}
		if r.Group.Now()-oldest.since >= lifeTicks {
			calls = r.queue.calls()
		}
	}
	calls = append(append(calls, r.settling.calls()...), slices.Collect(maps.Keys(r.withheld.calls))...) // order does not show: conns are sorted
	// Scans and counts need no majority, and must not keep clients at a leader that has lost it.
	if r.Group.HearsMajority(lifeTicks) {
		calls = slices.Concat(calls, r.recounts.calls(), r.jobs.overdue(r.Group.Now()))
	}
	conns := r.queries.conns()
	for _, c := range calls {
		if c.server == 0 {
			conns = append(conns, c.conn)
		}
	}
	slices.Sort(conns)
	for _, conn := range slices.Compact(conns) {
		r.reply(call{conn: conn}, &wire.Reply{Status: wire.StatusOK})
	}
}
