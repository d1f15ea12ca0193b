package replica

import (
	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
)

// Time for queries. Work is measured in estimated microseconds of the event loop.
const (
	// turnWork is available to each class of query in one turn.
	turnWork = 500
	// cheapWork is the most that a cheap query costs. Cheap queries have no limit per tick.
	cheapWork = 40
	// Reads get spare time: quietWork in each tick of an idle replica, which is half of the time.
	// Each log entry and each row written takes some of it away, down to busyWork. That is reached at
	// about 200 entries or 50,000 rows a second.
	quietWork      = 25_000
	busyWork       = 5_000
	entryWork      = 2_000
	writtenRowWork = 8
	// followers is how many token holders can read all new events, or all new rows, at any load.
	followers = 4
	// poisonWork is available to poison in each tick. Poison writes permanent rows, so it has its
	// own allowance. After an outage, clients poison everything that they had in flight, so enough
	// for 32,768 transfers can be saved up.
	poisonWork  = 2_000
	poisonSaved = 32_768 * poisonedWork
	// idWork is available to one holder's lookups of the id check in each tick, which is a quarter of
	// the time, or 500,000 unknown ids a second.
	idWork = 12_500
	// Payments wait for lookups of names, so each one that the leader takes adds paymentNameWork to
	// the next tick, up to quietWork. That covers its payer and its payee.
	paymentNameWork = 2 * identityWork
)

// grants returns the work that each class gets in the next tick.
func (l *load) grants() [queryClasses]grant {
	spare := max(quietWork-l.entries.times(entryWork)-l.rows.times(writtenRowWork), busyWork)
	names := min(spare+paymentNameWork*l.taken, quietWork)
	// A reader of the history gets what the new rows take, however fast the machine writes them, and
	// spare time to catch up.
	following := func(newWork int) grant {
		catchUp := min(spare, quietWork/2)
		return grant{total: followers*newWork + 2*catchUp, share: newWork + catchUp}
	}
	// A page of events is charged for view.RowsPerEvent rows each, even if its payments have fewer.
	newEvents := max(l.rows.times(eventRowWork), l.payments.times(view.RowsPerEvent*eventRowWork))
	return [queryClasses]grant{
		poisonQuery:    {total: poisonWork, share: poisonSaved, saved: poisonSaved},
		idQuery:        {total: 2 * idWork, share: idWork},
		nameQuery:      {total: names + busyWork, share: names},
		eventQuery:     following(newEvents),
		rowQuery:       following(l.rows.times(1) / rawRowsWork),
		expensiveQuery: {total: spare, share: spare},
	}
}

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
	// maxExpensive is how many of its expensive queries can wait, and how many for events or for
	// rows. Further ones get BUSY.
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
	if q, ok := m.(*wire.QueryRequest); ok {
		return rowFor(q.Kind).cost(r, q).class
	}
	return expensiveQuery
}
