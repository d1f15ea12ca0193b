package ledger

import (
	"math/big"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// cutBooks has the expected balance of every account at an audit's cut.
type cutBooks struct {
	number  uint32
	balance map[TransferID]*big.Int // by numberKey
}

func epochsOf(votes []Result) (epochs []uint32) {
	for i := range votes {
		epochs = append(epochs, votes[i].Epoch)
	}
	return epochs
}

// cut takes an audit's cut on all shards, and records the expected balances. They include the
// pending operations, because those have all their votes.
func (b *bank) cut() {
	n := b.do(1, Command{Kind: CmdAllocate, Numbers: []uint32{0}}).Epoch
	for _, id := range b.ids {
		require.Equal(b.t, ResultWithholding, b.do(id, Command{Kind: CmdBarrier, Numbers: []uint32{n}}).Code, "barrier %d", n)
	}
	for _, id := range b.ids {
		b.do(id, Command{Kind: CmdRelease, Numbers: []uint32{n}})
	}
	c := cutBooks{number: n, balance: map[TransferID]*big.Int{}}
	for key, v := range b.balance {
		c.of(key).Set(v)
	}
	for _, p := range b.pending {
		for i := range p.op.Parts() {
			r := TransferOf(&p.op[i])
			payer, payee := c.of(numberKey(r.Debit, r.Currency)), c.of(numberKey(r.Credit, r.Currency))
			payer.Sub(payer, r.Amount.Big())
			payee.Add(payee, r.Amount.Big())
		}
	}
	if b.cuts = append(b.cuts, c); len(b.cuts) > 15 { // as many as a shard remembers
		b.cuts = b.cuts[1:]
	}
}

func (c *cutBooks) of(key TransferID) *big.Int {
	if c.balance[key] == nil {
		c.balance[key] = new(big.Int)
	}
	return c.balance[key]
}

// restart replaces each shard with a copy restored from a checkpoint, without finishing prepared
// operations first.
func (b *bank) restart() {
	for _, id := range b.ids {
		m := b.shards[id]
		back := viaCheckpoint(b.t, m.State)
		require.Equal(b.t, stateBytes(m.State), stateBytes(back), "%s after a restore from its checkpoint", id)
		require.Equal(b.t, m.State.Hash(), back.Hash(), "%s after a restore from its checkpoint", id)
		for a := range m.accounts.Len() {
			was, is := m.prepared.ids(m.accounts.At(a).Prepared), back.prepared.ids(back.accounts.At(a).Prepared)
			wantList(b.t, was, is, "prepared on slot %d of %s", a, id)
		}
		m.State = back
	}
}

// checkCuts checks that the closing of every recorded cut has the expected balances, and that the
// balances in each currency add up to zero.
func (b *bank) checkCuts() {
	for _, c := range b.cuts {
		closed, sums := cutBooks{balance: map[TransferID]*big.Int{}}, map[shard.Currency]*big.Int{}
		for _, id := range b.ids {
			s := b.shards[id]
			totals, ok := s.Snapshot(c.number)
			require.True(b.t, ok, "cut %d of %s", c.number, id)
			require.Empty(b.t, s.PreparedBefore(c.number), "cut %d of %s", c.number, id)
			customers := map[shard.Currency]*big.Int{}
			for _, t := range totals.Totals {
				if sums[t.Currency] == nil {
					sums[t.Currency] = new(big.Int)
				}
				sums[t.Currency].Add(sums[t.Currency], t.Customers)
				sums[t.Currency].Add(sums[t.Currency], t.Bank)
				customers[t.Currency] = new(big.Int).Set(t.Customers)
			}
			for from := new(ClosingPlace); from != nil; {
				var list []Named
				list, from, ok = s.Closing(c.number, *from, 3)
				require.True(b.t, ok, "%s cannot close the books at cut %d", id, c.number)
				for _, a := range list {
					total := closed.of(numberKey(a.Number, a.Currency))
					total.Add(total, a.Balance())
					if !a.Bank {
						customers[a.Currency].Sub(customers[a.Currency], a.Balance())
					}
				}
			}
			for currency, left := range customers {
				require.Zero(b.t, left.Sign(), "cut %d of %s: customers have %s of %q more in the totals than in the closing", c.number, id, left, currency)
			}
		}
		for currency, sum := range sums {
			require.Zero(b.t, sum.Sign(), "cut %d: all accounts in %q together are %s", c.number, currency, sum)
		}
		for key := range closed.balance {
			c.of(key)
		}
		for key, want := range c.balance {
			wantBig(b.t, want, closed.of(key), "cut %d, account %x", c.number, key)
		}
	}
}
