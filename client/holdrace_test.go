package client

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/lab/fixtures/sessiontest"
)

// longHold reaches from the time of the fake clock beyond that of the bank.
const longHold = 50 * 365 * 24 * time.Hour

// onThreeClusters is inBubble for a bank of three clusters whose leaders check tickets.
func onThreeClusters(t *testing.T, o Options, f func(t *testing.T, n *network, c *Client)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		n.bank = sessiontest.New(topologyOfClusters(3))
		n.bank.UseTickets()
		c := n.open(t, o)
		defer c.Close()
		f(t, n, c)
	})
}

// setCluster sets a fault, such as network.mute, for all servers of a cluster.
func (n *network) setCluster(fault map[shard.ServerID]bool, cluster shard.ServerID, on bool) {
	n.set(func() {
		for s := 3*cluster - 2; s <= 3*cluster; s++ {
			fault[s] = on
		}
	})
}

// raceHolds sends two different holds under one id through two clients, so that both clients have
// asked the other cluster before either sends its hold. It checks that exactly one is placed.
func raceHolds(t *testing.T, n *network, c, other *Client) {
	t.Helper()
	first, second := twoHolds()
	first.Amount = Units(1)
	second.Amount = Units(1)
	n.set(func() { n.latency = 5 * time.Millisecond })
	var firstErr, secondErr error
	var both sync.WaitGroup
	both.Go(func() { _, firstErr = c.PlaceHold(t.Context(), first) })
	both.Go(func() { _, secondErr = other.PlaceHold(t.Context(), second) })
	both.Wait()

	winner, loser, winnerErr, loserErr := first, second, firstErr, secondErr
	if firstErr != nil {
		winner, loser, winnerErr, loserErr = second, first, secondErr, firstErr
	}
	require.NoError(t, winnerErr)
	require.ErrorIs(t, loserErr, ErrIDConflict)

	// The id alone selects the winner, and retries get the same answers.
	h, err := c.FindHold(t.Context(), winner.ID)
	require.NoError(t, err)
	require.Equal(t, winner.From, h.Payer())
	_, err = c.PlaceHold(t.Context(), winner)
	require.NoError(t, err)
	_, err = c.PlaceHold(t.Context(), loser)
	require.ErrorIs(t, err, ErrIDConflict)
}

func TestOneOfTwoRacingHoldsWins(t *testing.T) {
	for name, test := range map[string]struct {
		options     Options
		thirdIsMute bool
	}{
		"all clusters answer":          {},
		"payments skip the id check":   {options: Options{SkipIDCheck: true}},
		"an unrelated cluster is down": {thirdIsMute: true},
	} {
		t.Run(name, func(t *testing.T) {
			onThreeClusters(t, test.options, func(t *testing.T, n *network, c *Client) {
				other := n.open(t, test.options)
				defer other.Close()
				n.setCluster(n.mute, 3, test.thirdIsMute)
				for range 5 {
					raceHolds(t, n, c, other)
				}
			})
		})
	}
}

func TestEndedHoldKeepsItsID(t *testing.T) {
	onThreeClusters(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		first, second := twoHolds()
		_, err := c.PlaceHold(t.Context(), first)
		require.NoError(t, err)
		_, err = c.ReleaseHold(t.Context(), first.ID)
		require.NoError(t, err)

		_, err = c.PlaceHold(t.Context(), second)
		require.ErrorIs(t, err, ErrIDConflict)
	})
}

// During an outage, both payers have placed a hold under one id.
func TestRetryOfAnAmbiguousHoldKeepsItsOutcome(t *testing.T) {
	onThreeClusters(t, Options{}, func(t *testing.T, n *network, c *Client) {
		raiseLevel(t, c)
		first, _ := twoHolds()
		second := Hold{ID: first.ID, From: 11, To: 12, Amount: Units(75), UpTo: true, For: longHold}
		_, err := c.PlaceHold(t.Context(), first)
		require.NoError(t, err)
		n.setCluster(n.mute, 1, true)
		_, err = c.PlaceHold(t.Context(), second)
		require.NoError(t, err)
		n.setCluster(n.mute, 1, false)
		<-time.After(time.Minute) // on the fake clock, so that the retry has another expiry

		res, err := c.PlaceHold(t.Context(), second)
		require.NoError(t, err)
		require.Equal(t, Units(10), res.Applied)
	})
}

// The traffic is that of a card issuer: authorizations to a company account, and their reversals.
func TestCardsWorkWithoutAnotherCluster(t *testing.T) {
	dropLookups := func(m wire.Message) bool {
		q, ok := m.(*wire.StatusRequest)
		return ok && q.Lookup
	}
	refuseLookups := func(_ shard.ServerID, m wire.Message) string {
		if dropLookups(m) {
			return "no lookups here"
		}
		return ""
	}
	for name, test := range map[string]struct {
		fault   func(n *network)
		lasting time.Duration // what a hold waits once the fault has lasted
	}{
		"down":     {fault: func(n *network) { n.setCluster(n.down, 3, true) }},
		"cut off":  {fault: func(n *network) { n.setCluster(n.mute, 3, true) }},
		"slow":     {fault: func(n *network) { n.set(func() { n.lose = dropLookups }) }, lasting: conn.StragglerWait},
		"refusing": {fault: func(n *network) { n.set(func() { n.refuse = refuseLookups }) }},
	} {
		t.Run(name, func(t *testing.T) {
			onThreeClusters(t, Options{FailFast: true}, func(t *testing.T, n *network, c *Client) {
				const tick = 10 * time.Millisecond // a request may wait for the client's next tick
				authorizeAndReverse := func() time.Duration {
					t.Helper()
					id := NewID()
					start := time.Now()
					_, err := c.PlaceHold(t.Context(), Hold{ID: id, From: 1, To: World, Amount: Units(5), End: time.Unix(1<<32, 0)})
					took := time.Since(start)
					require.NoError(t, err)
					h, err := c.CancelHold(t.Context(), id, 1)
					require.NoError(t, err)
					require.Equal(t, "ended", h.Status)
					return took
				}
				authorizeAndReverse()
				test.fault(n)

				require.LessOrEqual(t, authorizeAndReverse(), conn.StragglerWait+2*tick)
				<-time.After(time.Minute) // on the fake clock
				require.LessOrEqual(t, authorizeAndReverse(), test.lasting+2*tick)
			})
		})
	}
}
