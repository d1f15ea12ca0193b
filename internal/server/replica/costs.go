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
	// Reads are guaranteed some time, and may borrow more (spare.go). An idle replica guarantees
	// quietWork per tick, which is half of the tick. Each log entry subtracts entryWork and each
	// written row writtenRowWork, down to a minimum of busyWork. That is reached at about 200 entries
	// or 50,000 rows a second.
	quietWork      = 25_000
	busyWork       = 5_000
	entryWork      = 2_000
	writtenRowWork = 8
	// historyReaders is how many token holders can read all new events, or all new rows, as fast as
	// they are written, at any load.
	historyReaders = 4
	// poisonWork is available in each tick to inquiries that poison, which write a tombstone for an
	// unknown transfer. Tombstones are permanent rows, so these inquiries have their own allowance.
	// After an outage, clients poison everything that they had in flight, so enough work for 32,768
	// transfers can be saved up.
	poisonWork  = 2_000
	poisonSaved = 32_768 * poisonedWork
	// idWork is available in each tick to one token holder's id checks, in which a client looks up
	// an id on the shards that take no part in the payment. It is a quarter of the tick, or 750,000
	// unknown ids a second.
	idWork = 12_500
	// Clients look up account names before they pay. So each payment that the leader accepts adds
	// paymentNameWork to the next grant for name lookups, up to quietWork. That is enough to look
	// up one payer and one payee.
	paymentNameWork = 2 * identityWork
)

// grants returns the work that each class gets in the next tick.
func (l *load) grants() [queryClasses]grant {
	spare := max(quietWork-l.entries.times(entryWork)-l.rows.times(writtenRowWork), busyWork)
	names := min(spare+paymentNameWork*l.accepted, quietWork)
	// A reader that follows the history is granted the work of reading the new rows, however fast
	// they are written, plus some spare time to catch up.
	following := func(newWork int) grant {
		catchUp := min(spare, quietWork/2)
		return grant{total: historyReaders*newWork + 2*catchUp, share: newWork + catchUp}
	}
	// Each event is charged as view.RowsPerEvent rows, even if its payment has fewer.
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
	// queuedBytes is the memory of the expensive queries that wait for a turn, and again of all others.
	queuedBytes = 16 << 20
	// listBytes is charged for each list in addition to its request. One token can then queue about
	// 13,000, which is three times the readers of a client server.
	listBytes = 512
	// maxCancels is how many unknown ids a shard cancels in cancelTicks, which is one second.
	maxCancels  = wire.CancelQuota
	cancelTicks = 20
)

// Flow control of one connection.
const (
	// maxExpensive is how many queries can wait in each of the classes eventQuery, rowQuery and
	// expensiveQuery. Further ones get BUSY. Lists do not count: a client server sends those of all
	// its readers, and a refusal would also pause its payments.
	maxExpensive = 64
	// The connection's queries are paused while more than maxUnsentBytes of its replies are unsent.
	maxUnsentBytes = 256 << 10
)

// costOf returns the estimated work of a query, and the class that it is charged to.
func (r *Replica) costOf(m wire.Message) cost {
	if m, ok := m.(*wire.InquireRequest); ok && m.Poison {
		return cost{work: baseWork + poisonedWork*len(m.Items), class: poisonQuery}
	}
	if m, ok := m.(*wire.StatusRequest); ok && m.Lookup {
		return cost{work: baseWork + len(m.IDs)/unknownIDsWork, class: idQuery}
	}
	var c cost
	if query, ok := m.(*wire.QueryRequest); ok {
		c = rowFor(query.Kind).cost(r, query)
	} else {
		c = cost{work: r.workOf(m), class: expensiveQuery}
	}
	if c.work <= cheapWork {
		c.class = cheapQuery
	}
	return c
}
