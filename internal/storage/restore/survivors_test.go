package restore

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// threeClusters is a bank whose ledgers are driven directly, and a payment in which all take part.
type threeClusters struct {
	states  map[shard.ID]*ledger.State
	payment ledger.Operation
}

func newThreeClusters() *threeClusters {
	topology, id := shard.DefaultTopology(), ledger.TransferID{15: 1}
	b := &threeClusters{states: map[shard.ID]*ledger.State{}, payment: ledger.Link(
		ledger.Transfer{ID: id, Debit: 1, Credit: 1001, Amount: ledger.Units(3)}.Record(),
		ledger.Transfer{ID: id, Debit: 1, Credit: 2001, Amount: ledger.Units(2)}.Record(),
	)}
	for _, c := range topology.Clusters {
		b.states[c.Shard] = ledger.New(c.Shard)
		b.apply(c.Shard, ledger.Command{Kind: ledger.CmdGenesis, Genesis: &ledger.Genesis{
			Shard: c.Shard, Map: topology.Map(), Members: []uint64{1 << 32}, OpeningBalance: 10, BankAccounts: 3,
		}})
		b.apply(c.Shard, ledger.Command{Kind: ledger.CmdChange, Changes: []ledger.Change{ledger.RaiseLevel(ledger.Level)}})
	}
	return b
}

func (b *threeClusters) apply(s shard.ID, c ledger.Command) ledger.Result {
	last, _ := b.states[s].Applied()
	return b.states[s].Apply(last+1, 1, &ledger.Entry{Commands: []ledger.Command{c}})[0]
}

// fact is what a cluster certifies with its newest entry.
func (b *threeClusters) fact(s shard.ID, f ledger.Fact) ledger.ShardFact {
	index, term := b.states[s].Applied()
	return ledger.ShardFact{Shard: s, Fact: f, SignedTerm: term, Entry: ledger.EntryID{Index: index, Term: term}}
}

func (b *threeClusters) vote(s shard.ID) ledger.ShardFact {
	b.apply(s, ledger.Command{Kind: ledger.CmdPrepare, Records: b.payment, Digests: []ledger.Digest{b.payment.Digest()}})
	return b.fact(s, ledger.FactYes)
}

func (b *threeClusters) commit(t *testing.T, s shard.ID, facts ...ledger.ShardFact) ledger.ShardFact {
	t.Helper()
	finish := ledger.Finish{ID: b.payment.ID(), Digest: b.payment.Digest(), Commit: true, Facts: facts}
	r := b.apply(s, ledger.Command{Kind: ledger.CmdFinish, Finishes: []ledger.Finish{finish}})
	require.Equal(t, ledger.Committed, r.State, "%s did not commit", s)
	return b.fact(s, ledger.FactCommitted)
}

// TestCompareThreeClusters commits a payment on C1 with all votes, and on C2 with C1's certificate
// alone. C2 therefore has no record of C3's vote, but must still report that C3 has lost it.
func TestCompareThreeClusters(t *testing.T) {
	for _, c := range []struct {
		name string
		lost []shard.ID // clusters whose logs end before the payment
		want []string
	}{
		{"nothing is lost", nil, nil},
		{"two clusters know the lost side, which is listed once", []shard.ID{3}, []string{"C1 for C3"}},
		{"the only survivor never saw one of the lost votes", []shard.ID{1, 3}, []string{"C2 for C1", "C2 for C3"}},
		{"the survivor saw both lost votes", []shard.ID{2, 3}, []string{"C1 for C2", "C1 for C3"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			b, before := newThreeClusters(), newThreeClusters()
			votes := []ledger.ShardFact{b.vote(1), b.vote(2), b.vote(3)}
			committed := b.commit(t, 1, votes[1:]...)
			b.commit(t, 2, committed)
			b.commit(t, 3, committed)
			for _, s := range c.lost {
				b.states[s] = before.states[s]
			}

			l := &Survivors{books: &books{topology: shard.DefaultTopology(), lost: map[shard.ID][]ledger.Lost{}}}
			for s := range shard.ID(3) {
				l.histories = append(l.histories, historyIn(&member{state: b.states[s+1]}, s+1, l.books.topology.Map()))
			}
			l.compare()

			var got []string
			for _, side := range l.OneSided {
				got = append(got, fmt.Sprintf("%s for %s", side.By, side.Again))
			}
			require.Equal(t, c.want, got)

			// Each cluster that lost the payment will replay it once.
			for _, s := range c.lost {
				lost := l.books.lost[s]
				require.Len(t, lost, 1, "%s", s)
				require.True(t, lost[0].Operation.Same(b.payment), "%s", s)
			}
		})
	}
}

func TestUndecidedTransferCountsOnce(t *testing.T) {
	b := newThreeClusters()
	l := &Survivors{books: &books{topology: shard.DefaultTopology(), lost: map[shard.ID][]ledger.Lost{}}}
	for s := shard.ID(1); s <= 3; s++ {
		b.vote(s)
		l.histories = append(l.histories, historyIn(&member{state: b.states[s]}, s, l.books.topology.Map()))
	}
	l.compare()
	require.Equal(t, 1, l.Undecided)
}
