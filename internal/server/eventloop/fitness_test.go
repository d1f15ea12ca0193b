package eventloop

import (
	"testing"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

func TestServerThatAwaitsARepairIsNotFitToLead(t *testing.T) {
	s := newAgedSite(t, 3, 0)
	leader := s.leader(1)
	damaged := s.nodes[leader.id%3+1]
	s.drop = func(_, _ shard.ServerID, m wire.Message) bool { return wire.TypeOf(m) != wire.TypeRaft }
	s.damageRow(damaged.id, 100)
	s.ask(damaged, allRows())
	s.tick(3)
	for id, n := range s.nodes {
		alarm, fit := n.group().OwnAlarm(), leader.group().FitToLead(id)
		if fit == (n == damaged) || fit != (alarm == "") {
			t.Errorf("server %s: fit %t, alarm %q", id, fit, alarm)
		}
	}
	s.drop = nil
	s.until("it is fit again", func() bool { return leader.group().FitToLead(damaged.id) })
}
