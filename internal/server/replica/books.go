package replica

import (
	"fmt"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// This file has the rules of the company's books that a leader enforces before it proposes, because
// they depend on its clock or on the sender. Clients check them too, so that they need not try.

// datesPlausible refuses a request with an effective date in the future or absurdly far back. The
// entry gets a time that is no earlier than the one used here; reports rely on that (Day.EarliestNs).
func (r *Replica) datesPlausible(c call, records []ledger.Record) bool {
	nowNs := r.Group.Time()
	for i := range records {
		switch day := records[i].Terms().Day; {
		case day == 0 || day.Plausible(nowNs):
		case nowNs == 0:
			r.busy(c, "the new leader does not know the time yet")
			return false
		default:
			r.answers.status(c, wire.StatusBadRequest, fmt.Sprintf("transfer %s: by the clocks of %s, its effective date is in the future or more than 30 years ago",
				records[i].ID(), r.options.Shard))
			return false
		}
	}
	return true
}

// mayDebit refuses a restricted request that takes money from one of the bank's own accounts which is
// not refundable.
func (r *Replica) mayDebit(c call, records []ledger.Record) bool {
	if !r.leading(c) {
		return false
	}
	if !r.Group.OwnTermApplied() { // an account's type may have changed
		r.busy(c, "the new leader is still applying its log")
		return false
	}
	chart := r.state.Chart()
	for i := range records {
		if from := records[i].Accounts()[0]; from.OfBank() && !chart.Refundable(from) {
			r.answers.status(c, wire.StatusBadRequest, fmt.Sprintf("transfer %s: the right refund cannot pay from @world, @fx, an asset account or an account without a type; "+
				"that requires the right accounts", records[i].ID()))
			return false
		}
	}
	return true
}
