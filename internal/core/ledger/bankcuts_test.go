package ledger

import (
	"bytes"
	"math/big"
	"slices"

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
		if r := b.do(id, Command{Kind: CmdBarrier, Numbers: []uint32{n}}); r.Code != ResultWithholding {
			b.t.Fatalf("barrier %d: %+v, want ResultWithholding", n, r)
		}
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
		if !bytes.Equal(stateBytes(back), stateBytes(m.State)) || back.Hash() != m.State.Hash() {
			b.t.Fatalf("%s differs after a restore from its checkpoint", id)
		}
		for a := range m.accounts.Len() {
			was, is := m.prepared.ids(m.accounts.At(a).Prepared), back.prepared.ids(back.accounts.At(a).Prepared)
			if !slices.Equal(was, is) {
				b.t.Fatalf("on the account at place %d %v were prepared, and are %v", a, was, is)
			}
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
			if !ok || len(s.PreparedBefore(c.number)) > 0 {
				b.t.Fatalf("%s knows no finished cut %d", id, c.number)
			}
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
				if list, from, ok = s.Closing(c.number, *from, 3); !ok {
					b.t.Fatalf("%s cannot close the books at cut %d", id, c.number)
				}
				for _, a := range list {
					total := closed.of(numberKey(a.Number, a.Currency))
					total.Add(total, a.Balance())
					if !a.Bank {
						customers[a.Currency].Sub(customers[a.Currency], a.Balance())
					}
				}
			}
			for currency, left := range customers {
				if left.Sign() != 0 {
					b.t.Fatalf("cut %d of %s: customers have %s of %q more in the totals than in the closing", c.number, id, left, currency)
				}
			}
		}
		for currency, sum := range sums {
			if sum.Sign() != 0 {
				b.t.Fatalf("cut %d: all accounts in %q together are %s", c.number, currency, sum)
			}
		}
		for key := range closed.balance {
			c.of(key)
		}
		for key, want := range c.balance {
			if got := closed.of(key); got.Cmp(want) != 0 {
				b.t.Fatalf("cut %d: account %x had %s, want %s", c.number, key, got, want)
			}
		}
	}
}
