package ledger

import (
	"math/rand/v2"
	"slices"
	"testing"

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
		for n := range uint64(60) {
			r := testRecord(n+1, shard.Account(rng.IntN(10)+1), shard.Account(rng.IntN(10)+11), uint64(rng.IntN(9)+1))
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
		got := a.Apply(a.next, 1, &Entry{TimeNs: 99, Commands: []Command{{Kind: CmdFinishVotes, Votes: []FinishVotes{v}}}})
		want := b.Apply(b.next, 1, &Entry{TimeNs: 99, Commands: []Command{single}})
		if len(got) != int(v.Count) {
			t.Fatalf("seed %d: %d results for %d votes", seed, len(got), v.Count)
		}
		var ended []Concluded
		for i, ok := range in {
			if !ok {
				left++
				if got[i] != (Result{Code: ResultNoEffect}) {
					t.Fatalf("seed %d: row %d is not a prepared vote, but has the result %+v", seed, v.First+uint64(i), got[i])
				}
				continue
			}
			if got[i] != want[0] {
				t.Fatalf("seed %d: row %d answers %+v, want %+v", seed, v.First+uint64(i), got[i], want[0])
			}
			if want[0].Code == ResultState {
				finished++
				ended = append(ended, Concluded{ID: single.Finishes[0].ID, State: want[0].State, Reason: want[0].Reason})
			}
			want, single.Finishes = want[1:], single.Finishes[1:]
		}
		if done, _ := a.Finished(); !slices.Equal(done, ended) {
			t.Fatalf("seed %d: finished %v, want %v", seed, done, ended)
		}
		if a.Hash() != b.Hash() || !slices.Equal(a.Prepared(), b.Prepared()) || a.RowCount() != b.RowCount() {
			t.Fatalf("seed %d: the states differ", seed)
		}
		for i, r := range a.Rows(0, int(a.RowCount())) {
			other := b.Rows(uint64(i), 1)[0]
			r.Item, other.Item = 0, 0
			if r != other { // except Item, which also counts the run's skipped rows
				t.Fatalf("seed %d: row %d is %+v, want %+v", seed, i, r, other)
			}
		}
	}
	if finished < 1000 || left < 1000 {
		t.Errorf("%d finished, %d were not prepared: too few to say anything", finished, left)
	}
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
			if p.cleared > len(p.votes)/2 {
				t.Fatalf("%d of %d slots belong to removed votes", p.cleared, len(p.votes))
			}
			continue
		}
		for at, id := range in { // order does not matter: any of them
			p.remove(p.at(id), -1, &x)
			delete(in, at)
			break
		}
	}
	var listed []uint64
	for n := range p.all {
		if in[n.position] != n.record.ID() {
			t.Fatalf("row %d is listed with %s", n.position, n.record.ID())
		}
		listed = append(listed, n.position)
	}
	if len(listed) != len(in) || !slices.IsSorted(listed) || len(p.ids(x.At(0).Prepared)) != len(in) {
		t.Fatalf("%d votes listed, %d of the account, want %d", len(listed), len(p.ids(x.At(0).Prepared)), len(in))
	}
	for at := range in { // order does not matter: each is looked for
		if i := p.search(at); p.votes[i].position != at || p.votes[i].at == 0 {
			t.Fatalf("the vote of row %d is not found", at)
		}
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
			r := testRecord(n+1, shard.Account(rng.IntN(10)+1), shard.Account(10*(v.other-1))+1, 1)
			if got := m.prepare(r); got.State != Prepared || got.Epoch != v.epoch {
				t.Fatalf("seed %d: vote %d is %+v, want YES with epoch %d", seed, n, got, v.epoch)
			}
			votes = append(votes, v)
		}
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
		for i, v := range votes {
			code, state, want := ResultState, Committed, max(v.epoch, facts[v.other])
			if _, ok := facts[v.other]; !ok {
				code, state, want = ResultNoEffect, Prepared, v.epoch
				stayed++
			} else {
				committed++
				epochs[want] = true
			}
			if got[i].Code != code || got[i].State != state || got[i].Epoch != want {
				t.Fatalf("seed %d: vote %d of epoch %d with %s is %+v, want epoch %d of %s", seed, i, v.epoch, v.other, got[i], want, state)
			}
			if o, _ := m.Lookup(testID(uint64(i) + 1)); o.State != state || state == Committed && o.CommitEpoch != want {
				t.Fatalf("seed %d: vote %d is kept as %+v, want epoch %d of %s", seed, i, o, want, state)
			}
		}
	}
	if committed < 1000 || stayed < 300 || len(epochs) < 5 {
		t.Errorf("%d committed, %d stayed, %d epochs: too few to say anything", committed, stayed, len(epochs))
	}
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
		var positions []uint64
		for n := range uint64(perRound) {
			var parts []Record
			for range 1 + rng.IntN(maxParts) {
				parts = append(parts, testRecord(round*perRound+n+1, 1, shard.Account(11+rng.IntN(10)), uint64(1+rng.IntN(9))))
			}
			op := Link(parts...).WithText("Invoice"[:7*rng.IntN(2)])
			positions, waiting[s.RowCount()] = append(positions, s.RowCount()), op.Parts()
			s.do(Command{Kind: CmdPrepare, Records: op, Digests: []Digest{op.Digest()}})
		}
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
				if want := prepared && run.Facts[0].Shard == 2; (results[i].State == Committed) != want {
					t.Fatalf("round %d, run %d: %+v, want committed: %v", round, i, results[i], want)
				} else if !want {
					continue
				}
				delete(waiting, run.First)
				for k, row := range s.Rows(results[i].Row, len(parts)) {
					if row.Kind != RowCommit || row.Record != parts[k] {
						t.Fatalf("round %d, run %d: row of part %d is %+v, want %+v", round, i, k, row, parts[k])
					}
				}
			}
		}
	}
	if n := len(s.prepared.later); n > perRound*maxParts {
		t.Errorf("%d elements for the later parts of %d operations at a time", n, perRound)
	}
}

// TestFinishVotesAfterPeerSplit prepares two transfers with C2, which then splits. The second payee
// moves to the child, so C2's vote suffices only for the first transfer.
func TestFinishVotesAfterPeerSplit(t *testing.T) {
	m := open(1, 20)
	first := m.RowCount()
	for _, r := range []Record{testRecord(1, 1, 11, 1), testRecord(2, 1, 20, 1)} {
		m.do(Command{Kind: CmdPrepare, Records: []Record{r}, Digests: []Digest{DigestOf(r)}})
	}
	child := m.Table().Shards()[len(m.Table().Shards())-1] + 1
	m.logSplit(shard.Split{Parent: 2, Child: child, Servers: []shard.Server{{ID: 99}}})
	if home, _ := m.Table().Shard(20); home != child {
		t.Fatalf("account 20 is on %s, want %s", home, child)
	}
	votes := []FinishVotes{{First: first, Count: 2, Facts: []ShardFact{{Shard: 2, Fact: FactYes}}}}
	got := m.Apply(m.next, 1, &Entry{Commands: []Command{{Kind: CmdFinishVotes, Version: m.Version(), Votes: votes}}})
	if got[0].State != Committed || got[1].State != Prepared {
		t.Errorf("got %s and %s, want committed and prepared", got[0].State, got[1].State)
	}
}
