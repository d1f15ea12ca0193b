package replica

import (
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// isFoundingQuery reports whether m asks for the cluster's founding time, the time of its first
// row. Clients do that with a stale Finality query for the time 0.
func isFoundingQuery(m *wire.QueryRequest) bool {
	return !m.Strong && m.Kind == query.Finality.Number && query.Finality.Args(m).At == query.At(0)
}

// answerFounding answers the query for the founding time, which a client sends first on every
// connection. If the first row is damaged, it answers without that time. Otherwise no client could
// connect if the row were damaged on every replica, and all payments would stop.
func (r *Replica) answerFounding(c call, m *wire.QueryRequest) {
	answer := &serverapi.Finality{}
	var err error
	_ = tryRead(r.options.Damage, func() { answer, err = r.view().Finality(query.Finality.Args(m)) })
	r.answerWith(c, answer, err)
}
