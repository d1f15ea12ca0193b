package replica

import (
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
)

// A client asks for the cluster's founding time first on every connection, and its payments wait for
// the answer. So that answer needs no disk, and no intact first row either.

// loadFoundingTimes brings the times of the founding and of the split into memory, before the
// replica serves. If a row is damaged, the queries that need it read it in jobs until one succeeds.
func (r *Replica) loadFoundingTimes() {
	_ = tryRead(r.options.Damage, func() { r.state.FoundedNs() })
	_ = tryRead(r.options.Damage, func() { r.state.SplitNs() })
}

// isFoundingQuery reports whether m asks for the founding time. Clients do that with a stale
// Finality query for the time 0. If its job meets damage, it is answered without that time.
// Otherwise no client could connect if the first row were damaged on every replica.
func isFoundingQuery(m wire.Message) bool {
	q, ok := m.(*wire.QueryRequest)
	return ok && !q.Strong && q.Kind == query.Finality.Number && query.Finality.Args(q).AtNs == 0
}
