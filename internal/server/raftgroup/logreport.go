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

// A server in doubt (doubt.go) needs reports about its peers' logs. A report is a pre-vote request,
// because that states the sender's durable term and last entry. A server also sends one
// unasked whenever it has no leader.

// msgAskReport asks a peer to leave the term in the message's LogTerm, and to report its log.
// Replicas never send MsgTransferLeader to each other otherwise.
const msgAskReport = raftpb.MsgTransferLeader

// logReport describes a peer's durable term and log.
type logReport struct {
	term uint64
	last ledger.EntryID
	// voters are the voters at the end of the log, or nil if the report names none.
	voters []uint64
	// ledTerm is the last term in which the sender's running Group was the leader, or 0.
	ledTerm uint64
	// intact says that the sender has lost nothing that it acknowledged (see doubt.intact). It
	// decides only whether a possible loss is reported.
	intact bool
	at     uint64 // tick of arrival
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
	return votersAt(c.disk.log, c.disk.state, c.options.Founders, c.disk.lastIndex())
}

// addLogReport adds ledTerm, the voters and intact to a pre-vote request, in fields that Raft
// ignores in that message.
func (g *Group) addLogReport(m *raftpb.Message) {
	if m.GetType() != raftpb.MsgPreVote {
		return
	}
	m.Commit = new(g.ledTerm)
	if g.doubt.intact() {
		m.RejectHint = new(uint64(1))
	}
	for _, id := range g.lastVoters() {
		m.Context = binary.LittleEndian.AppendUint64(m.Context, id)
	}
}

// logReportOf reads the report in a pre-vote request, whose term is the sender's term plus 1.
func logReportOf(m *raftpb.Message, now uint64) logReport {
	r := logReport{term: max(m.GetTerm(), 1) - 1, last: candidateLog(m), ledTerm: m.GetCommit(), at: now}
	r.intact = m.GetRejectHint() == 1
	for id := range slices.Chunk(m.GetContext(), 8) {
		if len(id) == 8 {
			r.voters = append(r.voters, binary.LittleEndian.Uint64(id))
		}
	}
	return r
}

// stepAskReport answers a server in doubt. A leader of the doubted term hands over, which pauses
// payments far less than an election after a timeout. A replica without a leader first leaves the
// doubted term, and reports its log when it is asked again.
func (g *Group) stepAskReport(m *raftpb.Message) {
	doubted := m.GetLogTerm()
	switch {
	case g.IsLeader() && g.Term() <= doubted:
		invariant.Sometimes("replica: handed over for a server in doubt")
		g.transferLeadership(m.GetFrom())
	case g.lead() != raft.None: // the server in doubt will catch up from the leader, or depose it
	case g.Term() <= doubted:
		g.AdoptTerm(max(m.GetTerm(), doubted+1))
	default:
		last := g.disk.entryAt(g.disk.lastIndex())
		g.sendMessage(m.GetFrom(), &raftpb.Message{
			Type: raftpb.MsgPreVote.Enum(), Term: new(g.ballot.term + 1), Index: &last.Index, LogTerm: &last.Term,
		})
	}
}
