package route

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// threeServers returns cluster C1 with servers 1 to 3, of which the given ones are connected.
func threeServers(up ...int) (*Cluster, []*Server) {
	c := New(&shard.Cluster{Shard: 1, Servers: []shard.Server{{ID: 1, Addr: "a:1"}, {ID: 2, Addr: "a:2"}, {ID: 3, Addr: "a:3"}}})
	byID := append([]*Server{nil}, c.Servers()...)
	for _, id := range up {
		byID[id].Up(1)
	}
	return c, byID
}

func TestRefusals(t *testing.T) {
	for name, test := range map[string]struct {
		reply          wire.Reply
		target         int
		pauseTicks     uint64
		doubtful, busy bool
	}{
		"hint":                    {reply: wire.Reply{Status: wire.StatusNotLeader, Leader: 3}, target: 3},
		"hint at itself":          {reply: wire.Reply{Status: wire.StatusLost, Leader: 1}, target: 2, pauseTicks: 5, doubtful: true},
		"hint at another cluster": {reply: wire.Reply{Status: wire.StatusNotLeader, Leader: 4}, target: 2, pauseTicks: 5, doubtful: true},
		"not ready":               {reply: wire.Reply{Status: wire.StatusNotReady}, target: 2, pauseTicks: 5, doubtful: true},
		"busy":                    {reply: wire.Reply{Status: wire.StatusBusy}, target: 1, pauseTicks: 2, busy: true},
		"bad request":             {reply: wire.Reply{Status: wire.StatusBadRequest}, target: 1},
		"unknown status":          {reply: wire.Reply{Status: 99}, target: 1, pauseTicks: 5},
	} {
		const now = 10

		// Server 1 has been the leader, and now refuses.
		c, s := threeServers(1, 2, 3)
		s[1].Served()
		s[1].Refused(now, &test.reply)
		pause := uint64(0)
		for c.Paused(now + pause) {
			pause++
		}
		require.Same(t, s[test.target], c.Target(now), name)
		require.Equal(t, test.pauseTicks, pause, name)
		require.Equal(t, test.doubtful, c.Doubtful(), name)
		require.Equal(t, test.busy, c.Busy(), name)

		// The refusal is forgotten once another server has served.
		s[2].Served()
		require.Same(t, s[2], c.Leader(), name)
		require.False(t, c.Busy(), name)
	}
}

func TestHintsInACirclePause(t *testing.T) {
	c, s := threeServers(1, 2, 3)
	for hop := 1; hop <= maxHops+1; hop++ {
		s[1+hop%2].Refused(1, &wire.Reply{Status: wire.StatusNotLeader, Leader: s[2-hop%2].ID()})
		require.Equal(t, hop > maxHops, c.Paused(1), "after %d hints", hop)
	}
}

func TestRequestsWaitBrieflyForTheLeadersConnection(t *testing.T) {
	c, s := threeServers(1)
	s[1].Refused(1, &wire.Reply{Status: wire.StatusNotLeader, Leader: 2})
	c.Dial(nil, 1, true)

	// There is no target while the client waits for server 2. Then it falls back on server 1.
	require.Nil(t, c.Target(1+connectWaitTicks))
	require.Same(t, s[1], c.Target(2+connectWaitTicks))
}

func TestHintDoesNotShortenTheBackOff(t *testing.T) {
	c, s := threeServers(1)
	s[2].Down(1, CauseOther, "refused")
	s[1].Refused(1, &wire.Reply{Status: wire.StatusNotLeader, Leader: 2})

	require.Empty(t, c.DialLeader(nil, 2))
	require.Same(t, s[1], c.Target(2))
	require.Equal(t, []shard.ServerID{2}, c.DialLeader(nil, 3))
}

func TestSuspectedServerIsTheLastChoice(t *testing.T) {
	c, s := threeServers(1)
	s[1].Served()

	// With a leader and nothing to send, no other server is dialled.
	require.Nil(t, c.Dial(nil, 2, false))

	// A suspected leader stays the target only until another server is connected.
	s[1].Suspect(100)
	got := c.Dial(nil, 2, false)
	require.Same(t, s[1], c.Target(2))
	require.Equal(t, []shard.ServerID{2, 3}, got)
	s[3].Up(3)
	require.Same(t, s[3], c.Target(3), "the suspected server is preferred to server 3")

	// Its heartbeat ends the suspicion.
	s[1].Heard(4, &wire.Reply{Leader: 1})
	require.Same(t, s[1], c.Target(4))
	require.Equal(t, uint64(2), s[1].SilentTicks(6))
}

func TestReconnectingBacksOff(t *testing.T) {
	c, s := threeServers(2, 3)
	now := uint64(1)
	for _, want := range []uint64{2, 4, 8, 16, 32, 64, 100, 100} {
		s[1].Down(now, CauseOther, "refused")
		since := now
		for c.Dial(nil, now, true) == nil {
			now++
		}
		require.Equal(t, want, now-since)
	}
}

func TestExplain(t *testing.T) {
	c, s := threeServers()
	check := func(explain func() (Cause, string), cause Cause, text string) {
		t.Helper()
		gotCause, got := explain()
		require.Equal(t, cause, gotCause)
		require.Equal(t, text, got)
	}

	// No server is connected.
	s[1].Down(1, CauseOther, "refused")
	check(s[1].Explain, CauseUnreachable, "server 1 of C1 (a:1) does not answer: refused")
	check(c.Explain, CauseNoServer, c.config.Silence())
	s[2].Down(1, CauseUnauthorised, "bad token")
	check(c.Explain, CauseUnauthorised, "bad token")

	// Servers are connected, but none is the leader.
	s[1].Up(2)
	check(c.Explain, CauseOther, "C1 did not answer in time (1 of 3 servers connected)")
	s[1].Refused(2, &wire.Reply{Status: wire.StatusNotLeader})
	check(c.Explain, CauseOther, "this client reaches no leader of C1, and only 1 of its 3 servers: the others are down, or cut off from this machine")
	s[3].Up(2)
	check(c.Explain, CauseOther, "C1 has no leader (2 of 3 servers answer)")

	// A server is busy.
	s[1].RefusedQuery("many queries")
	check(s[1].Explain, CauseOther, "server 1 of C1 (a:1) is busy: many queries")
	s[1].Refused(3, &wire.Reply{Status: wire.StatusBusy, Text: "full"})
	check(c.Explain, CauseOverloaded, "C1 is unavailable: server 1 is busy: full")
}
