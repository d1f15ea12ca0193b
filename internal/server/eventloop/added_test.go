package eventloop

import (
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"

	"raftbank/internal/core/shard"
	"raftbank/internal/server/raftgroup"
)

var additionStride = flag.Int("addition-stride", 13, "crash an addition of servers at every Nth step")

// enlarge stops C1 and gives its servers a configuration with more servers.
func (s *site) enlarge(size int) {
	s.t.Helper()
	var added []shard.AddedServer
	for i := range size - len(s.servers(1)) {
		id := s.topology.LastServer() + 1 + shard.ServerID(i)
		added = append(added, shard.AddedServer{Shard: 1, Server: shard.Server{ID: id, Addr: fmt.Sprintf("127.0.0.1:%d", 9000+id)}})
	}
	var err error
	if s.topology, err = s.topology.WithAdded(added); err != nil {
		s.t.Fatal(err)
	}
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
			if n.failed != nil && !n.replace {
				s.t.Fatalf("server %s: %v", id, n.failed)
			}
		}
		s.start(id)
		if n := s.nodes[id]; n.serves() && n.group().Alarms()["lost_data"] {
			s.t.Fatalf("server %s: %s", id, n.statusText())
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
		if r, err = leader.group().Replace(shard.ServerID(id), s.payments, false); err != nil {
			s.t.Fatal(err)
		}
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
	s := newSite(t, 1, 1)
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
			s := newSite(t, 1, 1)
			s.pay(200)
			for _, size := range sizes {
				s.enlarge(size)
				s.addAll()
				s.checkBank()
			}
			if s.nodes[2].installs == 0 {
				t.Error("server 2 needed no checkpoint")
			}
			s.replace(1)
			s.replace(4)
			s.begin(1, 3)
			s.until("SPLIT is applied", s.isSplit)
			s.finish()
		})
	}
}

// Each run cuts the power of one server, or of all, after another step of that server's event loop.
func TestCrashAtEveryStepOfAnAddition(t *testing.T) {
	for _, c := range []struct {
		from   int
		victim shard.ServerID // 0: the leader
		all    bool
	}{{1, 1, false}, {1, 2, false}, {1, 3, false}, {1, 1, true}, {3, 0, false}, {3, 4, false}, {3, 5, false}, {3, 0, true}} {
		crashed := true
		for at := 1; crashed && !t.Failed(); at += *additionStride {
			crashed = false
			t.Run(fmt.Sprintf("%+v at step %d", c, at), func(t *testing.T) {
				s := newSite(t, 1, c.from)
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
	s := newSite(t, 1, 1)
	s.enlarge(3)
	s.empty(1) // its volume is not mounted
	s.empty(2)
	s.nodes[2].force = true
	s.startAll(1)
	s.tick(100)
	for id, n := range s.nodes {
		if n.serves() {
			t.Errorf("server %s has founded a second cluster", id)
		}
	}
}

func TestAddedServersArePromotedInPairs(t *testing.T) {
	s := withOneLearner(t)
	voters := func() int { return len(s.nodes[1].group().Members().Voters) }
	s.pay(10)
	s.kill(2)
	for range 30 {
		s.revive(3)
		s.askFor(2, 3)
		s.pay(1)
	}
	if voters() != 1 {
		t.Fatalf("%d voters, although only one new server has been running at a time", voters())
	}
	s.empty(2)
	s.until("one is promoted", func() bool {
		s.revive(2, 3)
		s.askFor(2)
		return voters() > 1
	})
	s.tick(2)
	if voters() != 3 {
		t.Errorf("%d voters: the second promotion waits for the command", voters())
	}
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
	if got := s.nodes[1].group().Time(); got != 1001 {
		t.Errorf("the time is %d, want that of the only voter", got)
	}
}

func TestAddedServersAreReplacedOneAtATime(t *testing.T) {
	s := newSite(t, 1, 3)
	s.enlarge(5)
	s.addAll()
	s.empty(4)
	s.empty(5)
	s.until("server 4 is removed", func() bool {
		s.revive(4, 5)
		return s.askFor(4).Phase == raftgroup.Removed
	})
	if _, err := s.leader(1).group().Replace(5, s.payments, false); err == nil || !strings.Contains(err.Error(), "raftbank replace 4") {
		t.Errorf("replacing server 5 too: %v", err)
	}
}
