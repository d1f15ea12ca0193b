package eventloop

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

func TestServerThatAwaitsARepairIsNotFitToLead(t *testing.T) {
	s := newAgedSite(t, agedOptions{servers: 3})
	leader := s.leader(1)
	damaged := s.nodes[leader.id%3+1]

	// A follower finds a damaged row, and gets no copy of it.
	s.drop = func(_, _ shard.ServerID, m wire.Message) bool { return wire.TypeOf(m) != wire.TypeRaft }
	s.damageRow(damaged.id, 100)
	s.ask(damaged, allRows())
	s.tick(3)

	// It alone has an alarm, and is not fit to lead.
	for id, n := range s.nodes {
		healthy := n != damaged
		alarm := n.group().OwnAlarm()
		require.Equal(t, healthy, leader.group().FitToLead(id), "server %s", id)
		require.Equal(t, healthy, alarm == "", "server %s has the alarm %q", id, alarm)
	}
	s.drop = nil
	s.until("it is fit again", func() bool { return leader.group().FitToLead(damaged.id) })
}
