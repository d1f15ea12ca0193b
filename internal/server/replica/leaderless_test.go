package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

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

	// While there is a leader, a follower withholds its status.
	b.wantNoReply("the status beside a leader", b.send(left, &wire.AdminRequest{Kind: wire.AdminStatus}))
	b.kill(leader)
	b.kill(left%3 + 1)
	b.until("the leader is missed", 200, func() bool { return b.replicas[left].Group.Leader() == 0 })

	// Without one, it reports that it is up, but reveals nothing about its state.
	var s serverapi.ServerStatus
	b.admin(left, wire.AdminStatus, nil, &s)
	require.True(t, s.Up)
	require.Equal(t, int(left), s.Server)
	require.Empty(t, s.Hash)
	require.Nil(t, s.Counters)
	require.Zero(t, s.Accounts)
	b.wantNoReply("a stale read", b.send(left, &wire.BalanceRequest{Accounts: []shard.Account{1}}))
}
