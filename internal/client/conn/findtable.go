package conn

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

// seekEvery limits how often a client looks for a newer table while a cluster is down.
const seekEvery = 100 * time.Millisecond

// seeker is the loop's state for discovering a split while the cluster that was split, the parent,
// is down. The parent normally reports the split itself. Without the seeker, the client would keep
// routing the moved accounts to the parent, and they would seem to be unavailable.
type seeker struct {
	configured *shard.Topology // may list new clusters that no server has confirmed yet
	down       map[shard.ServerID]bool
	last       time.Time
}

// adopt gives the engine a table that a server has sent.
func (l *loop) adopt(t txn.Table) {
	if err := l.driver.Adopt(t); err != nil {
		l.c.Options.Logger.Warn("placement table ignored", "err", err)
	}
}

// publish makes the engine's table the client's newest. It runs before results are reported, so a
// caller whose result is marked as outdated finds the newer table.
func (l *loop) publish() {
	if t := l.driver.Topology(); t != l.c.Latest().Topology {
		l.c.setLatest(t)
	}
}

// seekTable notes that a server is down. If its whole cluster is, it asks a random server of
// another cluster for its table.
func (l *loop) seekTable(id shard.ServerID) {
	s, known := &l.seeker, l.driver.Topology()
	s.down[id] = true
	_, lost, _ := known.Server(id)
	if time.Since(s.last) < seekEvery || slices.ContainsFunc(lost.Servers, func(other shard.Server) bool { return !s.down[other.ID] }) {
		return
	}
	if s.configured.Version() > known.Version() {
		known = s.configured
	}
	servers := s.candidates(known, lost.Shard)
	if len(servers) == 0 {
		return
	}
	s.last = time.Now()
	server := servers[rand.N(len(servers))]
	_, cluster, _ := known.Server(server.ID)
	l.c.links.Go(func() { l.c.fetchTable(server, cluster.Shard) })
}

// candidates returns the servers outside the cluster that is down. It leaves out servers that are
// known to be down, unless all are, because a waiting request has time for only a few attempts.
func (s *seeker) candidates(known *shard.Topology, lost shard.ID) []shard.Server {
	var all []shard.Server
	for _, c := range known.Clusters {
		if c.Shard != lost {
			all = append(all, c.Servers...)
		}
	}
	isDown := func(server shard.Server) bool { return s.down[server.ID] }
	if up := slices.DeleteFunc(slices.Clone(all), isDown); len(up) > 0 {
		return up
	}
	return all
}

// fetchTable connects to a server only for its table.
func (c *Conn) fetchTable(s shard.Server, of shard.ID) {
	ctx, cancel := context.WithTimeout(c.ctx, DialTimeout)
	defer cancel()
	if hello, err := c.Hello(ctx, s); err == nil && c.checkConfiguration(hello, s.ID, of, s.Addr) == nil {
		c.post(event{kind: eventTable, table: &hello.Table})
	}
}
