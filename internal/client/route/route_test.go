package route

import (
	"slices"
	"testing"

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
		c, s := threeServers(1, 2, 3)
		s[1].Served()
		s[1].Refused(now, &test.reply)
		pause := uint64(0)
		for c.Paused(now + pause) {
			pause++
		}
		if c.Target(now) != s[test.target] || pause != test.pauseTicks || c.Doubtful() != test.doubtful || c.Busy() != test.busy {
			t.Errorf("%s: target %s, pause %d, doubtful %v, busy %v", name, c.Target(now).ID(), pause, c.Doubtful(), c.Busy())
		}
		s[2].Served()
		if c.Leader() != s[2] || c.Busy() {
			t.Errorf("%s: the refusal still counts after server 2 has served", name)
		}
	}
}

func TestHintsInACirclePause(t *testing.T) {
	c, s := threeServers(1, 2, 3)
	for hop := 1; hop <= maxHops+1; hop++ {
		s[1+hop%2].Refused(1, &wire.Reply{Status: wire.StatusNotLeader, Leader: s[2-hop%2].ID()})
		if c.Paused(1) != (hop > maxHops) {
			t.Errorf("after %d hints: paused is %v", hop, c.Paused(1))
		}
	}
}

func TestRequestsWaitBrieflyForTheLeadersConnection(t *testing.T) {
	c, s := threeServers(1)
	s[1].Refused(1, &wire.Reply{Status: wire.StatusNotLeader, Leader: 2})
	c.Dial(nil, 1, true)
	if c.Target(1+connectWaitTicks) != nil || c.Target(2+connectWaitTicks) != s[1] {
		t.Error("want no target during the wait, and server 1 after it")
	}
}

func TestSuspectedServerIsTheLastChoice(t *testing.T) {
	c, s := threeServers(1)
	s[1].Served()
	if got := c.Dial(nil, 2, false); got != nil {
		t.Errorf("dialled %v with nothing to send", got)
	}
	s[1].Suspect(100)
	if got := c.Dial(nil, 2, false); c.Target(2) != s[1] || !slices.Equal(got, []shard.ServerID{2, 3}) {
		t.Errorf("dialled %v, want 2 and 3 while server 1 stays the target", got)
	}
	s[3].Up(3)
	if c.Target(3) != s[3] {
		t.Error("the suspected server is preferred to server 3")
	}
	s[1].Heard(4, &wire.Reply{Leader: 1})
	if c.Target(4) != s[1] || s[1].SilentTicks(6) != 2 {
		t.Error("a heartbeat of the leader did not end the suspicion")
	}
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
		if now-since != want {
			t.Fatalf("dialled again after %d ticks, want %d", now-since, want)
		}
	}
}

func TestExplain(t *testing.T) {
	c, s := threeServers()
	check := func(explain func() (Cause, string), cause Cause, text string) {
		t.Helper()
		if gotCause, got := explain(); gotCause != cause || got != text {
			t.Errorf("got %d %q, want %d %q", gotCause, got, cause, text)
		}
	}
	s[1].Down(1, CauseOther, "refused")
	check(s[1].Explain, CauseUnreachable, "server 1 of C1 (a:1) does not answer: refused")
	check(c.Explain, CauseNoServer, c.config.Silence())
	s[2].Down(1, CauseUnauthorised, "bad token")
	check(c.Explain, CauseUnauthorised, "bad token")
	s[1].Up(2)
	check(c.Explain, CauseOther, "C1 did not answer in time (1 of 3 servers connected)")
	s[1].Refused(2, &wire.Reply{Status: wire.StatusNotLeader})
	check(c.Explain, CauseOther, "this client reaches no leader of C1, and only 1 of its 3 servers: the others are down, or cut off from this machine")
	s[3].Up(2)
	check(c.Explain, CauseOther, "C1 has no leader (2 of 3 servers answer)")
	s[1].RefusedQuery("many queries")
	check(s[1].Explain, CauseOther, "server 1 of C1 (a:1) is busy: many queries")
	s[1].Refused(3, &wire.Reply{Status: wire.StatusBusy, Text: "full"})
	check(c.Explain, CauseOverloaded, "C1 is unavailable: server 1 is busy: full")
}
