package replica

import "raftbank/internal/core/wire"

// Time for queries. Work is measured in estimated microseconds of the event loop.
const (
	// turnWork is available to each class of query in one turn.
	turnWork = 500
	// cheapWork is the most that a cheap query costs. Cheap queries have no limit per tick.
	cheapWork = 40
	// expensiveWork is available to expensive queries in each tick, which is 2% of the time. When
	// the log has not advanced for quietTicks, they cannot delay any payment and get quietWork.
	expensiveWork = 1_000
	quietWork     = 25_000
	quietTicks    = 20
	// poisonWork is available to poison in each tick. Poison writes permanent rows, so it has its
	// own allowance. After an outage, clients poison everything that they had in flight, so enough
	// for 32,768 transfers can be saved up.
	poisonWork  = 2_000
	poisonSaved = 32_768 * poisonedWork
	// idWork is available to the lookups of the id check in each tick, which is a quarter of the time,
	// or 500,000 unknown ids a second. Payments wait for them, so they cannot count as expensive.
	idWork = 12_500
	// nameWork is available to lookups of names in each tick, which is a tenth of the time. Payments
	// wait for those too, so each one that the leader takes adds paymentNameWork to the next tick,
	// up to quietWork. That covers its payer and its payee, however fast the machine is.
	nameWork        = 5_000
	paymentNameWork = 2 * identityWork
)

// Quotas, which package quota divides among the token holders.
const (
	// queuedBytes is the memory of the queries that wait for a turn.
	queuedBytes = 16 << 20
	// maxCancels is how many unknown ids a shard cancels in cancelTicks, which is one second. Each
	// becomes a permanent row and costs its sender nothing.
	maxCancels  = 1000
	cancelTicks = 20
)

// Flow control of one connection.
const (
	// maxExpensive is how many of its expensive queries can wait. Further ones get BUSY.
	maxExpensive = 64
	// maxUnsentBytes of replies can stay unread before its queries have to wait.
	maxUnsentBytes = 256 << 10
)

// classOf returns the class whose time a query uses.
func (r *Replica) classOf(m wire.Message) queryClass {
	if q, ok := m.(*wire.InquireRequest); ok && q.Poison {
		return poisonQuery
	}
	if q, ok := m.(*wire.StatusRequest); ok && q.IsLookup() {
		return idQuery
	}
	if r.workOf(m) <= cheapWork {
		return cheapQuery
	}
	if q, ok := m.(*wire.QueryRequest); ok && isNameLookup(q) {
		return nameQuery
	}
	return expensiveQuery
}

// isNameLookup reports whether a query finds accounts by name or number, as a payment has to.
// Clients of earlier releases do so without AccountOptions.Identity.
func isNameLookup(m *wire.QueryRequest) bool {
	return m.Kind == wire.QueryAccounts && len(m.Names)+len(m.Accounts) > 0 && !m.AccountOptions().Metadata
}
