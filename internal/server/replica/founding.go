package replica

import (
	"raftbank/internal/api"
	"raftbank/internal/core/wire"
)

// answerFounding answers the query with which every connection of a client begins. If the first row
// is damaged, it reports no founding time: a block that no replica has would otherwise stop all
// payments.
func (r *Replica) answerFounding(c call, m *wire.QueryRequest) {
	answer := &api.Finality{}
	var err error
	_ = tryRead(r.options.Damage, func() { answer, err = r.view().Finality(m) })
	r.tell(c, answer, err)
}
