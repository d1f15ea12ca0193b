package ledger

import (
	"testing"

	"github.com/stretchr/testify/require"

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
	require.NoError(t, err)
	first := m.at(0, e.Commands...)[0].Row
	rows := make([]Row, len(op))
	for i := range rows {
		err := rows[i].Decode(m.RawRows(first+uint64(i), 1))
		require.NoError(t, err, "row %d of the commit", i)
		require.Equal(t, RowCommit, rows[i].Kind, "row %d of the commit", i)
		require.Equal(t, op[i], rows[i].Record, "row %d of the commit", i)
	}
	return rows
}

func TestCommitTime(t *testing.T) {
	const late = 1_800_000_000_123_456_789 // needs both halves of the stored time
	op := Link(
		transfer{id: 1, from: 1, to: 11, amount: 1}.record(),
		transfer{id: 1, from: 1, to: 21, amount: 1}.record(),
	)
	yes := func(s shard.ID, ns int64) ShardFact { return ShardFact{Shard: s, Fact: FactYes, TimeNs: ns} }
	committed := func(s shard.ID, ns int64) ShardFact { return ShardFact{Shard: s, Fact: FactCommitted, TimeNs: ns} }
	for name, c := range map[string]struct {
		untimed            bool // this shard's vote has no time; otherwise its time is 500
		facts              []ShardFact
		commitNs, wantBook int64
	}{
		"own vote is last":      {facts: []ShardFact{yes(2, 300), yes(3, 400)}, commitNs: 500, wantBook: 500},
		"another vote is last":  {facts: []ShardFact{yes(2, late), yes(3, 400)}, commitNs: late, wantBook: late},
		"from a commit":         {facts: []ShardFact{committed(3, 900)}, commitNs: 900, wantBook: 900},
		"a bystander is later":  {facts: []ShardFact{yes(2, 300), yes(3, 400), yes(4, 900)}, commitNs: 500, wantBook: 500},
		"another vote untimed":  {facts: []ShardFact{yes(2, 900), yes(3, 0)}, commitNs: 0, wantBook: 500},
		"a commit without time": {facts: []ShardFact{yes(2, 900), committed(3, 0)}, commitNs: 0, wantBook: 500},
		"own vote untimed":      {untimed: true, facts: []ShardFact{yes(2, 900), yes(3, 900)}, commitNs: 0, wantBook: 500},
	} {
		t.Run(name, func(t *testing.T) {
			m := timedShard(1)
			m.voteAt(500, op...)
			if c.untimed { // a transfer over three shards cannot be voted on below LevelFacts
				m.prepared.nodes[m.prepared.at(op.ID())].timed = false
			}
			for _, r := range m.commitWith(t, op, c.facts...) {
				require.Equal(t, c.commitNs, r.CommitNs)
				require.Equal(t, c.wantBook, r.TimeNs)
			}

			// The commit may move the book time, which dates the next transfer, but not the clock.
			back := viaCheckpoint(t, m.State)
			require.Equal(t, c.wantBook, back.BookNs())
			require.Equal(t, int64(500), back.TimeNs())
			spent := m.at(501, Command{Kind: CmdTransfer, Records: []Record{transfer{id: 2, from: 1, to: 2, amount: 1}.record()}})[0]
			require.Equal(t, max(501, c.wantBook), spent.DateNs)
		})
	}
}

func TestVoteBeforeTheUpgradeIsNotTimed(t *testing.T) {
	m := open(1, 10)
	r := transfer{id: 1, from: 1, to: 11, amount: 1}.record()
	m.voteAt(500, r)
	m.at(600, Command{Kind: CmdChange, Changes: []Change{RaiseLevel(LevelFacts)}})
	m.State = viaCheckpoint(t, m.State)
	row := m.commitWith(t, Operation{r}, ShardFact{Shard: 2, Fact: FactYes, TimeNs: 900})[0]
	require.Zero(t, row.CommitNs)
	require.Equal(t, int64(600), row.DateNs())
}

func TestFinalMoments(t *testing.T) {
	m := timedShard(1)
	r := transfer{id: 1, from: 1, to: 11, amount: 1}.record()
	want := func(what string, ns int64) {
		t.Helper()
		for _, s := range []*State{m.State, viaCheckpoint(t, m.State)} {
			require.True(t, s.Final(ns-1), what)
			require.False(t, s.Final(ns), what)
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
	m := timedShard(1)
	r := transfer{id: 1, from: 2, to: 11, amount: 1}.record()
	hold := Transfer{ID: testID(2), Debit: 1, Credit: 2, Amount: Units(5), Kind: KindHold, UserData: 100}
	placed := m.at(1e9, Command{Kind: CmdTransfer, Records: []Record{hold.Record()}})[0]

	// Another shard's vote moves the book time past the hold's expiry, at second 100.
	m.voteAt(2e9, r)
	m.commitWith(t, Operation{r}, ShardFact{Shard: 2, Fact: FactYes, TimeNs: 1000e9})

	// By this shard's own clock, the hold can still be captured.
	capture := Transfer{ID: testID(3), Debit: 1, Credit: 2, Amount: Units(1), Kind: KindCapture, UserData: placed.Row + 1}
	require.Equal(t, Committed, m.at(3e9, Command{Kind: CmdTransfer, Records: []Record{capture.Record()}})[0].State)
}

// TestRestoreKeepsCommitTimes restores a bank in which C1 has committed four transfers. C2 has
// committed the first, has the second prepared, and has lost the others. The fifth is prepared on both.
func TestRestoreKeepsCommitTimes(t *testing.T) {
	c1, c2 := timedShard(1), timedShard(2)
	ops := []Operation{
		{transfer{id: 1, from: 1, to: 11, amount: 1}.record()},
		{transfer{id: 2, from: 1, to: 11, amount: 1}.record()},
		{transfer{id: 3, from: 1, to: 11, amount: 1}.record()},
		{transfer{id: 4, from: 12, to: 1, amount: 99}.record()},
		{transfer{id: 5, from: 1, to: 11, amount: 1}.record()},
	}
	wantNs := []int64{110, 210, 310, 410, 510}

	// C2 votes last, so its time is the commit time.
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

	// After the restore, both shards have all five, with their original times.
	replays := map[shard.ID]*Replay{1: replayed(t, c1.State, c1.RowCount()), 2: replayed(t, c2.State, c2.RowCount(), lostBy(c2.State, c1.State)...)}
	endings := Endings(map[shard.ID][]Vote{1: replays[1].Votes(), 2: replays[2].Votes()}, func(s shard.ID, id TransferID) (Commit, bool) {
		o, _ := replays[s].State().Lookup(id)
		return Commit{o.Digest, o.CommitEpoch, o.CertifiedNs()}, o.State == Committed
	})
	for id, p := range replays {
		p.ResumeAfter(c1.BookNs())
		require.NoError(t, p.End(1, endings[id]))
		require.True(t, p.State().Final(800), "%s is final before %d, want 801", id, p.State().FinalBeforeNs())
		for _, s := range []*State{p.State(), replayed(t, p.State(), p.State().RowCount()).State()} {
			for i, op := range ops {
				o, _ := s.Lookup(op.ID())
				require.Equal(t, Committed, o.State, "transfer %d on %s", i+1, id)
				require.Equal(t, wantNs[i], o.CertifiedNs(), "transfer %d on %s", i+1, id)
			}
		}
	}
}
