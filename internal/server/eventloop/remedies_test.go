package eventloop

import (
	"strings"
	"testing"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

func TestLearnerThatMissedItsSplitIsReplaced(t *testing.T) {
	s := newSite(t, siteOptions{seed: 1, servers: 3})
	s.begin(childOptions{parent: 1, servers: 3})
	s.cutAtSplit(6)
	s.crash = func(n *node) bool { return n.id == 6 && s.leader(1).state().Version() == 2 }
	s.until("the handover ends", s.finished)
	s.crash = nil
	s.drop = func(from, to shard.ServerID, _ wire.Message) bool { return from > 3 && to == 6 }
	s.start(6)
	s.until("server 6 advises a replacement", func() bool {
		return strings.Contains(s.nodes[6].statusText(), "start this server with an empty data directory and run: raftbank replace 6")
	})
	s.drop = nil
	s.replace(6)
	s.finish()
}
