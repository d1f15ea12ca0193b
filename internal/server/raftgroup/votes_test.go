package raftgroup

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/wire"
)

// sendsType reports whether an output contains a Raft message of the given type.
func (c *cluster) sendsType(out Output, typ raftpb.MessageType) bool {
	c.t.Helper()
	for _, s := range out.Sends {
		frame, ok := c.copied(s.Message).(*wire.Raft)
		if !ok {
			continue
		}
		for _, data := range frame.Messages {
			m, err := decodeRaft(data, frame.From, frame.To)
			require.NoError(c.t, err)
			if m.GetType() == typ {
				return true
			}
		}
	}
	return false
}

// TestVotesAndAcknowledgementsWaitForTheWrite checks that a follower promises nothing that a crash
// could still make it forget.
func TestVotesAndAcknowledgementsWaitForTheWrite(t *testing.T) {
	for request, response := range map[raftpb.MessageType]raftpb.MessageType{
		raftpb.MsgVote: raftpb.MsgVoteResp,
		raftpb.MsgApp:  raftpb.MsgAppResp,
	} {
		t.Run(request.String(), func(t *testing.T) {
			c := newCluster(t, 3)
			c.logs[1] = newMemoryLog()
			c.start(1)
			c.settle()

			// A peer sends the request in a new term.
			follower := c.members[1]
			peer := c.founders()[1]
			term := follower.Term() + 1
			m := &raftpb.Message{Type: &request, From: &peer, To: &follower.id, Term: &term}
			if request == raftpb.MsgApp {
				m.Entries = []*raftpb.Entry{{Index: new(uint64(1)), Term: &term}}
			}
			head, data := encodeRaft(m)
			encoded := slices.Concat(head, slices.Concat(data...))
			follower.Step(ServerOf(peer), &wire.Raft{Shard: 1, From: peer, To: follower.id, Messages: [][]byte{encoded}})

			// The follower asks for a durable write, and does not respond yet.
			follower.Turn(follower.apply)
			out := follower.output.Take()
			require.True(t, out.Sync)
			require.False(t, c.sendsType(out, response))

			// It responds after the write.
			require.NoError(t, c.logs[1].Append(out.HardState, out.Entries))
			follower.Persisted(follower.apply)
			require.True(t, c.sendsType(follower.output.Take(), response))
		})
	}
}

// TestRefusedCandidateDoesNotLead lets a server that lacks a committed entry request votes.
func TestRefusedCandidateDoesNotLead(t *testing.T) {
	c := newCluster(t, 3)
	for _, s := range c.shard.Servers {
		c.logs[s.ID] = newMemoryLog()
		c.start(s.ID)
	}
	campaign := func(m *member) {
		require.NoError(t, m.node.Campaign())
		c.settle()
	}
	c.cut[3] = true
	campaign(c.members[1])
	c.commit()

	// A server that knows a leader ignores candidates. After a restart it answers them.
	c.kill(1)
	c.start(2)
	delete(c.cut, 3)
	campaign(c.members[3])
	require.False(t, c.members[3].IsLeader(), "server 3 was elected although it lacks a committed entry")
	campaign(c.members[2])
	require.True(t, c.members[2].IsLeader(), "server 2 was not elected although it has every entry")
}
