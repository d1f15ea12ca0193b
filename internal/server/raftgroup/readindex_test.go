package raftgroup

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// The followers confirm the leader for one read. Before their answers arrive, the leader loses
// contact with them and gets a second read, by which time there could be another leader.
func TestEarlierConfirmationDoesNotServeALaterRead(t *testing.T) {
	c := newCluster(t, 3).boot()
	id := c.leader()
	leader := c.members[id]

	// Hold back the answers for the first read.
	var delayed []envelope
	c.drop = func(l envelope) bool {
		if l.to == id {
			delayed = append(delayed, l)
		}
		return l.to == id
	}
	earlier := leader.ReadIndex()
	c.settle()

	// Deliver them after the second read has begun.
	c.drop = func(l envelope) bool { return l.from == id }
	later := leader.ReadIndex()
	c.bus = delayed
	c.settle()

	require.True(t, leader.ReadIndexApplied(earlier), "the confirmed read is not served")
	require.False(t, leader.ReadIndexApplied(later), "a read is served by confirmations that were sent before it began")
}
