package ledger

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"raftbank/internal/core/shard"
)

// describe lists the participants, with a star on payer shards, and then the sides of each part.
func describe(r *Routing, op Operation) (text string) {
	for _, id := range r.Shards() {
		text += id.String()
		if r.Pays(id) {
			text += "*"
		}
		text += " "
	}
	text += "|"
	for i := range op.Parts() {
		text += fmt.Sprintf(" %d>%d", r.Side(i, true), r.Side(i, false))
	}
	return text
}

func TestRoute(t *testing.T) {
	withKind := func(op Operation, kind Kind) Operation {
		op[0][63] = byte(kind)
		return op
	}
	for _, c := range []struct {
		op         Operation
		want       string
		belowFacts Reason
	}{
		{parts(1, 1, 2), "C1* | 1>1", ReasonNone},
		{parts(1, 11, 1).WithText("rent"), "C1 C2* | 2>1", ReasonNone},
		{parts(1, 1, 11, 11, shard.Fees), "C1* C2 | 1>2 2>2", ReasonNone}, // the payee pays the fee out of what it receives
		{parts(1, shard.World, 1, shard.World, 11), "C1 C2 | 1>1 2>2", ReasonNone},
		{parts(1, shard.World, shard.Fees), "C1 | 1>1", ReasonNone},
		{parts(1, shard.World, shard.Fees, 21, 11), "C2 C3* | 3>3 3>2", ReasonNone},
		{withKind(parts(1, 11, 1), KindHold), "C2* | 2>0", ReasonNone},
		{withKind(parts(1, 11, 12, 1, 11), KindCapture), "C1* C2* | 2>2 1>2", ReasonPayersApart},
		{parts(1, 1, 11, 11, 12, 11, 13), "C1* C2* | 1>2 2>2 2>2", ReasonPayersApart},
		{parts(1, 21, 1, 21, 11), "C1 C2 C3* | 3>1 3>2", ReasonTooManyShards},
		{parts(1, 31, 11, 21, 11, 1, 11), "C1* C2 C3* C4* | 4>2 3>2 1>2", ReasonTooManyShards},
		{parts(1, 1, 11, 11, 21, 21, 1), "C1 C2 C3 | 1>2 2>3 3>1", ReasonTooManyShards}, // every net is zero
	} {
		r, reason := Route(mapOf(4), c.op)
		if got := describe(&r, c.op); got != c.want || reason != ReasonNone {
			t.Errorf("got %s (%s), want %s", got, reason, c.want)
		}
		if got := r.RefusalAt(LevelMarks); got != c.belowFacts || r.RefusalAt(LevelFacts) != ReasonNone ||
			(r.Level() == LevelFacts) != (c.belowFacts != ReasonNone) {
			t.Errorf("%s: level %d, and %s below it; want %s", c.want, r.Level(), got, c.belowFacts)
		}
	}
}

func TestRouteErrors(t *testing.T) {
	if r, reason := Route(testMap(), parts(1, 1, 11, 98, 99)); reason != ReasonNoAccount || r.Unknown() != 98 {
		t.Errorf("unknown accounts: %s, account %d", reason, r.Unknown())
	}
	tooLong := slices.Repeat(parts(1, 1, 11), MaxParts+1)
	if _, reason := Route(testMap(), tooLong); reason != ReasonBadParts {
		t.Errorf("%d parts: %s, want ReasonBadParts", len(tooLong), reason)
	}
}

// TestRouteAnyOperation compares Route with maps of participants and nets, on up to 40 shards.
func TestRouteAnyOperation(t *testing.T) {
	m := mapOf(40)
	rapid.Check(t, func(t *rapid.T) {
		n := 2 * rapid.IntRange(1, MaxParts).Draw(t, "parts")
		var sides []shard.Account
		for _, a := range rapid.SliceOfN(rapid.Uint64Range(1, 400), n, n).Draw(t, "accounts") {
			sides = append(sides, shard.Account(a))
		}
		home := func(a shard.Account) shard.ID { return shard.ID((a + 9) / 10) }
		r, _ := Route(m, parts(1, sides...))
		var want []shard.ID
		net, pays := map[shard.Account]int{}, map[shard.ID]bool{}
		for i, a := range sides {
			want, net[a] = append(want, home(a)), net[a]+i%2*2-1
			if got := r.Side(i/2, i%2 == 0); got != home(a) {
				t.Fatalf("side %d happens on %s, want %s", i, got, home(a))
			}
		}
		for _, a := range sides {
			pays[home(a)] = pays[home(a)] || net[a] < 0
		}
		slices.Sort(want)
		if want = slices.Compact(want); !slices.Equal(r.Shards(), want) {
			t.Fatalf("participants %v, want %v", r.Shards(), want)
		}
		for id := range shard.ID(41) {
			if r.Pays(id) != pays[id] {
				t.Fatalf("%s pays: %t, want %t", id, r.Pays(id), pays[id])
			}
		}
	})
}

// TestRouteMostShards routes an operation with every side on another shard, in descending order.
func TestRouteMostShards(t *testing.T) {
	var sides []shard.Account
	for i := range shard.Account(MaxShards) {
		sides = append(sides, 10*(MaxShards-i))
	}
	m, op := mapOf(MaxShards), parts(1, sides...)
	allocations := testing.AllocsPerRun(10, func() {
		r, _ := Route(m, op)
		if len(r.Shards()) != MaxShards || !r.Pays(MaxShards) || r.Pays(1) || r.Side(0, true) != MaxShards {
			t.Error("wrong participants, payers or sides")
		}
	})
	if allocations != 0 {
		t.Errorf("Route allocates %v times", allocations)
	}
}

// TestRescueCommitsPreparedAndLostSides restores an operation that C1 and C4 committed, C2 still
// has prepared and C3 has lost. It must end committed everywhere, and be applied once on C3.
func TestRescueCommitsPreparedAndLostSides(t *testing.T) {
	op := parts(1, 1, 11, 21, 31)
	var shards []*machine
	for id := shard.ID(1); id <= 4; id++ {
		m := openIn(mapOf(4), id, 20)
		m.SetMarks(Marks{Level: Level})
		if id != 3 {
			m.do(Command{Kind: CmdPrepare, Records: op, Digests: []Digest{op.Digest()}})
		}
		if id == 1 || id == 4 {
			yes := []ShardFact{{Shard: 1, Fact: FactYes}, {Shard: 2, Fact: FactYes}, {Shard: 3, Fact: FactYes}, {Shard: 4, Fact: FactYes}}
			m.do(Command{Kind: CmdFinish, Finishes: []Finish{{ID: op.ID(), Digest: op.Digest(), Commit: true, Facts: yes}}})
		}
		shards = append(shards, m)
	}
	replays, votes := map[shard.ID]*Replay{}, map[shard.ID][]Vote{}
	for _, of := range shards {
		var lost []Lost
		for _, by := range shards {
			lost = append(lost, lostBy(of.State, by.State)...)
		}
		replays[of.shard] = replayed(t, of.State, of.RowCount(), lost...)
		votes[of.shard] = replays[of.shard].Votes()
	}
	endings := Endings(votes, func(id shard.ID, transfer TransferID) (Commit, bool) {
		o, _ := replays[id].state.Lookup(transfer)
		return Commit{o.Digest, o.CommitEpoch, o.CertifiedNs()}, o.State == Committed
	})
	for i, balance := range []int64{10, 30, 10, 30} {
		id := shard.ID(i + 1)
		if err := replays[id].End(1, endings[id]); err != nil {
			t.Fatal(err)
		}
		wantAccount(t, replays[id].state, shard.Account(10*i+1), balance, uint64(balance), 0, 0)
	}
}
