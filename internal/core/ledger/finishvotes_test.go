package ledger

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
)

// One state gets a single FINISH for a run of rows, and another gets a FINISH for each prepared
// transfer in that run. The run also has refusals, finished votes and rows that are not votes, and
// sometimes the facts are insufficient. Both states must end with the same results, rows, accounts
// and prepared set.
func TestFinishVotesEqualsIndividualFinishes(t *testing.T) {
	finished, left := 0, 0
	for seed := range uint64(300) {
		rng := rand.New(rand.NewPCG(seed, 11))
		a, b := open(1, 20), open(1, 20)
		both := func(c Command) { a.do(c); b.do(c) }

		// Both states get the same votes, cancellations and aborts.
		for n := range uint64(60) {
			r := transfer{id: n + 1, from: shard.Account(rng.IntN(10) + 1), to: shard.Account(rng.IntN(10) + 11), amount: uint64(rng.IntN(9) + 1)}.record()
			if rng.IntN(3) == 0 {
				r = edit(r, func(t *Transfer) { t.Debit, t.Credit = t.Credit, t.Debit })
			}
			if rng.IntN(8) == 0 {
				both(Command{Kind: CmdCancel, Cancels: []TransferID{testID(1000 + n)}})
			}
			both(Command{Kind: CmdPrepare, Settled: 1, Records: []Record{r}, Digests: []Digest{DigestOf(r)}})
			if in := a.Prepared(); len(in) > 0 && rng.IntN(3) == 0 {
				o, _ := a.Lookup(in[rng.IntN(len(in))])
				both(Command{Kind: CmdFinish, Finishes: []Finish{{
					ID: o.Record.ID(), Digest: o.Digest, Facts: []ShardFact{{Shard: 2, Fact: FactAborted}},
				}}})
			}
		}

		// Pick a run of rows, and list its prepared transfers one by one.
		v := FinishVotes{First: uint64(rng.IntN(70)), Count: uint32(rng.IntN(70) + 1), Facts: []ShardFact{{Shard: 2, Fact: FactYes}}}
		if rng.IntN(10) == 0 {
			v.Facts[0].Shard = 3 // a shard that is not a participant
		}
		single := Command{Kind: CmdFinish}
		var in []bool
		for i := range uint64(v.Count) {
			id, ok := b.VoteAt(v.First + i)
			in = append(in, ok)
			if ok {
				o, _ := b.Lookup(id)
				single.Finishes = append(single.Finishes, Finish{ID: id, Digest: o.Digest, Commit: true, Facts: v.Facts})
			}
		}

		// A prepared vote has the same result either way. Any other row has no effect.
		got := a.Apply(a.next, 1, &Entry{TimeNs: 99, Commands: []Command{{Kind: CmdFinishVotes, Votes: []FinishVotes{v}}}})
		want := b.Apply(b.next, 1, &Entry{TimeNs: 99, Commands: []Command{single}})
		require.Len(t, got, int(v.Count), "seed %d", seed)
		var ended []Concluded
		for i, ok := range in {
			if !ok {
				left++
				require.Equal(t, Result{Code: ResultNoEffect}, got[i], "seed %d: row %d is not a prepared vote", seed, v.First+uint64(i))
				continue
			}
			require.Equal(t, want[0], got[i], "seed %d, row %d", seed, v.First+uint64(i))
			if want[0].Code == ResultState {
				finished++
				ended = append(ended, Concluded{ID: single.Finishes[0].ID, State: want[0].State, Reason: want[0].Reason})
			}
			want, single.Finishes = want[1:], single.Finishes[1:]
		}

		// The states are equal afterwards.
		done, _ := a.Finished()
		wantList(t, ended, done, "seed %d", seed)
		require.Equal(t, b.Hash(), a.Hash(), "seed %d", seed)
		wantList(t, b.Prepared(), a.Prepared(), "seed %d", seed)
		require.Equal(t, b.RowCount(), a.RowCount(), "seed %d", seed)
		for i, r := range a.Rows(0, int(a.RowCount())) {
			other := b.Rows(uint64(i), 1)[0]
			r.Item, other.Item = 0, 0
			require.Equal(t, other, r, "seed %d", seed) // except Item, which also counts the run's skipped rows
		}
	}

	// The seeds have covered many rows of both kinds.
	require.GreaterOrEqual(t, finished, 1000)
	require.GreaterOrEqual(t, left, 1000)
}

// The test adds votes to the prepared set and removes them in random order. The set must compact
// its cleared slots, and still find every remaining vote.
func TestPreparedVotesStaySortedAfterRemovals(t *testing.T) {
	rng := rand.New(rand.NewPCG(5, 5))
	p := newPreparedSet()
	var x accounts.Table
	x.Add(Account{Bank: true}, accounts.Identity{Number: shard.World})
	in := map[uint64]TransferID{}
	position := uint64(0)
	for range 5000 {
		if len(in) == 0 || rng.IntN(2) == 0 {
			position += 1 + uint64(rng.IntN(3))
			id := testID(position)
			p.add(&node{record: Transfer{ID: id}.Record(), position: position}, []posting{{slot: 0}}, &x)
			in[position] = id
			require.LessOrEqual(t, p.cleared, len(p.votes)/2)
			continue
		}
		for at, id := range in { // order does not matter: any of them
			p.remove(p.at(id), -1, &x)
			delete(in, at)
			break
		}
	}

	// The remaining votes are listed in order, and each is found by its row.
	var listed []uint64
	for n := range p.all {
		require.Equal(t, n.record.ID(), in[n.position], "row %d is listed with %s", n.position, n.record.ID())
		listed = append(listed, n.position)
	}
	require.Len(t, listed, len(in))
	require.True(t, slices.IsSorted(listed))
	require.Len(t, p.ids(x.At(0).Prepared), len(in))
	for at := range in { // order does not matter: each is looked for
		i := p.search(at)
		require.Equal(t, at, p.votes[i].position, "row %d", at)
		require.NotZero(t, p.votes[i].at, "row %d", at)
	}
}

// One FinishVotes covers votes with two different sets of participants and various audit epochs. A
// decision may be reused only for a vote with the same participants and epoch. Each transfer must
// commit with the highest epoch of its own participants' votes, or stay prepared if the facts lack
// one of them.
func TestFinishVotesDecidesEachVoteSeparately(t *testing.T) {
	type vote struct {
		epoch uint32
		other shard.ID
	}
	committed, stayed, epochs := 0, 0, map[uint32]bool{}
	for seed := range uint64(200) {
		rng := rand.New(rand.NewPCG(seed, 12))
		m := open(1, 1000)
		var votes []vote
		var epoch uint32

		// Cuts write no rows, so the votes form one run even with cuts between them.
		first := m.RowCount()
		for n := range uint64(30) {
			if rng.IntN(6) == 0 {
				epoch = m.do(Command{Kind: CmdAllocate, Numbers: []uint32{0}}).Epoch
				m.do(Command{Kind: CmdBarrier, Numbers: []uint32{epoch}})
			}
			v := vote{epoch: epoch, other: shard.ID(2 + rng.IntN(2))}
			r := transfer{id: n + 1, from: shard.Account(rng.IntN(10) + 1), to: shard.Account(10*(v.other-1)) + 1, amount: 1}.record()
			got := m.prepare(r)
			require.Equal(t, Prepared, got.State, "seed %d", seed)
			require.Equal(t, v.epoch, got.Epoch, "seed %d", seed)
			votes = append(votes, v)
		}

		// Finish the whole run with votes of C2 and C3, of random epochs.
		facts := map[shard.ID]uint32{2: uint32(rng.IntN(int(epoch) + 2)), 3: uint32(rng.IntN(int(epoch) + 2))}
		if rng.IntN(4) == 0 {
			delete(facts, shard.ID(2+rng.IntN(2))) // one set cannot commit
		}
		f := FinishVotes{First: first, Count: uint32(len(votes))}
		for _, id := range []shard.ID{3, 2} {
			if epoch, ok := facts[id]; ok {
				f.Facts = append(f.Facts, ShardFact{Shard: id, Fact: FactYes, Epoch: epoch})
			}
		}
		got := m.Apply(m.next, 1, &Entry{Commands: []Command{{Kind: CmdFinishVotes, Votes: []FinishVotes{f}}}})

		// Check each vote's result, and its stored outcome.
		for i, v := range votes {
			code, state, want := ResultState, Committed, max(v.epoch, facts[v.other])
			if _, ok := facts[v.other]; !ok {
				code, state, want = ResultNoEffect, Prepared, v.epoch
				stayed++
			} else {
				committed++
				epochs[want] = true
			}
			require.Equal(t, code, got[i].Code, "seed %d, vote %d", seed, i)
			require.Equal(t, state, got[i].State, "seed %d, vote %d", seed, i)
			require.Equal(t, want, got[i].Epoch, "seed %d, vote %d", seed, i)
			o, _ := m.Lookup(testID(uint64(i) + 1))
			require.Equal(t, state, o.State, "seed %d, vote %d", seed, i)
			if state == Committed {
				require.Equal(t, want, o.CommitEpoch, "seed %d, vote %d", seed, i)
			}
		}
	}

	// The seeds have covered both outcomes, and several epochs.
	require.GreaterOrEqual(t, committed, 1000)
	require.GreaterOrEqual(t, stayed, 300)
	require.GreaterOrEqual(t, len(epochs), 5)
}

// TestFinishVotesOfSeveralParts finishes operations with parts and text in runs that repeat, come in
// any order and have different facts. Each run must be decided by its own facts, each outcome must
// have the parts of its vote, and the memory for parts must be reused.
func TestFinishVotesOfSeveralParts(t *testing.T) {
	const rounds, perRound, maxParts = 10, 100, 4
	rng := rand.New(rand.NewPCG(7, 7))
	s := open(1, 1_000_000)
	waiting := map[uint64]Operation{} // by the position of the vote
	for round := range uint64(rounds) {
		// Prepare operations of up to four parts, half of them with text.
		var positions []uint64
		for n := range uint64(perRound) {
			var parts []Record
			for range 1 + rng.IntN(maxParts) {
				parts = append(parts, transfer{id: round*perRound + n + 1, from: 1, to: shard.Account(11 + rng.IntN(10)), amount: uint64(1 + rng.IntN(9))}.record())
			}
			op := Link(parts...).WithText("Invoice"[:7*rng.IntN(2)])
			positions, waiting[s.RowCount()] = append(positions, s.RowCount()), op.Parts()
			s.do(Command{Kind: CmdPrepare, Records: op, Digests: []Digest{op.Digest()}})
		}

		// Send runs until all have committed.
		for len(waiting) > 0 {
			runs := make([]FinishVotes, perRound)
			for i := range runs {
				at := i // the next vote, as a leader proposes them
				if rng.IntN(3) == 0 {
					at = rng.IntN(perRound)
				}
				voter := shard.ID(2 + rng.IntN(2)) // shard 3 is not a participant
				runs[i] = FinishVotes{First: positions[at], Count: 1, Facts: []ShardFact{{Shard: voter, Fact: FactYes}}}
			}
			results := s.Apply(s.next, 1, &Entry{Commands: []Command{{Kind: CmdFinishVotes, Votes: runs}}})
			s.next++
			for i, run := range runs {
				parts, prepared := waiting[run.First]
				commits := prepared && run.Facts[0].Shard == 2
				require.Equal(t, commits, results[i].State == Committed, "round %d, run %d: %+v", round, i, results[i])
				if !commits {
					continue
				}
				delete(waiting, run.First)
				for k, row := range s.Rows(results[i].Row, len(parts)) {
					require.Equal(t, RowCommit, row.Kind, "round %d, run %d", round, i)
					require.Equal(t, parts[k], row.Record, "round %d, run %d", round, i)
				}
			}
		}
	}

	// The memory for parts is no more than one round needs.
	require.LessOrEqual(t, len(s.prepared.later), perRound*maxParts)
}

// TestFinishVotesAfterPeerSplit prepares two transfers with C2, which then splits. The second payee
// moves to the child, so C2's vote suffices only for the first transfer.
func TestFinishVotesAfterPeerSplit(t *testing.T) {
	m := open(1, 20)
	first := m.RowCount()
	for _, r := range []Record{
		transfer{id: 1, from: 1, to: 11, amount: 1}.record(),
		transfer{id: 2, from: 1, to: 20, amount: 1}.record(),
	} {
		m.do(Command{Kind: CmdPrepare, Records: []Record{r}, Digests: []Digest{DigestOf(r)}})
	}
	child := m.Table().Shards()[len(m.Table().Shards())-1] + 1
	m.logSplit(shard.Split{Parent: 2, Child: child, Servers: []shard.Server{{ID: 99}}})
	home, _ := m.Table().Shard(20)
	require.Equal(t, child, home)
	votes := []FinishVotes{{First: first, Count: 2, Facts: []ShardFact{{Shard: 2, Fact: FactYes}}}}
	got := m.Apply(m.next, 1, &Entry{Commands: []Command{{Kind: CmdFinishVotes, Version: m.Version(), Votes: votes}}})
	require.Equal(t, Committed, got[0].State)
	require.Equal(t, Prepared, got[1].State)
}
