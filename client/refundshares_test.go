package client

import (
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// openFunded opens accounts in euros with 1,000.00 each.
func openFunded(t *testing.T, c *Client, names ...string) (accounts []Account) {
	for _, name := range names {
		a := must(c.OpenAccount(t.Context(), Opening{Name: name, Currency: "EUR"}))
		must(c.Transfer(t.Context(), Transfer{From: World, To: a, Amount: Units(100_000)}))
		accounts = append(accounts, a)
	}
	return accounts
}

func TestRefundReturnsWhatWasAsked(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, _ *indexedBank, c *Client) {
		a := openFunded(t, c, "ann:gift", "ann:eur", "shop:eur", "platform:eur")
		gift, ann, shop, platform, fees := a[0], a[1], a[2], a[3], Fees
		for _, test := range []struct {
			name     string
			payment  []testPart
			refunds  []Refund
			refunded []Amount
			whole    uint64
			left     uint64
		}{
			{
				name:     "a gift card and an account",
				payment:  []testPart{{from: gift, to: shop, amount: 2000}, {from: ann, to: shop, amount: 8000}},
				refunds:  []Refund{{Amount: Units(1000)}},
				refunded: units(200, 800), whole: 10000, left: 9000,
			},
			{
				name:     "the fee first",
				payment:  []testPart{{from: shop, to: fees, amount: 290}, {from: ann, to: shop, amount: 10000}},
				refunds:  []Refund{{Amount: Units(200)}},
				refunded: units(6, 200), whole: 10000, left: 9800,
			},
			{
				name:     "a coupon",
				payment:  []testPart{{from: platform, to: shop, amount: 500}, {from: ann, to: shop, amount: 9500}},
				refunds:  []Refund{{Total: Units(500)}},
				refunded: units(25, 475), whole: 10000, left: 9500,
			},
			{
				name:     "the first part is empty",
				payment:  []testPart{{from: gift, to: shop, amount: 2000}, {from: ann, to: shop, amount: 8000}},
				refunds:  []Refund{{Amounts: units(2000, 0)}, {Amount: Units(500)}},
				refunded: units(2000, 500), whole: 10000, left: 7500,
			},
			{
				name:     "a kept fee",
				payment:  []testPart{{from: ann, to: shop, amount: 10000}, {from: shop, to: fees, amount: 1000}},
				refunds:  []Refund{{Amounts: units(9000, 0)}, {Amount: Units(500)}},
				refunded: units(9500, 50), whole: 10000, left: 500,
			},
			{
				name:     "thirty small refunds",
				payment:  []testPart{{from: ann, to: shop, amount: 10000}, {from: shop, to: fees, amount: 40}},
				refunds:  slices.Repeat([]Refund{{Amount: Units(100)}}, 30),
				refunded: units(3000, 12), whole: 10000, left: 7000,
			},
		} {
			payment := pay(t, c, ID{}, test.payment...)
			for _, q := range test.refunds {
				q.ID, q.Payment = NewID(), payment
				first := must(c.Refund(t.Context(), q))
				retry := must(c.Refund(t.Context(), q))
				require.Equal(t, moved(first), moved(retry), test.name)
			}
			got := must(c.Refunds(t.Context(), RefundQuery{Payment: payment}))
			require.Equal(t, test.refunded, got.Refunded, test.name)
			require.Equal(t, Units(test.whole), got.Whole, test.name)
			require.Equal(t, Units(test.left), got.Left, test.name)
			require.Equal(t, Currency("EUR"), got.Currency, test.name)
			require.Equal(t, test.name == "a coupon", got.ByTotal, test.name)
		}
	})
}

func TestAmbiguousAmountLeavesTheIDUnused(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, _ *indexedBank, c *Client) {
		// With two payers, Amount is ambiguous, and the error names the alternatives.
		q := Refund{ID: NewID(), Payment: pay(t, c, ID{}, testPart{from: 2, to: 11, amount: 500}, testPart{from: 1, to: 11, amount: 9500}), Amount: Units(500)}
		_, err := c.Refund(t.Context(), q)
		require.ErrorIs(t, err, ErrAmountAmbiguous)
		require.ErrorContains(t, err, "total")
		require.ErrorContains(t, err, "amounts")

		// The corrected request succeeds under the same id.
		q.Amount, q.Total = Amount{}, q.Amount
		r, err := c.Refund(t.Context(), q)
		require.NoError(t, err)
		require.Equal(t, units(25, 475), moved(r))
	})
}

func TestOwnerRefundsOnlyWhatItReceived(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, _ *indexedBank, c *Client) {
		a := openFunded(t, c, "platform:eur", "other:eur", "ann:eur", "shop:eur")
		payment := pay(t, c, ID{},
			testPart{from: a[0], to: a[1], amount: 9000},
			testPart{from: a[2], to: a[3], amount: 1000},
			testPart{from: a[3], to: Fees, amount: 30},
		)
		r, err := c.Refund(t.Context(), Refund{Payment: payment, Owner: "shop", Amount: Units(100)})
		require.NoError(t, err)
		require.Equal(t, units(100), moved(r))
		for owner, want := range map[string][]Amount{"shop": units(1000, 900), "ann": units(0, 0), "": units(10000, 9900)} {
			got := must(c.Refunds(t.Context(), RefundQuery{Payment: payment, Owner: owner}))
			require.Equal(t, want[0], got.Whole, "owner %q", owner)
			require.Equal(t, want[1], got.Left, "owner %q", owner)
			require.Equal(t, owner == "", got.ByTotal, "owner %q", owner)
		}
	})
}

// TestSimultaneousHalvesBothSucceed has both refunds read the payment before either is sent. Planned
// from that state, both would take the odd cent of the same part.
func TestSimultaneousHalvesBothSucceed(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, _ *indexedBank, c *Client) {
		payment := pay(t, c, ID{}, testPart{from: World, to: 1, amount: 101}, testPart{from: World, to: 11, amount: 101})
		var wg, read sync.WaitGroup
		read.Add(2)
		for range 2 {
			wg.Go(func() {
				once := sync.OnceFunc(read.Done)
				allow := func(Account) error { once(); read.Wait(); return nil }
				_, err := c.Refund(t.Context(), Refund{ID: NewID(), Payment: payment, Amount: Units(101), Allow: allow})
				assert.NoError(t, err)
			})
		}
		wg.Wait()
		require.Empty(t, c.refunding.byPayment, "the queue is left behind")
	})
}

// TestCopyOnAnotherCluster commits a copy that refunds the other part, right after the request has
// found its id unused. That part is on another cluster from the start, or after a split.
func TestCopyOnAnotherCluster(t *testing.T) {
	for _, other := range []Account{11, 9} {
		inIndexedBank(t, func(t *testing.T, b *indexedBank, _ *Client) {
			c := b.open(t, Options{SkipIDCheck: true}) // which misses a copy that is sent at the same moment
			defer c.Close()
			q := Refund{ID: NewID(), Payment: pay(t, c, ID{}, testPart{from: World, to: 1, amount: 100}, testPart{from: World, to: other, amount: 100}), Amount: Units(1)}
			paid := ledger.Link(
				ledger.Transfer{ID: ledger.TransferID(q.Payment), Debit: shard.World, Credit: 1, Amount: ledger.Units(100)}.Record(),
				ledger.Transfer{ID: ledger.TransferID(q.Payment), Debit: shard.World, Credit: shard.Account(other), Amount: ledger.Units(100)}.Record())
			copied, _ := ledger.NewRefund(ledger.TransferID(q.ID), paid, []ledger.Amount{{}, ledger.Units(1)})
			last, _ := b.bank.Topology.ShardOf(shard.Account(other))
			q.Allow = func(Account) error {
				b.set(func() {
					b.editReply = func(to shard.ServerID, r *wire.Reply) error {
						if to == b.bank.Leaders[last] && r.Level >= ledger.LevelFacts && len(r.Results) == 1 {
							b.editReply = nil
							if last == 1 {
								last = b.bank.Split(1)
							}
							b.bank.Handle(b.bank.Leaders[last], &wire.TransferRequest{Placement: b.bank.Topology.Version(), Records: copied})
						}
						return nil
					}
				})
				return nil
			}

			// The request reports the copy, and refunds nothing more.
			r, err := c.Refund(t.Context(), q)
			all := must(c.Refunds(t.Context(), RefundQuery{Payment: q.Payment}))
			require.NoError(t, err, "account %d", other)
			require.Equal(t, other, r.Transfer.From, "account %d", other)
			require.Equal(t, units(0, 1), all.Refunded, "account %d", other)
		})
	}
}
