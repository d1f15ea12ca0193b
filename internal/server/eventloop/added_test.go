package eventloop

import (
	"errors"
	"flag"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/server/raftgroup"
	"raftbank/lab/fixtures/skip"
)

var additionStride = flag.Int("addition-stride", 13, "crash an addition of servers at every Nth step")

// enlarge stops C1 and gives its servers a configuration with more servers.
func (s *site) enlarge(size int) {
	s.t.Helper()
	var added []shard.AddedServer
	for i := range size - len(s.servers(1)) {
		id := s.topology.LastServer() + 1 + shard.ServerID(i)
		added = append(added, shard.AddedServer{Shard: 1, ID: id, Addr: fmt.Sprintf("127.0.0.1:%d", 9000+id)})
	}
	var err error
	s.topology, err = s.topology.WithAdded(added)
	require.NoError(s.t, err)
	for id, n := range s.nodes {
		s.kill(id)
		n.topology = s.topology
	}
}

// revive starts servers as the command line does. A server that was refused because its directory
// is empty is restarted as a replacement, and waits to join.
func (s *site) revive(ids ...shard.ServerID) {
	s.t.Helper()
	for _, id := range ids {
		if n := s.nodes[id]; n != nil && n.server == nil {
			n.replace = errors.Is(n.failed, raftgroup.ErrEmptied)
			if n.failed != nil {
				require.ErrorIs(s.t, n.failed, raftgroup.ErrEmptied, "server %s", id)
			}
		}
		s.start(id)
		n := s.nodes[id]
		if n.serves() {
			require.False(s.t, n.group().Alarms()["lost_data"], "server %s", id)
		}
	}
}

// askFor asks the leader for the next step of adding each given server, as a newly started command
// would. It returns the last answer.
func (s *site) askFor(ids ...int) (r raftgroup.Replacement) {
	s.t.Helper()
	leader := s.leader(1)
	if leader == nil {
		return r
	}
	for _, id := range ids {
		var err error
		r, err = leader.group().Replace(shard.ServerID(id), s.payments, false)
		require.NoError(s.t, err)
	}
	return r
}

// addAll does what add-servers finish does, and restarts servers that crash.
func (s *site) addAll() {
	s.t.Helper()
	s.until("all servers vote", func() bool {
		s.revive(s.servers(1)...)
		if leader := s.leader(1); leader != nil {
			s.askFor(leader.group().Pending()...)
		}
		return !slices.ContainsFunc(s.servers(1), func(id shard.ServerID) bool {
			return !s.nodes[id].serves() || len(s.nodes[id].group().Pending()) > 0
		})
	})
}

// withOneLearner returns a cluster of one voter to which servers 2 and 3 are being added. Server 2
// has caught up, and server 3 has not been started.
func withOneLearner(t *testing.T) *site {
	s := newSite(t, siteOptions{seed: 1, servers: 1})
	s.enlarge(3)
	s.until("server 2 waits for server 3", func() bool {
		s.revive(1, 2)
		return s.askFor(2).Obstacle != ""
	})
	return s
}

func TestAddServersThenReplaceAndSplit(t *testing.T) {
	for _, sizes := range [][]int{{3, 5}, {5}} {
		t.Run(fmt.Sprint(sizes), func(t *testing.T) {
			s := newSite(t, siteOptions{seed: 1, servers: 1})
			s.pay(200)
			for _, size := range sizes {
				s.enlarge(size)
				s.addAll()
				s.checkBank()
			}
			require.NotZero(t, s.nodes[2].installs, "server 2 needed no checkpoint")
			s.replace(1)
			s.replace(4)
			s.begin(childOptions{parent: 1, servers: 3})
			s.until("SPLIT is applied", s.isSplit)
			s.finish()
		})
	}
}

// Each run cuts the power of one server, or of all, after another step of that server's event loop.
func TestCrashAtEveryStepOfAnAddition(t *testing.T) {
	skip.Slow(t)
	for _, c := range []struct {
		from   int
		victim shard.ServerID // 0: the leader
		all    bool
	}{
		{from: 1, victim: 1},
		{from: 1, victim: 2},
		{from: 1, victim: 3},
		{from: 1, victim: 1, all: true},
		{from: 3, victim: 0},
		{from: 3, victim: 4},
		{from: 3, victim: 5},
		{from: 3, victim: 0, all: true},
	} {
		// Crash later in each run, until the addition ends before the crash.
		crashed := true
		for at := 1; crashed && !t.Failed(); at += *additionStride {
			crashed = false
			t.Run(fmt.Sprintf("%+v at step %d", c, at), func(t *testing.T) {
				s := newSite(t, siteOptions{seed: 1, servers: c.from})
				s.pay(3)
				s.enlarge(c.from + 2)
				steps := 0
				s.crash = func(n *node) bool {
					if n.id == c.victim || c.victim == 0 && n == s.leader(1) {
						steps++
					}
					if crashed || steps < at {
						return false
					}
					crashed = true
					for id := range s.nodes {
						if c.all && id != n.id {
							s.kill(id)
						}
					}
					return true
				}
				s.addAll()
				s.crash = nil
				s.checkBank()
			})
		}
	}
}

func TestAddedServersNeverBootstrap(t *testing.T) {
	s := newSite(t, siteOptions{seed: 1, servers: 1})
	s.enlarge(3)
	s.empty(1) // its volume is not mounted
	s.empty(2)
	s.nodes[2].force = true
	s.startAll(1)
	s.tick(100)
	for id, n := range s.nodes {
		require.False(t, n.serves(), "server %s has founded a second cluster", id)
	}
}

func TestAddedServersArePromotedInPairs(t *testing.T) {
	s := withOneLearner(t)
	voters := func() int { return len(s.nodes[1].group().Members().Voters) }

	// While only one new server runs at a time, neither is promoted.
	s.pay(10)
	s.kill(2)
	for range 30 {
		s.revive(3)
		s.askFor(2, 3)
		s.pay(1)
	}
	require.Equal(t, 1, voters())

	// Once both run, the second promotion follows the first without another command.
	s.empty(2)
	s.until("one is promoted", func() bool {
		s.revive(2, 3)
		s.askFor(2)
		return voters() > 1
	})
	s.tick(2)
	require.Equal(t, 3, voters())
	s.checkBank()
}

func TestPendingServersDoNotSetTheTime(t *testing.T) {
	s := withOneLearner(t)
	s.kill(1)
	s.nodes[1].aheadNs = 1000
	s.until("server 1 leads again", func() bool {
		s.revive(1)
		return s.leader(1) != nil
	})
	s.tick(5)
	require.Equal(t, int64(1001), s.nodes[1].group().Time(), "the time must be that of the only voter")
}

func TestAddedServersAreReplacedOneAtATime(t *testing.T) {
	s := newSite(t, siteOptions{seed: 1, servers: 3})
	s.enlarge(5)
	s.addAll()
	s.empty(4)
	s.empty(5)
	s.until("server 4 is removed", func() bool {
		s.revive(4, 5)
		return s.askFor(4).Phase == raftgroup.Removed
	})
	_, err := s.leader(1).group().Replace(5, s.payments, false)
	require.ErrorContains(t, err, "raftbank replace 4")
}
