package raftgroup

import (
	"cmp"
	"encoding/binary"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/ledger"
	"raftbank/internal/support/invariant"
)

// A server in doubt (doubt.go) needs reports of its peers' logs. A report is a request for a
// pre-vote, which states the sender's durable term and last entry. Servers of earlier releases send
// those too, whenever they have no leader.

// msgAskReport asks a peer to leave the term LogTerm and to report its log. Replicas have no other
// use for this type, and earlier releases drop it.
const msgAskReport = raftpb.MsgTransferLeader

// logReport is what a server says about its disk.
type logReport struct {
	term uint64
	last ledger.EntryID
	// voters are those at the end of the log; nil from an earlier release.
	voters []uint64
	// ledTerm is the last term that the sender's present process has led; 0: none.
	ledTerm uint64
	at      uint64 // tick of arrival
}

// compareLogs orders logs by their last entries, as elections do.
func compareLogs(a, b ledger.EntryID) int {
	return cmp.Or(cmp.Compare(a.Term, b.Term), cmp.Compare(a.Index, b.Index))
}

// candidateLog returns the last entry that a request for a vote or pre-vote names.
func candidateLog(m *raftpb.Message) ledger.EntryID {
	return ledger.EntryID{Index: m.GetIndex(), Term: m.GetLogTerm()}
}

// lastVoters returns the voters at the end of the log.
func (c *core) lastVoters() []uint64 {
	return votersAt(c.disk.log, c.disk.state, c.options.Founders, c.disk.last())
}

// addLogReport completes a request for a pre-vote, in fields that Raft ignores there.
func (c *core) addLogReport(m *raftpb.Message) {
	if m.GetType() != raftpb.MsgPreVote {
		return
	}
	m.Commit = new(c.ledTerm)
	for _, id := range c.lastVoters() {
		m.Context = binary.LittleEndian.AppendUint64(m.Context, id)
	}
}

// logReportOf reads a request for a pre-vote, which has the term after its sender's.
func logReportOf(m *raftpb.Message, now uint64) logReport {
	r := logReport{term: max(m.GetTerm(), 1) - 1, last: candidateLog(m), ledTerm: m.GetCommit(), at: now}
	for id := range slices.Chunk(m.GetContext(), 8) {
		if len(id) == 8 {
			r.voters = append(r.voters, binary.LittleEndian.Uint64(id))
		}
	}
	return r
}

// stepAskReport answers a server in doubt. A leader of the doubted term hands over, which pauses
// payments far less than an election after a timeout.
func (g *Group) stepAskReport(m *raftpb.Message) {
	doubted := m.GetLogTerm()
	switch {
	case g.IsLeader() && g.Term() <= doubted:
		invariant.Sometimes("replica: handed over for a server in doubt")
		g.transferLeadership(m.GetFrom())
	case g.lead() != raft.None:
	case g.Term() <= doubted:
		g.Adopt(max(m.GetTerm(), doubted+1))
	default:
		last := g.disk.entryAt(g.disk.last())
		g.sendMessage(m.GetFrom(), &raftpb.Message{
			Type: raftpb.MsgPreVote.Enum(), Term: new(g.ballot.term + 1), Index: &last.Index, LogTerm: &last.Term,
		})
	}
}
