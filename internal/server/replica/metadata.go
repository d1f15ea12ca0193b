package replica

import (
	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
)

// answerWithMetadata completes the strong read of one account with its metadata, which is usually
// on disk. The metadata may be newer than the balance, so text that has been erased is not returned.
func (r *Replica) answerWithMetadata(c call, m *wire.BalanceRequest, read accountView) {
	account := &read.balances[0]
	if account.Version == 0 { // it has never had metadata
		r.answerView(c, read)
		return
	}
	answer := r.view().WithMetadata(account.Account, func(text string) any {
		complete := read
		complete.metadata = text
		return complete
	})
	if scan, ok := answer.(*view.Scan); ok {
		r.queueScan(origin{calls: []call{c}, request: m}, scan, 0)
		return
	}
	r.answerWith(c, answer, nil)
}
