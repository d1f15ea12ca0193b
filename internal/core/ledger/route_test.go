package ledger

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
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
		{parts(1, []sides{{from: 1, to: 2}}), "C1* | 1>1", ReasonNone},
		{parts(1, []sides{{from: 11, to: 1}}).WithText("rent"), "C1 C2* | 2>1", ReasonNone},
		{parts(1, []sides{{from: 1, to: 11}, {from: 11, to: shard.Fees}}), "C1* C2 | 1>2 2>2", ReasonNone}, // the payee pays the fee out of what it receives
		{parts(1, []sides{{from: shard.World, to: 1}, {from: shard.World, to: 11}}), "C1 C2 | 1>1 2>2", ReasonNone},
		{parts(1, []sides{{from: shard.World, to: shard.Fees}}), "C1 | 1>1", ReasonNone},
		{parts(1, []sides{{from: shard.World, to: shard.Fees}, {from: 21, to: 11}}), "C2 C3* | 3>3 3>2", ReasonNone},
		{withKind(parts(1, []sides{{from: 11, to: 1}}), KindHold), "C2* | 2>0", ReasonNone},
		{withKind(parts(1, []sides{{from: 11, to: 12}, {from: 1, to: 11}}), KindCapture), "C1* C2* | 2>2 1>2", ReasonPayersApart},
		{parts(1, []sides{{from: 1, to: 11}, {from: 11, to: 12}, {from: 11, to: 13}}), "C1* C2* | 1>2 2>2 2>2", ReasonPayersApart},
		{parts(1, []sides{{from: 21, to: 1}, {from: 21, to: 11}}), "C1 C2 C3* | 3>1 3>2", ReasonTooManyShards},
		{parts(1, []sides{{from: 31, to: 11}, {from: 21, to: 11}, {from: 1, to: 11}}), "C1* C2 C3* C4* | 4>2 3>2 1>2", ReasonTooManyShards},
		{parts(1, []sides{{from: 1, to: 11}, {from: 11, to: 21}, {from: 21, to: 1}}), "C1 C2 C3 | 1>2 2>3 3>1", ReasonTooManyShards}, // every net is zero
	} {
		r, reason := Route(mapOf(4), c.op)
		got := describe(&r, c.op)
		require.Equal(t, c.want, got)
		require.Equal(t, ReasonNone, reason, c.want)
		require.Equal(t, c.belowFacts, r.RefusalAt(LevelMarks), c.want)
		require.Equal(t, ReasonNone, r.RefusalAt(LevelFacts), c.want)
		require.Equal(t, c.belowFacts != ReasonNone, r.Level() == LevelFacts, c.want)
	}
}

func TestRouteErrors(t *testing.T) {
	r, reason := Route(testMap(), parts(1, []sides{{from: 1, to: 11}, {from: 98, to: 99}}))
	require.Equal(t, ReasonNoAccount, reason)
	require.Equal(t, shard.Account(98), r.Unknown())
	tooLong := slices.Repeat(parts(1, []sides{{from: 1, to: 11}}), MaxParts+1)
	_, reason = Route(testMap(), tooLong)
	require.Equal(t, ReasonBadParts, reason)
}

// TestRouteAnyOperation compares Route with maps of participants and nets, on up to 40 shards.
func TestRouteAnyOperation(t *testing.T) {
	m := mapOf(40)
	rapid.Check(t, func(t *rapid.T) {
		n := 2 * rapid.IntRange(1, MaxParts).Draw(t, "parts")
		var accounts []shard.Account
		for _, a := range rapid.SliceOfN(rapid.Uint64Range(1, 400), n, n).Draw(t, "accounts") {
			accounts = append(accounts, shard.Account(a))
		}
		home := func(a shard.Account) shard.ID { return shard.ID((a + 9) / 10) }
		var pairs []sides
		for pair := range slices.Chunk(accounts, 2) {
			pairs = append(pairs, sides{from: pair[0], to: pair[1]})
		}
		r, _ := Route(m, parts(1, pairs))
		// Each side is on its account's shard.
		var want []shard.ID
		net, pays := map[shard.Account]int{}, map[shard.ID]bool{}
		for i, a := range accounts {
			want, net[a] = append(want, home(a)), net[a]+i%2*2-1
			require.Equal(t, home(a), r.Side(i/2, i%2 == 0), "side %d", i)
		}
		// Those shards take part. One pays if it has an account with a net debit.
		for _, a := range accounts {
			pays[home(a)] = pays[home(a)] || net[a] < 0
		}
		slices.Sort(want)
		want = slices.Compact(want)
		require.Equal(t, want, r.Shards())
		for id := range shard.ID(41) {
			require.Equal(t, pays[id], r.Pays(id), "%s pays", id)
		}
	})
}

// TestRouteMostShards routes an operation with every side on another shard, in descending order.
func TestRouteMostShards(t *testing.T) {
	var pairs []sides
	for a := shard.Account(10 * MaxShards); a > 0; a -= 20 {
		pairs = append(pairs, sides{from: a, to: a - 10})
	}
	m, op := mapOf(MaxShards), parts(1, pairs)
	var r Routing
	allocations := testing.AllocsPerRun(10, func() { r, _ = Route(m, op) })
	require.Zero(t, allocations)
	require.Len(t, r.Shards(), MaxShards)
	require.True(t, r.Pays(MaxShards))
	require.False(t, r.Pays(1))
	require.Equal(t, shard.ID(MaxShards), r.Side(0, true))

	// Reading the result does not allocate either.
	require.Zero(t, testing.AllocsPerRun(10, func() { _, _, _ = r.Shards(), r.Pays(1), r.Side(0, true) }))
}

// TestRescueCommitsPreparedAndLostSides restores an operation that C1 and C4 committed, C2 still
// has prepared and C3 has lost. It must end committed everywhere, and be applied once on C3.
func TestRescueCommitsPreparedAndLostSides(t *testing.T) {
	op := parts(1, []sides{{from: 1, to: 11}, {from: 21, to: 31}})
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

	// Replay each shard with the sides that the others show it to have lost.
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

	// Each account began with 20, and has paid or received 10.
	for i, balance := range []int64{10, 30, 10, 30} {
		id := shard.ID(i + 1)
		require.NoError(t, replays[id].End(1, endings[id]))
		wantAccount(t, replays[id].state, shard.Account(10*i+1), amounts{balance: balance, spendable: uint64(balance)})
	}
}
