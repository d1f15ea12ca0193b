package opsapi

import "raftbank/api"

// UnreachedLeader returns the server that a majority of the cluster follows, if it has not answered
// this client. Otherwise it returns 0. Such a cluster has no Leader in the status, but may be serving
// other clients.
func (c *ShardStatus) UnreachedLeader() int {
	voters := c.WithoutPending().Servers
	followers := map[int]int{} // by the server that they follow
	for i := range voters {
		if s := &voters[i]; s.Up && s.Leader != nil {
			followers[*s.Leader]++
		}
	}
	for i := range voters {
		s := &voters[i]
		silent := !s.Up && s.Cause != api.CauseNotServing
		if silent && followers[s.Server] > len(voters)/2 {
			return s.Server
		}
	}
	return 0
}
