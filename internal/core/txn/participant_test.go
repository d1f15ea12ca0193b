package txn

import (
	"encoding/binary"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// preparedLedger is a shard with n prepared transfers between shards 1 and 2.
type preparedLedger int

func (n preparedLedger) Prepared() []ledger.TransferID {
	ids := make([]ledger.TransferID, n)
	for i := range ids {
		binary.BigEndian.PutUint64(ids[i][:], uint64(i+1))
	}
	return ids
}

// Lookup reports the n-th id as prepared, with its vote in row n.
func (preparedLedger) Lookup(id ledger.TransferID) (ledger.Outcome, bool) {
	return ledger.Outcome{
		State: ledger.Prepared, HasRecord: true, Record: ledger.Transfer{ID: id}.Record(), Digest: ledger.Digest{1},
		VotePos: binary.BigEndian.Uint64(id[:]),
	}, true
}

func (preparedLedger) Knows(ledger.TransferID) bool { return true }

func (n preparedLedger) VoteAt(position uint64) (id ledger.TransferID, ok bool) {
	binary.BigEndian.PutUint64(id[:], position)
	return id, position > 0 && position <= uint64(n)
}

func (preparedLedger) Marks() ledger.Marks { return ledger.Marks{} }

func (preparedLedger) ActorAt(uint64, ledger.ActorLink) ledger.Actor { return ledger.Actor{} }

func (preparedLedger) GreetedIn(shard.ID) uint64 { return 0 }

func (preparedLedger) Route(ledger.Operation) (ledger.Routing, ledger.Reason) {
	return ledger.Route(threeShards, ledger.Operation{ledger.Transfer{Debit: 1, Credit: 1001}.Record()})
}

var threeShards = shard.DefaultTopology().Map()

// fourShards is threeShards after C4 has taken over the accounts 501-1000 from C1.
var fourShards, _ = threeShards.Split(shard.DefaultTopology().NextSplit(1, "a", "b", "c"))

func leaderOf(n int) *Participant {
	return NewParticipant(ParticipantOptions{Shard: 1, Term: 1, Keys: ring(), State: preparedLedger(n), Timing: DefaultTiming})
}

// A new leader takes over more prepared transfers than it may inquire about in one tick. It must
// ask about each once before repeating any, and add poison after PoisonTicks.
func TestInquiriesAreSpreadOverTicks(t *testing.T) {
	const n = 3*maxAskPerTick + 10
	p := leaderOf(n)
	asked := map[ledger.TransferID]int{}
	poisoned := 0

	// The first round asks about each transfer once, within the limits of each tick.
	for p.now < DefaultTiming.InquireTicks+4 {
		p.Tick()
		items := 0
		for _, a := range p.Take().Asks {
			require.LessOrEqual(t, len(a.Items), maxAsk, "an inquiry of %d items", len(a.Items))
			for i := range a.Items {
				asked[a.Items[i].ID]++
			}
			items += len(a.Items)
		}
		require.LessOrEqual(t, items, maxAskPerTick, "tick %d", p.now)
	}
	require.Len(t, asked, n)
	for id, times := range asked {
		require.Equal(t, 1, times, "asked %d times about %s", times, id)
	}

	// Later rounds add poison.
	for p.now < DefaultTiming.PoisonTicks+2*DefaultTiming.InquireTicks {
		p.Tick()
		for _, a := range p.Take().Asks {
			if a.Poison {
				poisoned += len(a.Items)
			}
		}
	}
	require.GreaterOrEqual(t, poisoned, n)
}

// Each read of a busy account inquires about all of its prepared transfers, so the record of sent
// inquiries could grow quickly.
func TestRememberedInquiriesAreBounded(t *testing.T) {
	const n, reads = 1000, 4 // prepared transfers, and reads per tick
	p, ids := leaderOf(n), preparedLedger(n).Prepared()
	most := 0
	for range sentTicks {
		p.Tick()
		for range reads {
			p.Settle(ids)
			for _, a := range p.Take().Asks {
				for i := range a.Items {
					p.NotVoted(a.Shard, a.Seq, a.Items[i].ID)
				}
			}
		}
		named := 0
		for _, a := range p.sent {
			named += len(a.ids)
		}
		most = max(most, named)
	}
	require.LessOrEqual(t, most, maxSent+2*n*reads)
}

// A FINISH that Raft has dropped is proposed again at the next tick, but one in flight is not.
func TestWithdrawnFinishIsProposedAgain(t *testing.T) {
	p := leaderOf(3)

	// Transfer 1 is aborted, and transfers 2 and 3 commit as one run.
	p.OnBlocks([]Block{
		certified{by: 2, fact: ledger.FactAborted, rows: []uint64{1}}.block(),
		certified{by: 2, fact: ledger.FactYes, rows: []uint64{2, 3}}.block(),
	})
	wantFinishes := func() {
		t.Helper()
		e := p.Take()
		require.Len(t, e.Aborts, 1)
		require.Len(t, e.Commits, 1)
		require.Equal(t, uint64(2), e.Commits[0].First)
		require.Equal(t, uint32(2), e.Commits[0].Count)
	}
	wantFinishes()
	p.Tick()
	require.False(t, p.HasEffects(), "a FINISH in flight was proposed again")

	// Raft drops both proposals.
	p.ProposalDropped(preparedLedger(3).Prepared()[0])
	p.CommitsDropped(&ledger.FinishVotes{First: 2, Count: 2})
	p.Tick()
	wantFinishes()
}

// certified describes a block in which a shard certifies one fact for the transfers in some rows.
type certified struct {
	by    shard.ID
	fact  ledger.Fact
	epoch uint32
	rows  []uint64
}

func (c certified) block() Block {
	var votes []Vote
	for _, n := range c.rows {
		id, _ := preparedLedger(n).VoteAt(n)
		votes = append(votes, Vote{ID: id, Digest: ledger.Digest{1}, Fact: c.fact, Epoch: c.epoch})
	}
	return ring().Sign(c.by, Stamp{}, votes)
}

// A run has votes in consecutive rows with the same facts, and at most MaxVotes of them.
func TestConsecutiveVotesCommitAsOneRun(t *testing.T) {
	p := leaderOf(3 * ledger.MaxVotes)

	// A run ends where the rows are out of order, or the epoch or the fact changes.
	p.OnBlocks([]Block{
		certified{by: 2, fact: ledger.FactYes, rows: []uint64{1, 2, 3, 5, 4}}.block(),
		certified{by: 2, fact: ledger.FactYes, epoch: 7, rows: []uint64{6, 7}}.block(),
		certified{by: 2, fact: ledger.FactCommitted, epoch: 7, rows: []uint64{8}}.block(),
	})
	yes := func(epoch uint32) []ledger.ShardFact {
		return []ledger.ShardFact{{Shard: 2, Fact: ledger.FactYes, Epoch: epoch}}
	}
	want := []ledger.FinishVotes{
		{First: 1, Count: 3, Facts: yes(0)},
		{First: 5, Count: 1, Facts: yes(0)},
		{First: 4, Count: 1, Facts: yes(0)},
		{First: 6, Count: 2, Facts: yes(7)},
		{First: 8, Count: 1, Facts: []ledger.ShardFact{{Shard: 2, Fact: ledger.FactCommitted, Epoch: 7}}},
	}
	e := p.Take()
	require.Equal(t, want, e.Commits)
	require.Empty(t, e.Aborts)

	// It also ends after MaxVotes.
	var rows []uint64
	for n := range uint64(2*ledger.MaxVotes + 1) {
		rows = append(rows, n+9)
	}
	p.OnBlocks([]Block{certified{by: 2, fact: ledger.FactYes, rows: rows}.block()})
	e = p.Take()
	require.Len(t, e.Commits, 3)
	require.Equal(t, uint32(ledger.MaxVotes), e.Commits[0].Count)
	require.Equal(t, uint64(9+ledger.MaxVotes), e.Commits[1].First)
	require.Equal(t, uint32(1), e.Commits[2].Count)
}

// An inquiry that reached a follower must not wait for the usual interval.
func TestReaskRepeatsAnInquiryAtTheNextTick(t *testing.T) {
	p := leaderOf(1)
	var first []Ask
	for len(first) == 0 {
		p.Tick()
		first = p.Take().Asks
	}
	p.Reask(first[0].Seq)
	p.Tick()
	require.Len(t, p.Take().Asks, 1)
}

// BenchmarkSilentPeers reports the mean and the longest time per tick of a leader that takes over n
// prepared transfers, and inquires about them for 10 s without an answer.
func BenchmarkSilentPeers(b *testing.B) {
	for _, n := range []int{10_000, 100_000, 1_000_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			const ticks = 200
			var longest time.Duration
			for range b.N {
				b.StopTimer()
				p := leaderOf(n)
				b.StartTimer()
				for range ticks {
					began := b.Elapsed()
					p.Tick()
					p.Take()
					longest = max(longest, b.Elapsed()-began)
				}
			}
			b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N)/ticks, "us/tick")
			b.ReportMetric(float64(longest.Microseconds()), "us/tick-at-most")
		})
	}
}
