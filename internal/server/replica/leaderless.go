package replica

import "raftbank/internal/serverapi"

// leaderlessStatus returns the status that a replica without a leader sends although it withholds
// replies for an audit. Only a leader can end the audit, so the cluster would otherwise look down,
// and an operator could neither see nor abandon the servers for which it waits.
//
// The result says nothing about any transfer or account. A field must not be added unless that
// stays true.
func leaderlessStatus(s *serverapi.ServerStatus) *serverapi.ServerStatus {
	return &serverapi.ServerStatus{
		Server: s.Server, Shard: s.Shard, Addr: s.Addr, Up: s.Up, Note: s.Note, Version: s.Version,
		Role: s.Role, Term: s.Term, Commit: s.Commit, Applied: s.Applied,
		Level: s.Level, MaxLevel: s.MaxLevel, DecimalsRecorded: s.DecimalsRecorded, Placement: s.Placement,
		AwaitedServers: s.AwaitedServers, Pending: s.Pending,
	}
}

// statusFor returns the answer to an operator's request for the status.
func (r *Replica) statusFor(c call) *serverapi.ServerStatus {
	s := r.status()
	if r.state.Withholding() == 0 || s.Leader != nil {
		return s
	}
	r.answers.get(c).audit = true
	return leaderlessStatus(s)
}
