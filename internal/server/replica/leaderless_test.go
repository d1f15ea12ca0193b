package replica

import (
	"testing"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
)

func TestStatusIsSentIfNoLeaderCanEndAnAudit(t *testing.T) {
	b := newBank(t).boot()
	b.barrier(1)
	b.tick(1)
	leader := b.leader(1)
	left := leader%3 + 1
	b.wantNoReply("the status beside a leader", b.send(left, &wire.AdminRequest{Kind: wire.AdminStatus}))
	b.kill(leader)
	b.kill(left%3 + 1)
	b.until("the leader is missed", 200, func() bool { return b.replicas[left].Group.Leader() == 0 })

	var s serverapi.ServerStatus
	b.admin(left, wire.AdminStatus, nil, &s)
	if !s.Up || s.Server != int(left) || s.Hash != "" || s.Counters != nil || s.Accounts != 0 {
		t.Errorf("got %+v", s)
	}
	b.wantNoReply("a stale read", b.send(left, &wire.BalanceRequest{Accounts: []shard.Account{1}}))
}
