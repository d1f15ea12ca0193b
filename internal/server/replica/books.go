package replica

import (
	"fmt"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// This file has the rules of the company's books that depend on the clock, and that the leader
// therefore enforces before it proposes. Clients check them too, to avoid sending such requests.

// datesPlausible refuses a request with an effective date in the future or more than 30 years ago.
// The log entry gets a time that is no earlier than the one used here, so an effective date gives a
// lower bound for the time of its row. Reports rely on that to skip old rows (Day.EarliestNs).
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
