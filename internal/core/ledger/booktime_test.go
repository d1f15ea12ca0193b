package ledger

import (
	"testing"

	"raftbank/internal/core/shard"
)

// timedShard returns a shard at LevelFacts whose accounts have 10 each.
func timedShard(id shard.ID) *machine {
	m := open(id, 10)
	m.do(Command{Kind: CmdChange, Changes: []Change{RaiseLevel(LevelFacts)}})
	return m
}

// at applies an entry with a time, and returns its results.
func (m *machine) at(timeNs int64, c ...Command) []Result {
	m.next++
	return m.Apply(m.next-1, 1, &Entry{TimeNs: timeNs, Commands: c})
}

// voteAt votes on an operation, and returns the fact that the shard certifies.
func (m *machine) voteAt(timeNs int64, op ...Record) ShardFact {
	m.at(timeNs, Command{Kind: CmdPrepare, Records: op, Digests: []Digest{DigestOf(op...)}})
	o, _ := m.Lookup(op[0].ID())
	return ShardFact{Shard: m.shard, Fact: FactYes, TimeNs: o.CertifiedNs()}
}

// commitWith finishes an operation through an encoded entry, and returns its rows as they are stored.
func (m *machine) commitWith(t *testing.T, op Operation, facts ...ShardFact) []Row {
	t.Helper()
	e, err := DecodeEntry(EncodeEntry(&Entry{Commands: []Command{{Kind: CmdFinish, Finishes: []Finish{{
		ID: op.ID(), Digest: op.Digest(), Commit: true, Facts: facts,
	}}}}}))
	if err != nil {
		t.Fatal(err)
	}
	first := m.at(0, e.Commands...)[0].Row
	rows := make([]Row, len(op))
	for i := range rows {
		if err := rows[i].Decode(m.RawRows(first+uint64(i), 1)); err != nil || rows[i].Kind != RowCommit || rows[i].Record != op[i] {
			t.Fatalf("row %d of the commit is %+v, %v", i, rows[i], err)
		}
	}
	return rows
}

func TestCommitTime(t *testing.T) {
	const late = 1_800_000_000_123_456_789 // needs both halves of the stored time
	op := Link(testRecord(1, 1, 11, 1), testRecord(1, 1, 21, 1))
	yes := func(s shard.ID, ns int64) ShardFact { return ShardFact{Shard: s, Fact: FactYes, TimeNs: ns} }
	committed := func(s shard.ID, ns int64) ShardFact { return ShardFact{Shard: s, Fact: FactCommitted, TimeNs: ns} }
	for name, c := range map[string]struct {
		untimed            bool // this shard's vote has no time; otherwise its time is 500
		facts              []ShardFact
		commitNs, wantBook int64
	}{
		"own vote is last":      {false, []ShardFact{yes(2, 300), yes(3, 400)}, 500, 500},
		"another vote is last":  {false, []ShardFact{yes(2, late), yes(3, 400)}, late, late},
		"from a commit":         {false, []ShardFact{committed(3, 900)}, 900, 900},
		"a bystander is later":  {false, []ShardFact{yes(2, 300), yes(3, 400), yes(4, 900)}, 500, 500},
		"another vote untimed":  {false, []ShardFact{yes(2, 900), yes(3, 0)}, 0, 500},
		"a commit without time": {false, []ShardFact{yes(2, 900), committed(3, 0)}, 0, 500},
		"own vote untimed":      {true, []ShardFact{yes(2, 900), yes(3, 900)}, 0, 500},
	} {
		t.Run(name, func(t *testing.T) {
			m := timedShard(1)
			m.voteAt(500, op...)
			if c.untimed { // a transfer over three shards cannot be voted on below LevelFacts
				m.prepared.nodes[m.prepared.at(op.ID())].timed = false
			}
			for _, r := range m.commitWith(t, op, c.facts...) {
				if r.CommitNs != c.commitNs || r.TimeNs != c.wantBook {
					t.Errorf("commit time %d in a row of %d, want %d and %d", r.CommitNs, r.TimeNs, c.commitNs, c.wantBook)
				}
			}
			if back := viaCheckpoint(t, m.State); back.BookNs() != c.wantBook || back.TimeNs() != 500 {
				t.Errorf("book time %d and clock %d, want %d and 500", back.BookNs(), back.TimeNs(), c.wantBook)
			}
			if spent := m.at(501, Command{Kind: CmdTransfer, Records: []Record{testRecord(2, 1, 2, 1)}})[0]; spent.DateNs != max(501, c.wantBook) {
				t.Errorf("the next transfer is dated %d", spent.DateNs)
			}
		})
	}
}

func TestVoteBeforeTheUpgradeIsNotTimed(t *testing.T) {
	m, r := open(1, 10), testRecord(1, 1, 11, 1)
	m.voteAt(500, r)
	m.at(600, Command{Kind: CmdChange, Changes: []Change{RaiseLevel(LevelFacts)}})
	m.State = viaCheckpoint(t, m.State)
	if row := m.commitWith(t, Operation{r}, ShardFact{Shard: 2, Fact: FactYes, TimeNs: 900})[0]; row.CommitNs != 0 || row.DateNs() != 600 {
		t.Errorf("commit time %d and date %d, want none and 600", row.CommitNs, row.DateNs())
	}
}

func TestFinalMoments(t *testing.T) {
	m, r := timedShard(1), testRecord(1, 1, 11, 1)
	want := func(what string, ns int64) {
		t.Helper()
		for _, s := range []*State{m.State, viaCheckpoint(t, m.State)} {
			if !s.Final(ns-1) || s.Final(ns) {
				t.Errorf("%s: final before %d, want %d", what, s.FinalBeforeNs(), ns)
			}
		}
	}
	m.at(400)
	want("after an empty entry", 400)
	m.voteAt(500, r)
	m.at(700)
	want("with a prepared vote", 500)
	m.commitWith(t, Operation{r}, ShardFact{Shard: 2, Fact: FactYes, TimeNs: 600})
	want("after its commit", 700)
}

func TestHoldsIgnoreOtherClocks(t *testing.T) {
	m, r := timedShard(1), testRecord(1, 2, 11, 1)
	hold := Transfer{ID: testID(2), Debit: 1, Credit: 2, Amount: Units(5), Kind: KindHold, UserData: 100}
	placed := m.at(1e9, Command{Kind: CmdTransfer, Records: []Record{hold.Record()}})[0]
	m.voteAt(2e9, r)
	m.commitWith(t, Operation{r}, ShardFact{Shard: 2, Fact: FactYes, TimeNs: 1000e9})
	capture := Transfer{ID: testID(3), Debit: 1, Credit: 2, Amount: Units(1), Kind: KindCapture, UserData: placed.Row + 1}
	if got := m.at(3e9, Command{Kind: CmdTransfer, Records: []Record{capture.Record()}})[0]; got.State != Committed {
		t.Errorf("the capture is %s: %s", got.State, got.Reason)
	}
}

// TestRestoreKeepsCommitTimes restores a bank in which C1 has committed four transfers. C2 has
// committed the first, has the second prepared, and has lost the others. The fifth is prepared on both.
func TestRestoreKeepsCommitTimes(t *testing.T) {
	c1, c2 := timedShard(1), timedShard(2)
	ops := []Operation{{testRecord(1, 1, 11, 1)}, {testRecord(2, 1, 11, 1)}, {testRecord(3, 1, 11, 1)}, {testRecord(4, 12, 1, 99)}, {testRecord(5, 1, 11, 1)}}
	wantNs := []int64{110, 210, 310, 410, 510}
	for i, op := range ops {
		own, other := c1.voteAt(wantNs[i]-5, op...), ShardFact{Shard: 2, Fact: FactYes, TimeNs: wantNs[i]}
		if i != 2 && i != 3 {
			c2.voteAt(wantNs[i], op...)
		}
		if i < 4 {
			c1.commitWith(t, op, other)
		}
		if i == 0 {
			c2.commitWith(t, op, own)
		}
	}
	c1.at(800)
	replays := map[shard.ID]*Replay{1: replayed(t, c1.State, c1.RowCount()), 2: replayed(t, c2.State, c2.RowCount(), lostBy(c2.State, c1.State)...)}
	endings := Endings(map[shard.ID][]Vote{1: replays[1].Votes(), 2: replays[2].Votes()}, func(s shard.ID, id TransferID) (Commit, bool) {
		o, _ := replays[s].State().Lookup(id)
		return Commit{o.Digest, o.CommitEpoch, o.CertifiedNs()}, o.State == Committed
	})
	for id, p := range replays {
		p.ResumeAfter(c1.BookNs())
		if err := p.End(1, endings[id]); err != nil {
			t.Fatal(err)
		}
		if !p.State().Final(800) {
			t.Errorf("%s is final before %d, want 801", id, p.State().FinalBeforeNs())
		}
		for _, s := range []*State{p.State(), replayed(t, p.State(), p.State().RowCount()).State()} {
			for i, op := range ops {
				if o, _ := s.Lookup(op.ID()); o.State != Committed || o.CertifiedNs() != wantNs[i] {
					t.Errorf("%s: transfer %d is %s at %d, want committed at %d", id, i+1, o.State, o.CertifiedNs(), wantNs[i])
				}
			}
		}
	}
}
