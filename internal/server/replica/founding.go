package replica

import (
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// isFoundingQuery reports whether m is a stale Finality query for the time 0, which is how a client
// asks for the cluster's founding time.
func isFoundingQuery(m *wire.QueryRequest) bool {
	return !m.Strong && m.Kind == query.Finality.Number && query.Finality.Args(m).At == query.At(0)
}

// answerFounding answers the query with which every connection of a client begins. If the first row
// is damaged, it reports no founding time: a block that no replica has would otherwise stop all
// payments.
func (r *Replica) answerFounding(c call, m *wire.QueryRequest) {
	answer := &serverapi.Finality{}
	var err error
	_ = tryRead(r.options.Damage, func() { answer, err = r.view().Finality(query.Finality.Args(m)) })
	r.answerWith(c, answer, err)
}
