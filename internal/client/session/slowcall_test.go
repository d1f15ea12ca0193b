package session

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
)

// slowCall starts a slow call, and runs the engine for longer than its usual deadline. The call is never
// answered. Other requests get the reply that answer returns, if any. It returns the servers that got the call.
func slowCall(t *testing.T, answer func(first, to shard.ServerID) *wire.Reply) (asked []shard.ServerID) {
	e := New(Options{Topology: smallBank()})
	e.Call(Call{Shard: 1, LongDeadline: true, Build: func(h wire.Header) wire.Message { return &wire.QueryRequest{Header: h, Kind: query.Search.Number} }})
	e.Flush()
	for _, s := range smallBank().Clusters[0].Servers {
		e.ConnUp(s.ID)
	}
	for range 2 * e.o.DeadlineTicks {
		var deliveries []func()
		for _, send := range e.Flush().Sends {
			for _, m := range send.Messages {
				if _, ok := m.(*wire.QueryRequest); ok {
					asked = append(asked, send.Server)
				} else if reply := answer(asked[0], send.Server); reply != nil {
					reply.Request = wire.HeaderOf(m).Request
					deliveries = append(deliveries, func() { e.StepReply(send.Server, reply) })
				}
			}
		}
		for _, deliver := range deliveries {
			deliver()
		}
		e.Tick()
	}
	require.NotZero(t, e.InFlight(), "the call was given up")
	return asked
}

func TestASlowCallIsNotRepeatedToItsLeader(t *testing.T) {
	asked := slowCall(t, func(first, to shard.ServerID) *wire.Reply {
		if to != first {
			return &wire.Reply{Status: wire.StatusNotLeader, Leader: first}
		}
		return &wire.Reply{Status: wire.StatusOK}
	})
	require.Len(t, asked, 1)
}

func TestASlowCallFollowsANewLeader(t *testing.T) {
	asked := slowCall(t, func(first, to shard.ServerID) *wire.Reply {
		if to == first {
			return nil
		}
		return &wire.Reply{Status: wire.StatusOK}
	})
	require.True(t, slices.ContainsFunc(asked, func(s shard.ServerID) bool { return s != asked[0] }), "the call went only to the servers %v", asked)
}
