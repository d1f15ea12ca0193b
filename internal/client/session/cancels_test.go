package session

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/client/route"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// canceller cancels ids at a leader that accepts only so many in each second.
type canceller struct {
	*lister
	perSecond int
	used      map[uint64]int // by second
	refusals  int
}

func newCanceller(perSecond int) *canceller {
	c := &canceller{lister: newLister(), perSecond: perSecond, used: map[uint64]int{}}
	c.editReply = func(m wire.Message, reply *wire.Reply) {
		second := c.now / ticksPerSecond
		switch {
		case wire.TypeOf(m) != wire.TypeCancel:
		case c.used[second] < c.perSecond:
			c.used[second]++
		default:
			c.refusals++
			reply.Status = wire.StatusBusy
			reply.Code = wire.CodeCancelQuota
			reply.Text = "rate limit reached: C1 cancels at most 1000 unknown ids per second"
		}
	}
	return c
}

func (c *canceller) cancel(n int) (ops []OpID) {
	for range n {
		ops = append(ops, c.Call(Call{Shard: 1, Cancels: true, Build: func(h wire.Header) wire.Message {
			return &wire.CancelRequest{Header: h, IDs: []ledger.TransferID{{1}}}
		}}))
	}
	return ops
}

func TestCancellationsWaitForTheQuotaBeyondTheirDeadline(t *testing.T) {
	c := newCanceller(cancelShare)
	ops := c.cancel(15 * cancelShare)
	c.run(1)
	c.refusals = 0
	c.run(16 * ticksPerSecond)
	for _, op := range ops {
		require.NotNil(t, c.results[op].Reply)
	}
	require.Less(t, c.refusals, cancelShare/10, "the client has not paced itself")
}

func TestNewCancellationsDoNotOvertakeRefusedOnes(t *testing.T) {
	c := newCanceller(1)
	ops := c.cancel(3)
	for range 2 * ticksPerSecond {
		c.run(1)
		c.cancel(1)
	}
	c.run(ticksPerSecond / 2)
	require.Len(t, c.results, len(ops))
	for _, op := range ops {
		require.NotNil(t, c.results[op].Reply)
	}
}

func TestCancellationGivesUpIfOthersUseTheWholeQuota(t *testing.T) {
	c := newCanceller(0)
	op := c.cancel(1)[0]
	c.run(quotaPatienceTicks - 1)
	require.Empty(t, c.results)

	c.run(2)
	require.Equal(t, route.CauseQuota, c.results[op].Cause)
}

func TestOutageOfAPacedClusterIsNotBlamedOnTheQuota(t *testing.T) {
	c := newCanceller(0)
	op := c.cancel(1)[0]
	c.run(quotaPatienceTicks - 2*quotaPauseTicks)
	for _, s := range smallBank().Clusters[0].Servers {
		c.ConnDown(s.ID, "reset")
	}
	c.silent = c.leader
	c.run(3 * quotaPauseTicks)
	require.Equal(t, route.CauseNoServer, c.results[op].Cause)
}

func TestPacingEndsWithTheBacklog(t *testing.T) {
	c := newCanceller(cancelShare)
	c.cancel(cancelShare + 1)
	c.run(3 * ticksPerSecond)

	// Known ids do not count against the quota, so there is no limit on them.
	c.perSecond = 4 * cancelShare
	clear(c.results)
	c.cancel(c.perSecond)
	c.run(1)
	require.Len(t, c.results, c.perSecond)
}
