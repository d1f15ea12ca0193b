package eventloop

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/store"
	"raftbank/lab/fixtures/skip"
)

// lastIsSplit reports whether a server's log ends with a SPLIT.
func (n *node) lastIsSplit() bool {
	if !n.serves() {
		return false
	}
	last := n.lastIndex()
	entries, err := n.server.Log().Entries(last, last+1, 0)
	return err == nil && ledger.IsSplitEntry(entries[0].GetData())
}

// carriesSplit reports whether a message that is being sent has a SPLIT entry.
func carriesSplit(m wire.Message) bool {
	frame, ok := m.(*wire.Raft)
	return ok && slices.ContainsFunc(slices.Concat(frame.Data...), ledger.IsSplitEntry)
}

// cutAtSplit drops the parent's messages to the given servers, beginning with the first message
// that carries SPLIT.
func (s *site) cutAtSplit(ids ...shard.ServerID) {
	cut := false
	parents := s.servers(s.plan.Split.Parent)
	s.drop = func(from, to shard.ServerID, m wire.Message) bool {
		cut = cut || carriesSplit(m)
		return cut && slices.Contains(parents, from) && slices.Contains(ids, to)
	}
}

// Without faults, the child has a leader in the same tick in which the parent applies SPLIT.
func TestSplit(t *testing.T) {
	for _, parents := range []int{1, 3, 5} {
		for _, children := range []int{1, 3, 5} {
			t.Run(fmt.Sprintf("%d to %d", parents, children), func(t *testing.T) {
				s := newSite(t, siteOptions{seed: 1, servers: parents})
				term := s.leader(1).group().Term()
				s.begin(childOptions{parent: 1, servers: children})
				s.until("SPLIT is applied", s.isSplit)
				require.NotNil(t, s.leader(2), "the child has no leader yet")
				s.finish()
				require.Equal(t, term, s.leader(1).group().Term(), "the parent had an election")
			})
		}
	}
}

func TestNewServersWaitAndNeverBootstrap(t *testing.T) {
	s := newSite(t, siteOptions{seed: 1, servers: 3})
	s.configure(childOptions{parent: 1, servers: 3})

	// The new servers cannot reach the parent. Even with force, they found no cluster.
	s.drop = func(from, to shard.ServerID, _ wire.Message) bool { return from <= 3 != (to <= 3) }
	for _, id := range s.servers(2) {
		s.empty(id)
		s.nodes[id].force = true
		s.start(id)
	}
	s.tick(100)
	s.wantStatusText(4, "is waiting to hear from the leader of C1")

	// Once they reach it, they wait for the plan.
	s.drop = nil
	s.tick(5)
	s.wantStatusText(4, "is waiting for the split of C1 to be planned: run raftbank grow C1")
	s.log(ledger.StepAccept)
	s.finish()
}

func TestLearnersFetchACheckpointAndShowProgress(t *testing.T) {
	s := newSite(t, siteOptions{seed: 1, servers: 3})
	s.pay(200)
	s.begin(childOptions{parent: 1, servers: 3})
	s.kill(6)

	// Server 4 and the leader both report the fetch, and then that it has caught up.
	var own, leaders []string
	note := func(phases []string, st raftgroup.LearnerStatus) []string {
		if st.Phase == raftgroup.Streaming && st.Bytes > 0 && st.Bytes < st.TotalBytes {
			st.Phase = "part of a checkpoint"
		}
		return append(phases, st.Phase)
	}
	for range 40 {
		leaders = note(leaders, s.leader(1).group().Learners()[0])
		if n := s.nodes[4]; n.serves() {
			st, _ := n.group().Joining()
			own = note(own, st)
		}
		s.pay(1)
	}
	for _, phases := range [][]string{own, leaders} {
		require.Contains(t, phases, "part of a checkpoint")
		require.Equal(t, raftgroup.CaughtUp, phases[len(phases)-1])
	}

	// The split waits for server 6, which cannot be replaced yet.
	st := s.leader(1).group().Learners()[2]
	require.Equal(t, raftgroup.Waiting, st.Phase)
	require.Equal(t, ledger.HandoverFollowing, s.stage())
	s.wantStatusText(4, "has caught up with C1 and is waiting for the split")
	_, err := s.nodes[4].group().Replace(6, 1, false)
	require.ErrorContains(t, err, "has not been split from C1 yet")
	s.finish()
}

// TestCrashAtEveryStep cuts the power of some servers after each step of one of them, from the
// proposal of SPLIT until the handover has ended.
func TestCrashAtEveryStep(t *testing.T) {
	skip.Slow(t)
	for _, c := range []struct {
		name              string
		parents, children int

		// victims returns the servers that crash. The first victim's steps determine when.
		victims func(s *site) []shard.ServerID
	}{
		{"the only child", 1, 1, func(*site) []shard.ServerID { return []shard.ServerID{2} }},
		{"the only parent", 1, 1, func(*site) []shard.ServerID { return []shard.ServerID{1} }},
		{"the first voter", 1, 3, func(*site) []shard.ServerID { return []shard.ServerID{2} }},
		{"the parent's leader", 3, 3, func(s *site) []shard.ServerID { return []shard.ServerID{s.leader(1).id} }},
		{"all", 1, 3, func(*site) []shard.ServerID { return []shard.ServerID{3, 1, 2, 4} }},
	} {
		t.Run(c.name, func(t *testing.T) {
			stride := 1
			if testing.Short() {
				stride = 19
			}

			// Crash later in each run, until the handover ends before the crash.
			for step := 0; ; step += stride {
				s := newSite(t, siteOptions{seed: uint64(step), servers: c.parents})
				s.begin(childOptions{parent: 1, servers: c.children})
				victims, proposed, left := c.victims(s), false, step
				s.drop = func(_, _ shard.ServerID, m wire.Message) bool {
					proposed = proposed || carriesSplit(m)
					return false
				}
				s.crash = func(n *node) bool {
					if proposed && n.id == victims[0] {
						left--
					}
					return left == -1 && n.id == victims[0]
				}
				s.until("the crash", func() bool { return left < 0 || s.finished() })
				if left >= 0 {
					t.Logf("%d steps", step)
					return
				}
				for _, id := range victims[1:] {
					s.kill(id)
				}
				s.pay(step % 3 * 10)
				s.finish()
			}
		})
	}
}

// A learner gets SPLIT together with later entries of the parent, and a commit index beyond them.
func TestLearnerStoresNothingAfterSplit(t *testing.T) {
	s := newSite(t, siteOptions{seed: 1, servers: 3})
	s.begin(childOptions{parent: 1, servers: 1})
	s.cutAtSplit(4)
	s.until("SPLIT is applied", s.isSplit)
	s.pay(5)
	s.finish()
}

// A learner that restarts with SPLIT at the end of its log must find it there.
func TestFenceSurvivesARestart(t *testing.T) {
	s := newSite(t, siteOptions{seed: 1, servers: 3})
	s.begin(childOptions{parent: 1, servers: 1})
	n := s.nodes[4]

	// The learner gets SPLIT, but does not learn that it is committed.
	s.drop = func(_, to shard.ServerID, _ wire.Message) bool { return to == 4 && n.lastIsSplit() }
	s.until("SPLIT is applied", s.isSplit)
	s.pay(5)
	require.False(t, n.split())
	require.True(t, n.lastIsSplit())

	// After a restart, it is sent an entry of the parent that follows SPLIT.
	s.kill(4)
	s.start(4)
	s.until("the learner has replayed its log", func() bool { return n.serves() && !n.group().Replaying() })
	leader := s.leader(1)
	h, _ := leader.state().Handover()
	n.inbox = append(n.inbox, Input{Peer: leader.id, Message: parentAppend(t, leader.group().ID(), h, leader.group().Term())})
	s.until("the learner applies SPLIT", n.split)
	s.finish()
}

// A server of the child replays the parent's log when it restarts, which can take many turns. The
// parent's leader, whose term may be higher by then, must not overwrite the child's entries.
func TestReplayTakesNothingFromTheParent(t *testing.T) {
	s := newSite(t, siteOptions{seed: 1, servers: 1})
	s.begin(childOptions{parent: 1, servers: 1})

	// The child's server crashes once it has applied an entry of its own.
	s.crash = func(n *node) bool {
		return n.id == 2 && n.split() && n.group().OwnTermApplied() && n.group().IsLeader()
	}
	s.until("SPLIT is applied", s.isSplit)

	// During its replay, it gets an append from the parent, with a much higher term.
	h, _ := s.leader(1).state().Handover()
	term := uint64(1) << 60
	frame := parentAppend(t, s.leader(1).group().ID(), h, term)
	s.crash = func(n *node) bool {
		if n.id == 2 && n.serves() && n.group().Replaying() && frame != nil {
			n.server.Take([]Input{{Peer: 1, Message: frame}})
			frame = nil
		}
		return false
	}
	s.start(2)
	s.until("the child has a leader", func() bool { return s.leader(2) != nil })
	got, _ := s.nodes[2].server.Log().Term(h.Entry.Index + 1)
	require.Nil(t, frame, "the append was not delivered")
	require.NotEqual(t, term, got, "the parent has overwritten the entry after SPLIT")
	s.finish()
}

// parentAppend returns a heartbeat for the child's first voter, and an append of an entry that follows SPLIT.
func parentAppend(t *testing.T, from uint64, h ledger.Handover, term uint64) *wire.Raft {
	const protobufForm = 1
	frame, next := &wire.Raft{Shard: h.Plan.Split.Parent, From: from, To: h.Voters[0]}, h.Entry.Index+1
	for _, m := range []*raftpb.Message{
		{Type: raftpb.MsgHeartbeat.Enum()},
		{Type: raftpb.MsgApp.Enum(), Index: &h.Entry.Index, LogTerm: &h.Entry.Term, Entries: []*raftpb.Entry{{Index: &next, Term: &term}}, Commit: &next},
	} {
		m.From, m.To, m.Term = &frame.From, &frame.To, &term
		data, err := proto.MarshalOptions{}.MarshalAppend([]byte{protobufForm}, m)
		require.NoError(t, err)
		frame.Messages = append(frame.Messages, data)
	}
	return frame
}

// The parent has removed a learner that lacks SPLIT. It catches up from the child's log, or from its checkpoint.
func TestLaggingLearnerFollowsTheChild(t *testing.T) {
	for installs, payments := range []int{0, 700} {
		s := newSite(t, siteOptions{seed: 1, servers: 3})
		s.maxLogBytes = 1
		s.begin(childOptions{parent: 1, servers: 3})
		s.cutAtSplit(6)
		s.crash = func(n *node) bool { return n.id == 6 && s.leader(1).state().Version() == 2 }
		s.until("the handover ends", s.finished)
		s.pay(payments)
		s.finish()
		require.Equal(t, installs, s.nodes[6].installs, "after %d payments", payments)
	}
}

// The child's only other running server has not applied SPLIT, and the parent is down. That server
// must still vote in the child's election.
func TestLaggingLearnerVotes(t *testing.T) {
	s := newSite(t, siteOptions{seed: 1, servers: 1})
	s.begin(childOptions{parent: 1, servers: 3})
	s.cutAtSplit(3, 4)
	s.crash = func(n *node) bool { return n.id == 4 && s.nodes[2].split() }
	s.until("SPLIT is applied", s.isSplit)
	require.True(t, s.nodes[2].group().IsLeader(), "the learner has not voted at once")
	s.kill(1)
	s.until("the child has a leader", func() bool { return s.leader(2) != nil })
	s.finish()
}

// The child's terms are higher than the parent's. A learner that hears both must not depose the parent's leader.
func TestChildDoesNotDeposeTheParent(t *testing.T) {
	s := newSite(t, siteOptions{seed: 1, servers: 3})
	term := s.leader(1).group().Term()
	s.begin(childOptions{parent: 1, servers: 3})
	s.cutAtSplit(6)
	cut, n := s.drop, s.nodes[6]
	s.drop = func(from, to shard.ServerID, m wire.Message) bool {
		if n.serves() && n.group().Term() > term { // it has voted
			return to == 6 && from > 3
		}
		return cut(from, to, m)
	}
	s.until("the handover ends", s.finished)

	// The learner has the child's term without SPLIT, and the parent has kept its own term.
	require.False(t, n.split())
	require.Greater(t, n.group().Term(), term)
	require.Equal(t, term, s.leader(1).group().Term())
	s.finish()
}

// While the child has no leader, the parent keeps the learners and takes no checkpoint. So a server
// of the parent that was far behind can also replicate the log to them.
func TestParentFeedsUntilTheChildHasALeader(t *testing.T) {
	s := newSite(t, siteOptions{seed: 1, servers: 3})
	s.pay(300)
	s.begin(childOptions{parent: 1, servers: 3})
	s.cutAtSplit(4, 5, 6)
	s.until("SPLIT is applied", s.isSplit)
	h, _ := s.leader(1).state().Handover()
	s.pay(250)
	s.wantStatusText(1, "C1 is waiting for C2 to elect a leader")

	// Every checkpoint of the parent stays before SPLIT, even that of a replaced server.
	late := s.leader(1).id%3 + 1
	s.replace(late)
	for _, id := range s.servers(1) {
		got := s.nodes[id].server.Store().Last().Index
		require.NotZero(t, got, "server %s", id)
		require.Less(t, got, h.Entry.Index, "server %s", id)
	}

	// The learners are still members after a change of leader.
	s.until("the replacement leads", func() bool {
		if n := s.leader(1); n != nil && n.id != late {
			s.kill(n.id)
			s.start(n.id)
		}
		return s.leader(1) != nil
	})
	require.True(t, s.isSplit())
	require.Len(t, s.leader(1).group().Members().Learners, 3)

	// Checkpoints resume after the handover.
	s.finish()
	require.Greater(t, s.leader(1).server.Store().Last().Index, h.Entry.Index)
}

// A leader that was elected by learners, and dies before they have SPLIT, does not end the handover.
func TestElectionAloneDoesNotEndTheHandover(t *testing.T) {
	s := newSite(t, siteOptions{seed: 1, servers: 1})
	s.begin(childOptions{parent: 1, servers: 3})
	s.cutAtSplit(3, 4)
	cut, first := s.drop, s.nodes[2]
	s.drop = func(from, to shard.ServerID, m wire.Message) bool {
		return cut(from, to, m) || from == 2 && to > 2 && first.serves() && first.group().IsLeader()
	}
	s.until("the first voter is elected", func() bool { return first.serves() && first.group().IsLeader() })
	s.pay(5)
	s.kill(2)
	s.drop = nil
	s.until("the others have a leader", func() bool { return s.leader(2) != nil })
	s.finish()
}

// A new leader need not hear from the child again: the learners that are left may be dead.
func TestNewLeaderFinishesRemovingLearners(t *testing.T) {
	s := newSite(t, siteOptions{seed: 1, servers: 3})
	s.begin(childOptions{parent: 1, servers: 3})
	s.until("two learners are removed", func() bool { return s.isSplit() && len(s.leader(1).group().Members().Learners) == 1 })
	s.isolate(s.servers(2)...)
	s.kill(s.leader(1).id)
	s.until("the handover ends", s.finished)
	s.finish()
}

// SPLIT reaches the learners but no other voter, and the next leader overwrites it.
func TestUncommittedSplitIsOverwritten(t *testing.T) {
	s := newSite(t, siteOptions{seed: 1, servers: 3})
	s.begin(childOptions{parent: 1, servers: 3})
	old := s.leader(1)
	s.drop = func(from, to shard.ServerID, _ wire.Message) bool {
		return from == old.id && to <= 3 && (old.lastIsSplit() || s.nodes[4].lastIsSplit() || len(old.group().Learners()) == 3 &&
			!slices.ContainsFunc(old.group().Learners(), func(l raftgroup.LearnerStatus) bool { return l.Phase != raftgroup.CaughtUp }))
	}
	s.until("a learner holds SPLIT", s.nodes[4].lastIsSplit)

	// Under the next leader, the learner drops that SPLIT.
	s.kill(old.id)
	s.drop = nil
	s.until("there is a new leader", func() bool { return s.leader(1) != nil })
	require.False(t, s.nodes[4].split())
	require.False(t, s.nodes[4].lastIsSplit())
	s.finish()
}

// A cancellation gets into the log just before SPLIT, which then has no effect. The learners go on,
// and a later plan uses their directories again.
func TestCancelAndPlanAgain(t *testing.T) {
	s := newSite(t, siteOptions{seed: 1, servers: 3})
	s.begin(childOptions{parent: 1, servers: 3})
	leader := s.leader(1)
	s.until("all have caught up", func() bool {
		return !slices.ContainsFunc(leader.group().Learners(), func(l raftgroup.LearnerStatus) bool { return l.Phase != raftgroup.CaughtUp })
	})

	// The cancellation cannot commit yet, so the leader still appends SPLIT.
	s.isolate(leader.id%3+1, (leader.id+1)%3+1)
	s.log(ledger.StepCancel)
	s.tick(1)
	require.True(t, s.nodes[4].lastIsSplit(), "SPLIT does not follow the cancellation")

	// Both commit, and the bank is not split.
	s.drop = nil
	s.until("the learners are removed", s.finished)
	s.pay(10)
	for _, id := range s.servers(2) {
		s.wantStatusText(id, "the split was cancelled. Stop it and delete its data directory")
	}
	require.Equal(t, shard.FirstVersion, leader.state().Version())

	// The next plan succeeds with the same servers.
	s.plan.Number++
	s.log(ledger.StepAccept)
	s.finish()
}

func TestDirectoryOfAnotherParentIsRefused(t *testing.T) {
	s := newSite(t, siteOptions{seed: 1, servers: 1})
	s.begin(childOptions{parent: 1, servers: 1})
	s.finish()

	// Server 3 joins a split of C1, which is cancelled.
	two := s.topology
	s.begin(childOptions{parent: 1, servers: 3})
	s.kill(5)
	s.until("a learner has joined", s.nodes[3].serves)
	s.log(ledger.StepCancel)
	s.kill(3)

	// Its directory cannot be used for a split of C2.
	s.topology = two
	s.configure(childOptions{parent: 2, servers: 3})
	s.nodes[3].topology = s.topology
	s.start(3)
	require.ErrorIs(t, s.nodes[3].failed, datadir.ErrForeignDir)
}

func TestEmptiedLearnerIsAddedAgain(t *testing.T) {
	s := newSite(t, siteOptions{seed: 1, servers: 3})
	s.begin(childOptions{parent: 1, servers: 3})
	s.kill(6)
	s.pay(20)
	s.empty(4)
	s.start(4)
	s.pay(20)
	s.finish()
}

func TestRolledBackLearnerStops(t *testing.T) {
	s := newSite(t, siteOptions{seed: 1, servers: 1})
	s.begin(childOptions{parent: 1, servers: 3})
	s.kill(4)
	n := s.nodes[2]
	s.pay(10)
	before := n.fs.CrashClone(vfs.CrashCloneCfg{})
	s.pay(10)
	s.kill(2)
	n.fs = before
	s.start(2)
	s.until("the learner stops", func() bool { return n.failed != nil })
	require.ErrorIs(t, n.failed, raftgroup.ErrRolledBack)
	s.empty(2)
	s.finish()
}

// A learner never campaigns, so its old directory must find out in another way that it was replaced.
func TestReplacedLearnerStops(t *testing.T) {
	s := newSite(t, siteOptions{seed: 1, servers: 1})
	s.begin(childOptions{parent: 1, servers: 3})
	s.drop = func(_, to shard.ServerID, m wire.Message) bool { return to == 2 && carriesSplit(m) }
	s.until("SPLIT is applied", s.isSplit)
	n := s.nodes[2]
	s.kill(2)
	s.drop = nil
	s.replace(2)
	s.finish()

	// The old directory returns. Its peers would refuse it at its start, but cannot be reached then.
	s.nodes[2] = n
	s.isolate(2)
	s.start(2)
	s.until("the learner runs", n.serves)
	s.tick(50)
	require.True(t, n.group().Status().Learner)
	s.isolate()
	s.until("the learner stops", func() bool { return n.failed != nil })
	require.ErrorIs(t, n.failed, raftgroup.ErrReplaced)
}

func TestEmptiedChildIsRefusedAfterSplit(t *testing.T) {
	s := newSite(t, siteOptions{seed: 1, servers: 1})
	s.begin(childOptions{parent: 1, servers: 3})
	s.finish()
	for _, id := range s.servers(2) {
		s.empty(id)
	}
	s.start(2)
	s.tick(50)
	s.wantStatusText(2, "C2 has already been split from C1: restore its directory")
	s.startAll(2)
	s.tick(50)
	for _, id := range s.servers(2) {
		require.ErrorIs(t, s.nodes[id].failed, raftgroup.ErrGone, "server %s", id)
	}
}

// Servers of a child and a grandchild are replaced, from the log of the founding cluster or from a checkpoint.
func TestSplitAgainAndReplace(t *testing.T) {
	skip.Slow(t)
	if testing.Short() {
		t.Skip("splits three times and replaces six servers, twice")
	}
	for _, segmentBytes := range []int64{8 << 10, 2 << 20} {
		s := newSite(t, siteOptions{seed: 1, servers: 3})
		s.segmentBytes = segmentBytes

		// Split C1, and replace every server of its child.
		s.begin(childOptions{parent: 1, servers: 3})
		s.replace(s.leader(1).id%3 + 1) // during the split
		s.finish()
		s.until("there is nothing to replace", func() bool {
			_, err := s.leader(2).group().Replace(5, 7, false)
			return err != nil && strings.Contains(err.Error(), "nothing to replace")
		})
		for _, id := range s.servers(2) {
			s.replace(id)
		}

		// Split the child, and C1 again.
		s.begin(childOptions{parent: 2, servers: 3})
		s.finish()
		s.until("C1 has the table", func() bool { return s.leader(1).state().Version() == 3 })
		s.begin(childOptions{parent: 1, servers: 1})
		s.finish()

		// A server of the grandchild needs a checkpoint only if the segments are small.
		s.replace(8)
		got, want := s.nodes[8].installs > 0, segmentBytes < 1<<20
		require.Equal(t, want, got, "segments of %d bytes", segmentBytes)

		// The bank survives one more replacement and a full restart.
		s.replace(1)
		for id := range s.nodes {
			s.kill(id)
		}
		s.finish()
	}
}

// The child's directories are rolled back to before SPLIT. The child must not use its first term a
// second time.
func TestChildDrawsAFreshTerm(t *testing.T) {
	s := newSite(t, siteOptions{seed: 1, servers: 1})
	s.begin(childOptions{parent: 1, servers: 1})
	n := s.nodes[2]

	// Copy the child's directory when SPLIT is its last entry.
	var before *vfs.MemFS
	s.drop = func(from, _ shard.ServerID, m wire.Message) bool {
		if before == nil && n.lastIsSplit() {
			before = n.fs.CrashClone(vfs.CrashCloneCfg{})
		}
		return from == 2 && n.split() // keeps the handover from ending
	}
	s.until("the child has a leader", func() bool { return s.leader(2) != nil })
	first := n.group().Term()

	// Restart it from that copy.
	s.kill(2)
	n.fs = before
	for path := range n.tables { // it had no checkpoint yet
		n.tables[path] = store.NewMemoryTable()
	}
	s.start(2)
	s.until("the child has a leader again", func() bool { return s.leader(2) != nil })
	require.NotEqual(t, first, n.group().Term())
}

// Learners that stall must not keep the parent from compacting its log.
func TestStalledLearnerDoesNotHoldTheLog(t *testing.T) {
	s := newSite(t, siteOptions{seed: 1, servers: 1})
	s.maxLogBytes = 64 << 10
	s.kill(1)
	s.start(1)
	s.begin(childOptions{parent: 1, servers: 3})
	s.kill(4)
	s.pay(60)

	// The learners can report their checkpoints, but receive only replies to probes.
	s.drop = func(_, to shard.ServerID, m wire.Message) bool {
		_, probe := m.(*wire.ProbeReply)
		return to > 1 && !probe
	}
	s.pay(300)
	require.LessOrEqual(t, s.nodes[1].server.Log().BytesFrom(0), 2*s.maxLogBytes)
	s.finish()
}

func TestLearnersClocksDoNotCount(t *testing.T) {
	s := newSite(t, siteOptions{seed: 1, servers: 1})
	s.configure(childOptions{parent: 1, servers: 3})
	s.log(ledger.StepAccept)
	for _, id := range s.servers(2)[:2] {
		s.empty(id)
		s.nodes[id].aheadNs = 3600e9
		s.start(id)
	}
	s.pay(30)

	// Two learners are an hour ahead, but the only voter keeps its own time.
	g := s.leader(1).group()
	require.Len(t, g.Members().Learners, 2)
	require.Equal(t, int64(1), g.Time())
	require.Empty(t, g.Peers())
}

func TestNoSplitOntoAFullDisk(t *testing.T) {
	s := newSite(t, siteOptions{seed: 1, servers: 1})
	s.begin(childOptions{parent: 1, servers: 1})
	n := s.nodes[2]
	s.until("the learner has joined", n.serves)
	n.group().SetDisk(1<<20, 1<<30)
	s.pay(100)

	// The leader reports the learner's disk, and is not out of space itself.
	leader := s.leader(1).group()
	st := leader.Learners()
	require.Len(t, st, 1)
	require.Contains(t, st[0].Note, "server 2 has only 1 of 1024 MiB free")
	require.Empty(t, leader.OutOfSpace())

	// With more space, the split completes.
	n.group().SetDisk(1<<29, 1<<30)
	s.finish()
}
