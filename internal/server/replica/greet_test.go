package replica

import (
	"slices"
	"strings"
	"testing"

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
	if err != nil {
		t.Fatal(err)
	}
	last, _ := l.LastIndex()
	entries, err := l.Entries(1, last+1, 1<<30)
	if err != nil {
		t.Fatal(err)
	}
	state := &raftpb.HardState{Term: new(hs.GetTerm()), Vote: new(hs.GetVote()), Commit: new(hs.GetCommit())}
	if err := c.Append(state, slices.Clone(entries), true); err != nil {
		t.Fatal(err)
	}
	return c
}

// startWithFreshTerm raises a server's term, as a real start does, and then starts the server.
func (b *bank) startWithFreshTerm(s shard.ServerID, random uint64) {
	b.t.Helper()
	hs, _, _ := b.logs[s].InitialState()
	next := &raftpb.HardState{Term: new(hs.GetTerm() + (1+random)<<24), Vote: new(uint64(0)), Commit: new(hs.GetCommit())}
	if err := b.logs[s].Append(next, nil, true); err != nil {
		b.t.Fatal(err)
	}
	b.start(s)
}

func (b *bank) wantAlarm(id shard.ID, want bool) {
	b.t.Helper()
	for _, s := range b.topology.Cluster(id).Servers {
		if r := b.replicas[s.ID]; r != nil && (r.Group.Alarm() != "") != want {
			b.t.Errorf("server %s of %s: alarm %q, want one: %v", s.ID, id, r.Group.Alarm(), want)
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
	old := map[shard.ServerID]*memoryLog{}
	for s := shard.ServerID(1); s <= 3; s++ {
		if s != follower {
			old[s] = copyOf(t, b.logs[s])
		}
	}
	for n := byte(1); n < 5; n++ {
		wantResult(t, b.transfer(record(n, 1, 2, 1)), "committed")
	}
	b.tick(2)
	b.cut[follower] = true
	for s, l := range old {
		b.kill(s)
		b.logs[s] = l
		b.startWithFreshTerm(s, uint64(s))
	}
	for b.leader(1) == 0 {
		b.tick(1)
	}
	wantResult(t, b.transfer(record(9, 5, 6, 1)), "committed") // neither server can know of the loss
	b.cut[follower] = false
	b.tick(3 * raftgroup.ElectionTicks)
	b.wantAlarm(1, true)
	b.wantAlarm(2, false)
	if text := b.replicas[follower].Group.Alarm(); !strings.Contains(text, "server "+follower.String()+" has committed entry") || !strings.Contains(text, "Restore newer copies") {
		t.Errorf("the alarm does not say what was found and what to do: %q", text)
	}
}

// All servers of a shard are rolled back to before a transfer that another shard has finished.
func TestOtherShardsNoticeALoss(t *testing.T) {
	for name, lost := range map[string]bool{"rolled back": true, "intact": false} {
		t.Run(name, func(t *testing.T) {
			b := newBank(t).boot()
			old := map[shard.ServerID]*memoryLog{}
			for s := shard.ServerID(1); s <= 3; s++ {
				old[s] = copyOf(t, b.logs[s])
			}
			rec := record(1, 1001, 1, 4)
			blocks := append(b.prepare(2, rec).Blocks, b.prepare(1, rec).Blocks...)
			b.ask(b.leader(1), &wire.FinishRequest{Blocks: blocks})
			b.ask(b.leader(2), &wire.FinishRequest{Blocks: blocks})
			b.tick(2)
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
				wantResult(t, b.transfer(record(2, 1, 2, 14)), "committed")
			}
		})
	}
}

// TestNewCertificatesHideNoLoss rolls C1 back and lets it serve clients while it is cut off from C2.
// Whatever it certifies in that time must not replace the lost entry that C2 has noted.
func TestNewCertificatesHideNoLoss(t *testing.T) {
	open := record(1, 1001, 1, 1) // stays prepared on C2
	cases := map[string]struct {
		// before runs before C1's logs are copied, and after runs after they are rolled back.
		before, after func(b *bank)
		certified     bool
	}{
		"vote":     {before: func(b *bank) { b.prepare(1, open) }, after: func(*bank) {}, certified: true},
		"conflict": {before: func(*bank) {}, after: func(b *bank) { b.transfer(record(1, 7, 8, 1)) }},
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
			old := map[shard.ServerID]*memoryLog{}
			for s := shard.ServerID(1); s <= 3; s++ {
				old[s] = copyOf(t, b.logs[s])
			}
			lost := record(2, 1002, 2, 4)
			b.ask(b.leader(2), &wire.FinishRequest{Blocks: append(b.prepare(2, lost).Blocks, b.prepare(1, lost).Blocks...)})
			b.tick(2)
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
				wantResult(t, b.transfer(record(n, 3, 4, 1)), "committed")
			}
			c.after(b)
			b.tick(1)
			b.prepare(2, open)
			item := wire.Inquiry{ID: id(1), Digest: ledger.DigestOf(open), Participants: []shard.ID{1, 2}}
			for s := shard.ServerID(1); s <= 3; s++ {
				blocks := b.ask(s, &wire.InquireRequest{Items: []wire.Inquiry{item}}).Blocks
				if (len(blocks) > 0) != c.certified {
					t.Errorf("server %s signed %d blocks", s, len(blocks))
				}
				b.ask(leader2, &wire.FinishRequest{Blocks: blocks})
				b.tick(1)
			}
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
	for s := shard.ServerID(4); s <= 6; s++ {
		b.cut[s] = true
	}
	b.kill(b.leader(1))
	b.waitLeaders(1)
	silent, there := record(1, 1, 1001, 1), record(2, 1, 2001, 1)
	r := b.prepare(1, silent)
	if len(r.Results) != 1 || r.Results[0].Code != ledger.ResultDefer || len(r.Blocks) != 0 {
		t.Errorf("a vote on a transfer with a silent shard: %+v", r)
	}
	poison := &wire.InquireRequest{Poison: true, Items: []wire.Inquiry{{ID: id(7), Digest: ledger.DigestOf(record(7, 1, 1001, 1)), Participants: []shard.ID{1, 2}}}}
	if r := b.ask(b.leader(1), poison); len(r.Results) != 1 || r.Results[0].Code != ledger.ResultDefer {
		t.Errorf("a tombstone: %+v", r)
	}
	if r := b.ask(b.leader(1), &wire.CancelRequest{IDs: []ledger.TransferID{id(8)}}); r.Status != wire.StatusBusy || !strings.Contains(r.Text, "is waiting for an answer from C2") {
		t.Errorf("a cancel: status %d %q", r.Status, r.Text)
	}
	wantResult(t, b.prepare(1, there), "prepared")
	wantResult(t, b.transfer(record(3, 3, 4, 1)), "committed")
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
	if answers != 0 {
		t.Error("a leader without a majority has answered")
	}
}

// All shards are rolled back to the same moment, which raises no alarm. C1 then gets its newer logs
// back. They refer to entries that C2 has lost, so C1's greeting must raise the alarm on C2.
func TestNewerShardRevealsAnotherShardsRollback(t *testing.T) {
	b := newBank(t).boot()
	old, newer := map[shard.ServerID]*memoryLog{}, map[shard.ServerID]*memoryLog{}
	for s := range b.logs {
		old[s] = copyOf(t, b.logs[s])
	}
	rec := record(1, 1001, 1, 4)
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
	putBack(old)
	b.wantAlarm(1, false)
	b.wantAlarm(2, false)
	putBack(newer)
	b.wantAlarm(1, false)
	b.wantAlarm(2, true)
	b.wantAlarm(3, false)
}
