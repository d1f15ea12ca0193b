package replica

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
)

// copyOf returns a copy of a log, to which a test can later roll the server back.
func copyOf(t *testing.T, l *memoryLog) *memoryLog {
	t.Helper()
	c := newMemoryLog(l.voters)
	hs, _, err := l.InitialState()
	require.NoError(t, err)
	last, _ := l.LastIndex()
	entries, err := l.Entries(1, last+1, 1<<30)
	require.NoError(t, err)
	state := &raftpb.HardState{Term: new(hs.GetTerm()), Vote: new(hs.GetVote()), Commit: new(hs.GetCommit())}
	require.NoError(t, c.Append(state, slices.Clone(entries), true))
	return c
}

// startWithFreshTerm raises a server's term, as a real start does, and then starts the server.
func (b *bank) startWithFreshTerm(s shard.ServerID, random uint64) {
	b.t.Helper()
	hs, _, _ := b.logs[s].InitialState()
	next := &raftpb.HardState{Term: new(hs.GetTerm() + (1+random)<<24), Vote: new(uint64(0)), Commit: new(hs.GetCommit())}
	require.NoError(b.t, b.logs[s].Append(next, nil, true))
	b.start(s)
}

func (b *bank) wantAlarm(id shard.ID, want bool) {
	b.t.Helper()
	for _, s := range b.topology.Cluster(id).Servers {
		r := b.replicas[s.ID]
		if r != nil {
			require.Equal(b.t, want, r.Group.Alarm() != "", "server %s of %s has the alarm %q", s.ID, id, r.Group.Alarm())
		}
	}
}

// Two of three servers are rolled back while the third is cut off. When the third reconnects, it
// must raise the alarm and stop the cluster, rather than acknowledge the new leader's entries.
func TestFollowerNoticesWhatItsLeaderLacks(t *testing.T) {
	b := newBank(t).boot()
	follower := shard.ServerID(3) // not the leader, whose own messages would reveal the loss at once
	if b.leader(1) == follower {
		follower = 2
	}

	// Copy the other two logs, and then commit four transfers.
	old := map[shard.ServerID]*memoryLog{}
	for s := shard.ServerID(1); s <= 3; s++ {
		if s != follower {
			old[s] = copyOf(t, b.logs[s])
		}
	}
	for n := byte(1); n < 5; n++ {
		wantResult(t, b.transfer(transfer{id: n, from: 1, to: 2, amount: 1}.record()), "committed")
	}
	b.tick(2)

	// The two servers restart from the copies, and elect a leader.
	b.cut[follower] = true
	for s, l := range old {
		b.kill(s)
		b.logs[s] = l
		b.startWithFreshTerm(s, uint64(s))
	}
	for b.leader(1) == 0 {
		b.tick(1)
	}
	wantResult(t, b.transfer(transfer{id: 9, from: 5, to: 6, amount: 1}.record()), "committed") // neither server can know of the loss

	// The follower reconnects. Its alarm says what it found and what to do.
	b.cut[follower] = false
	b.tick(3 * raftgroup.ElectionTicks)
	b.wantAlarm(1, true)
	b.wantAlarm(2, false)
	text := b.replicas[follower].Group.Alarm()
	require.Contains(t, text, "server "+follower.String()+" has committed entry")
	require.Contains(t, text, "Restore newer copies")
}

// All servers of a shard are rolled back to before a transfer that another shard has finished.
func TestOtherShardsNoticeALoss(t *testing.T) {
	for name, lost := range map[string]bool{"rolled back": true, "intact": false} {
		t.Run(name, func(t *testing.T) {
			b := newBank(t).boot()

			// Copy C1's logs, and then commit a transfer between C2 and C1.
			old := map[shard.ServerID]*memoryLog{}
			for s := shard.ServerID(1); s <= 3; s++ {
				old[s] = copyOf(t, b.logs[s])
			}
			rec := transfer{id: 1, from: 1001, to: 1, amount: 4}.record()
			blocks := append(b.prepare(2, rec).Blocks, b.prepare(1, rec).Blocks...)
			b.ask(b.leader(1), &wire.FinishRequest{Blocks: blocks})
			b.ask(b.leader(2), &wire.FinishRequest{Blocks: blocks})
			b.tick(2)

			// C1 restarts, and raises the alarm only if it was rolled back.
			for s := shard.ServerID(1); s <= 3; s++ {
				b.kill(s)
				if lost {
					b.logs[s] = old[s]
				}
				b.startWithFreshTerm(s, uint64(s))
			}
			b.tick(6 * raftgroup.ElectionTicks)
			b.wantAlarm(1, lost)
			b.wantAlarm(2, false)
			b.wantAlarm(3, false)
			if !lost {
				wantResult(t, b.transfer(transfer{id: 2, from: 1, to: 2, amount: 14}.record()), "committed")
			}
		})
	}
}

// TestNewCertificatesHideNoLoss rolls C1 back and lets it serve clients while it is cut off from C2.
// Whatever it certifies in that time must not replace the lost entry that C2 has noted.
func TestNewCertificatesHideNoLoss(t *testing.T) {
	open := transfer{id: 1, from: 1001, to: 1, amount: 1}.record() // stays prepared on C2
	cases := map[string]struct {
		// before runs before C1's logs are copied, and after runs after they are rolled back.
		before, after func(b *bank)
		certified     bool
	}{
		"vote":     {before: func(b *bank) { b.prepare(1, open) }, after: func(*bank) {}, certified: true},
		"conflict": {before: func(*bank) {}, after: func(b *bank) { b.transfer(transfer{id: 1, from: 7, to: 8, amount: 1}.record()) }},
		"tombstone": {before: func(*bank) {}, after: func(b *bank) {
			item := wire.Inquiry{ID: id(1), Digest: ledger.DigestOf(open), Participants: []shard.ID{1, 3}}
			b.ask(b.leader(1), &wire.InquireRequest{Poison: true, Items: []wire.Inquiry{item}})
		}},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			b := newBank(t).boot()
			c.before(b)
			b.tick(1)

			// Copy C1's logs. C2 then finishes a transfer with a vote that the copies lack.
			old := map[shard.ServerID]*memoryLog{}
			for s := shard.ServerID(1); s <= 3; s++ {
				old[s] = copyOf(t, b.logs[s])
			}
			lost := transfer{id: 2, from: 1002, to: 2, amount: 4}.record()
			b.ask(b.leader(2), &wire.FinishRequest{Blocks: append(b.prepare(2, lost).Blocks, b.prepare(1, lost).Blocks...)})
			b.tick(2)

			// C1 restarts from the copies without contact to C2, and its log grows past the lost
			// entry.
			leader2 := b.leader(2)
			for s := shard.ServerID(1); s <= 3; s++ {
				b.kill(s)
				b.logs[s] = old[s]
				b.startWithFreshTerm(s, uint64(s))
			}
			b.drop = func(l envelope) bool { return (l.from-1)/3+(l.to-1)/3 == 1 } // between C1 and C2
			b.waitLeaders(1)
			b.tick(2 * greetEveryTicks)
			for n := byte(10); n < 20; n++ {
				wantResult(t, b.transfer(transfer{id: n, from: 3, to: 4, amount: 1}.record()), "committed")
			}
			c.after(b)
			b.tick(1)

			// A client takes C1's new certificates to C2.
			b.prepare(2, open)
			item := wire.Inquiry{ID: id(1), Digest: ledger.DigestOf(open), Participants: []shard.ID{1, 2}}
			for s := shard.ServerID(1); s <= 3; s++ {
				blocks := b.ask(s, &wire.InquireRequest{Items: []wire.Inquiry{item}}).Blocks
				require.Equal(t, c.certified, len(blocks) > 0, "whether server %s signs", s)
				b.ask(leader2, &wire.FinishRequest{Blocks: blocks})
				b.tick(1)
			}

			// When the shards are connected again, the loss is still found.
			b.drop = nil
			b.tick(6 * raftgroup.ElectionTicks)
			b.wantAlarm(1, true)
			b.wantAlarm(2, false)
		})
	}
}

// Until another shard has answered its greeting, a new leader writes no vote and no tombstone for
// transfers with that shard. Other transfers are unaffected.
func TestVotesWaitForGreetings(t *testing.T) {
	b := newBank(t).boot()

	// C1 elects a new leader while C2 is cut off.
	for s := shard.ServerID(4); s <= 6; s++ {
		b.cut[s] = true
	}
	b.kill(b.leader(1))
	b.waitLeaders(1)

	// A vote, a tombstone and a cancel all have to wait for C2.
	silent := transfer{id: 1, from: 1, to: 1001, amount: 1}.record()
	there := transfer{id: 2, from: 1, to: 2001, amount: 1}.record()
	r := b.prepare(1, silent)
	require.Len(t, r.Results, 1)
	require.Equal(t, ledger.ResultDefer, r.Results[0].Code)
	require.Empty(t, r.Blocks)
	poison := inquiryAbout(transfer{id: 7, from: 1, to: 1001, amount: 1}.record(), true, 1, 2)
	r = b.ask(b.leader(1), poison)
	require.Len(t, r.Results, 1)
	require.Equal(t, ledger.ResultDefer, r.Results[0].Code)
	r = b.ask(b.leader(1), &wire.CancelRequest{IDs: []ledger.TransferID{id(8)}})
	require.Equal(t, wire.StatusBusy, r.Status)
	require.Contains(t, r.Text, "is waiting for an answer from C2")

	// A transfer with C3 does not wait, nor does one within C1.
	wantResult(t, b.prepare(1, there), "prepared")
	wantResult(t, b.transfer(transfer{id: 3, from: 3, to: 4, amount: 1}.record()), "committed")

	// Once C2 has answered, C1 votes.
	for s := shard.ServerID(4); s <= 6; s++ {
		b.cut[s] = false
	}
	b.tick(6 * raftgroup.ElectionTicks)
	wantResult(t, b.prepare(1, silent), "prepared")
}

// Answering a greeting requires committing a log entry, which a leader that is cut off cannot do.
func TestDeposedLeaderAnswersNoGreeting(t *testing.T) {
	b := newBank(t).boot()
	old := b.leader(2)
	answers := 0
	b.cut[old] = true
	b.replicas[old].StepPeer(1, &wire.Greet{Shard: 1, Term: 1 << 40})
	for range 3 {
		for r := b.replicas[old]; r.HasWork(); {
			out := r.Turn(0)
			sends := append(out.Sends, r.Persisted().Sends...)
			for _, s := range sends {
				if m, ok := s.Message.(*wire.GreetReply); ok && m.State == wire.GreetAnswered {
					answers++
				}
			}
		}
		b.replicas[old].Tick()
	}
	require.Zero(t, answers, "a leader without a majority has answered")
}

// All shards are rolled back to the same moment, which raises no alarm. C1 then gets its newer logs
// back. They refer to entries that C2 has lost, so C1's greeting must raise the alarm on C2.
func TestNewerShardRevealsAnotherShardsRollback(t *testing.T) {
	b := newBank(t).boot()

	// Copy all logs before a transfer between C2 and C1, and C1's logs after it.
	old, newer := map[shard.ServerID]*memoryLog{}, map[shard.ServerID]*memoryLog{}
	for s := range b.logs {
		old[s] = copyOf(t, b.logs[s])
	}
	rec := transfer{id: 1, from: 1001, to: 1, amount: 4}.record()
	blocks := append(b.prepare(2, rec).Blocks, b.prepare(1, rec).Blocks...)
	b.ask(b.leader(1), &wire.FinishRequest{Blocks: blocks})
	b.ask(b.leader(2), &wire.FinishRequest{Blocks: blocks})
	b.tick(2)
	for s := shard.ServerID(1); s <= 3; s++ {
		newer[s] = copyOf(t, b.logs[s])
	}
	putBack := func(logs map[shard.ServerID]*memoryLog) {
		for s := range logs {
			b.kill(s)
			b.logs[s] = logs[s]
			b.startWithFreshTerm(s, uint64(s))
		}
		b.tick(6 * raftgroup.ElectionTicks)
	}

	// The old logs agree with each other.
	putBack(old)
	b.wantAlarm(1, false)
	b.wantAlarm(2, false)

	// C1's newer logs reveal C2's loss.
	putBack(newer)
	b.wantAlarm(1, false)
	b.wantAlarm(2, true)
	b.wantAlarm(3, false)
}
