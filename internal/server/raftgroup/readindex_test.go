package raftgroup

import "testing"

// The followers confirm the leader for one read. Before their answers arrive, the leader loses
// contact with them and gets a second read, by which time there could be another leader.
func TestEarlierConfirmationDoesNotServeALaterRead(t *testing.T) {
	c := newCluster(t, 3).boot()
	id := c.leader()
	leader := c.members[id]

	var delayed []envelope
	c.drop = func(l envelope) bool {
		if l.to == id {
			delayed = append(delayed, l)
		}
		return l.to == id
	}
	earlier := leader.ReadIndex()
	c.settle()

	c.drop = func(l envelope) bool { return l.from == id }
	later := leader.ReadIndex()
	c.bus = delayed
	c.settle()

	if !leader.ReadIndexApplied(earlier) {
		t.Error("the confirmed read is not served")
	}
	if leader.ReadIndexApplied(later) {
		t.Error("a read is served by confirmations that were sent before it began")
	}
}
