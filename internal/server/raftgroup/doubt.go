package raftgroup

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/invariant"
)

// At a start, the last block of the log may be unreadable. A write that a crash has torn cannot be
// distinguished from later damage to a block that was synced and acknowledged. The server discards
// the block (see raftlog.Open), and is then "in doubt": it may have lost entries that it
// acknowledged in the term that it had then, the doubted term. It has not lost the term or a vote
// (see Output.Mark). This is unrelated to the in-doubt transfers of two-phase commit.
//
// Raft's elections are safe only if a voter still has every entry that it acknowledged. Otherwise
// it could help elect a leader that lacks a committed entry. So a server in doubt takes no part in
// the doubted term, does not become a candidate, and votes only for a log that is known to contain
// every committed entry of the block (see covers). The doubt ends when its own log qualifies.
//
// docs/internals/protocol/last-block.md has the full argument, and models/doubt.pml
// checks the rules.

const (
	// doubtTicks is how long a server in doubt waits for the leader to hand over, how long it waits
	// for a report before it considers the peer absent, and how long a report stays valid: 2 s.
	doubtTicks = 40
	// unknownIndex is the last index that a server in doubt claims in its probes. Peers therefore
	// report its directory as rolled back only if its term is too old.
	unknownIndex = math.MaxUint64
)

// doubt is the state of a server whose log may lack acknowledged entries.
type doubt struct {
	*core
	abandoned *abandoned
	// term is the doubted term, or 0 if the server is not in doubt.
	term uint64
	// reports has the recent log reports of peers that have durably left the doubted term, by raft
	// id.
	reports map[uint64]logReport
	ticks   uint64 // since the end of the replay
	// leaderless counts the ticks since the server last had a leader.
	leaderless uint64
	// lossTerm is the doubted term if the server has reported a possible loss (see possibleloss.go),
	// or else 0.
	lossTerm uint64
}

// newest returns the last entry and the voters of the most up-to-date log, among the reported logs
// and this server's own.
func (d *doubt) newest() (last ledger.EntryID, voters []uint64) {
	last = d.disk.entryAt(d.disk.lastIndex())
	for _, id := range slices.Sorted(maps.Keys(d.reports)) {
		if r := d.reports[id]; compareLogs(r.last, last) > 0 {
			last, voters = r.last, r.voters
		}
	}
	if voters == nil {
		voters = d.lastVoters()
	}
	return last, voters
}

// leaderReported reports whether one of the reports is from a process that has led the doubted term
// or a later one. A leader has every entry that was committed up to its term.
func (d *doubt) leaderReported() bool {
	for _, r := range d.reports { // order does not matter: any one suffices
		if r.ledTerm >= d.term {
			return true
		}
	}
	return false
}

// missing returns the voters whose reports are still needed, because they may have a committed
// entry that no reported log has.
func (d *doubt) missing(voters []uint64) (ids []uint64) {
	if d.leaderReported() {
		return nil
	}
	for _, id := range voters {
		if _, reported := d.reports[id]; !reported && id != d.id {
			ids = append(ids, id)
		}
	}
	return ids
}

// covers reports whether a log that ends with last is certain to contain every committed entry of
// the discarded block. That holds if it ends in a later term, whose leader had all committed
// entries. It also holds if no report is missing, and the log is at least as up to date as every
// reported one.
func (d *doubt) covers(last ledger.EntryID) bool {
	if last.Term > d.term {
		return true
	}
	newest, voters := d.newest()
	missing := slices.DeleteFunc(d.missing(voters), d.abandoned.has)
	return len(voters) > 0 && len(missing) == 0 && compareLogs(last, newest) >= 0
}

// admit reports whether a raft message may be stepped while the server is in doubt. It records the
// log report that a pre-vote request carries.
func (d *doubt) admit(m *raftpb.Message) bool {
	if d.term == 0 {
		return true
	}
	if m.GetType() == raftpb.MsgPreVote {
		d.noteReport(m.GetFrom(), logReportOf(m, d.now))
	}
	switch {
	case m.GetTerm() < d.Term():
		m.Commit = nil // it may be beyond the log, and raft only answers with its own term
		return true
	case m.GetTerm() <= d.term:
		// The leader of the doubted term has recorded the lost entries as stored here (Raft's match
		// index), and would never send them again.
		return false
	}
	switch m.GetType() {
	case raftpb.MsgPreVote:
		return d.covers(candidateLog(m))
	case raftpb.MsgVote:
		return d.admitVote(candidateLog(m))
	// Granted pre-votes and MsgTimeoutNow are dropped, because they would make this server a
	// candidate.
	case raftpb.MsgPreVoteResp:
		return m.GetReject()
	}
	return m.GetType() != raftpb.MsgTimeoutNow
}

// admitVote reports whether the server may vote for a log that ends with last.
func (d *doubt) admitVote(last ledger.EntryID) bool {
	if !d.covers(last) {
		return false
	}
	if last.Term <= d.term {
		d.checkForLoss()
	}
	return true
}

// noteReport keeps a report if its sender has left the doubted term. Otherwise the sender could
// still acknowledge, and so commit, an entry that its report does not show.
func (d *doubt) noteReport(from uint64, r logReport) {
	if r.term > d.term {
		d.reports[from] = r
	}
}

// tickDoubt ends the doubt if it can, and otherwise asks for reports.
func (g *Group) tickDoubt() {
	d := g.doubt
	if d.term == 0 || g.Replaying() {
		return
	}
	// order does not matter: entries are only deleted
	maps.DeleteFunc(d.reports, func(_ uint64, r logReport) bool { return g.now-r.at > doubtTicks })
	// A new server of a split is only a learner until it applies SPLIT, so no commit can have
	// depended on its acknowledgements.
	if g.awaitingSplit() || d.covers(g.disk.entryAt(g.disk.lastIndex())) {
		d.end()
		return
	}
	d.ticks++
	d.leaderless++
	if g.lead() != raft.None {
		d.leaderless = 0
	}
	if d.ticks == doubtTicks && g.Term() <= d.term {
		g.AdoptTerm(freshTerm(d.term, g.options.Random)) // deposes a leader that has not handed over
	}
	if d.leaderless%probeEveryTicks == 1 {
		g.askForReports()
	}
	if d.leaderless == 2*doubtTicks {
		g.out.Event(LevelWarn, "this server "+d.text(), EventKey, EventInDoubt)
	}
}

func (g *Group) askForReports() {
	_, voters := g.doubt.newest()
	for _, id := range voters {
		if id != g.id && g.inCluster(ServerOf(id)) {
			g.sendMessage(id, &raftpb.Message{Type: msgAskReport.Enum(), Term: new(g.Term()), LogTerm: new(g.doubt.term)})
		}
	}
}

// end ends the doubt, and logs why.
func (d *doubt) end() {
	compared := !d.awaitingSplit() && !d.laterThan(d.term)
	if compared {
		d.checkForLoss()
	}
	switch {
	case d.lossTerm != 0: // that warning says it all
	case compared && !d.leaderReported():
		invariant.Sometimes("replica: ended a doubt by comparing logs")
		d.out.Event(LevelInfo, "the discarded block is not needed: a majority reports intact logs, and none of them is newer")
	default: // another server may have compared the logs
		d.out.Event(LevelInfo, "caught up with a leader's log after discarding a block; raftbank status warns if payments may be lost")
	}
	d.term = 0
	d.out.DoubtEnded = true
}

// LogInDoubt reports whether this server's log may lack entries that it has acknowledged.
func (g *Group) LogInDoubt() bool { return g.doubt.term != 0 }

// Awaited returns the absent servers that keep this server in doubt although a majority is present.
// An operator can give them up with Abandon.
func (g *Group) Awaited() []shard.ServerID { return g.doubt.awaited() }

func (d *doubt) awaited() (servers []shard.ServerID) {
	if d.term == 0 || d.leaderless < doubtTicks {
		return nil
	}
	_, voters := d.newest()
	for _, id := range d.missing(voters) {
		servers = append(servers, ServerOf(id))
	}
	if 2*len(servers) >= len(voters) || !slices.Contains(voters, d.id) {
		return nil
	}
	slices.Sort(servers)
	return servers
}

// text describes what a server in doubt is waiting for. It continues "server N ...".
func (d *doubt) text() string {
	const cause = "has discarded the unreadable last block of its log, and "
	var names []string
	for _, s := range d.awaited() {
		names = append(names, s.String())
	}
	switch {
	case d.lead() != raft.None:
		return cause + "is catching up with its leader"
	case names == nil:
		return cause + "is waiting to compare logs with the other servers"
	}
	return cause + fmt.Sprintf("%s is waiting for server %s, which may have the only copy of acknowledged payments. "+
		"Start what is missing, with its data. If that is impossible, accept the risk of losing those payments: raftbank abandon %s",
		d.options.Cluster.Shard, strings.Join(names, " and server "), strings.Join(names, " "))
}
