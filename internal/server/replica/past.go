package replica

import (
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// answerPast answers a strong query about a time once that time is final. If it does not become
// final soon, the answer is provisional. It must then still include every transfer that was
// acknowledged, so what is prepared on the accounts is settled first, as for any strong read.
func (r *Replica) answerPast(c call, m *wire.QueryRequest, atNs int64, answer func()) {
	r.whenFinal(c, atNs, func() {
		accounts := m.Accounts
		if m.Kind == wire.QueryPeriod {
			accounts = []shard.Account{m.Account}
		}
		if r.state.Final(atNs) || m.Kind == wire.QueryChart {
			answer()
			return
		}
		r.settlePrepared(c, accounts, func(*txn.Settlement) { answer() })
	})
}
