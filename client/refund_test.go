package client

import (
	"errors"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// A testPart is a Part with a small amount, and without a currency.
type testPart struct {
	from, to Account
	amount   uint64
}

func units(numbers ...uint64) (amounts []Amount) {
	for _, n := range numbers {
		amounts = append(amounts, Units(n))
	}
	return amounts
}

// pay commits a payment and returns its id, which is a new one if id is zero.
func pay(t *testing.T, c *Client, id ID, payment ...testPart) ID {
	t.Helper()
	var parts []Part
	for _, p := range payment {
		parts = append(parts, Part{From: p.from, To: p.to, Amount: Units(p.amount)})
	}
	r, err := c.Transfer(t.Context(), Transfer{ID: id, From: parts[0].From, To: parts[0].To, Amount: parts[0].Amount, And: parts[1:]})
	require.NoError(t, err)
	return r.Transfer.ID
}

func moved(r Result) []Amount {
	amounts := []Amount{r.Transfer.Amount}
	for _, p := range r.Transfer.And {
		amounts = append(amounts, p.Amount)
	}
	return amounts
}

func TestRefundAndRetries(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		raiseLevel(t, c)

		// Account 1 pays 8 to account 11 and a fee of 2. The steps refund it piece by piece.
		payment := pay(t, c, ID{}, testPart{from: 1, to: 11, amount: 8}, testPart{from: 1, to: Fees, amount: 2})
		a, b, x, y, z := NewID(), NewID(), NewID(), NewID(), NewID()
		for i, step := range []struct {
			q     Refund
			moved []Amount
			err   error
			text  string
		}{
			{q: Refund{ID: a, Amount: Units(5)}, moved: units(4, 1)},
			{q: Refund{ID: x, Amount: Units(6)}, err: ErrRefundExceeded, text: "the payment has 5 left to refund, 6 requested"},
			{q: Refund{ID: x, Amount: Units(6)}, err: ErrRefundExceeded, text: "5 left to refund"},
			{q: Refund{ID: x, Amount: Units(1)}, err: ErrIDConflict},
			{q: Refund{Amount: Units(1000)}, err: ErrRefundExceeded, text: "5 left to refund, 1000 requested"},
			{q: Refund{Amounts: units(1, 2)}, err: ErrRefundExceeded, text: "part 2 of the payment has 1 left to refund, 2 requested"},
			{q: Refund{ID: b, Amounts: units(0, 1)}, moved: units(1)},

			// The same amount would be split differently now.
			{q: Refund{ID: a, Amount: Units(5)}, moved: units(4, 1)},
			{q: Refund{ID: a, Amount: Units(5), Note: Note{Reference: "again"}}, moved: units(4, 1)},
			{q: Refund{ID: a, Amount: Units(4)}, err: ErrIDConflict},
			{q: Refund{ID: a, All: true}, err: ErrIDConflict},
			{q: Refund{ID: b, Amounts: units(1, 1)}, err: ErrIDConflict},
			{q: Refund{ID: payment, Amount: Units(1)}, err: ErrIDConflict},

			{q: Refund{ID: y, All: true}, moved: units(4)},
			{q: Refund{ID: y, All: true}, moved: units(4)},
			{q: Refund{ID: y, Amount: Units(4)}, err: ErrIDConflict},
			{q: Refund{ID: z, All: true}, err: ErrRefundExceeded, text: "already been refunded in full"},
			{q: Refund{ID: z, All: true}, err: ErrRefundExceeded, text: "already been refunded in full"},

			{q: Refund{Payment: a, All: true}, err: ErrNotRefundable, text: "a refund cannot be refunded"},
			{q: Refund{Payment: x, All: true}, err: ErrNoPayment},
			{q: Refund{Payment: NewID(), All: true}, err: ErrNoPayment},
			{q: Refund{}, err: &Error{Code: CodeUsage}, text: "exactly one"},
			{q: Refund{Amount: Units(1), All: true}, err: &Error{Code: CodeUsage}},
			{q: Refund{Amounts: units(0, 0)}, err: &Error{Code: CodeUsage}},
			{q: Refund{Amounts: units(1)}, err: &Error{Code: CodeUsage}, text: "number of amounts"},
		} {
			if step.q.Payment.IsZero() {
				step.q.Payment = payment
			}
			r, err := c.Refund(t.Context(), step.q)
			require.ErrorIs(t, err, step.err, "step %d", i)
			if err != nil {
				require.ErrorContains(t, err, step.text, "step %d", i)
			} else {
				require.Equal(t, step.moved, moved(r), "step %d", i)
			}
		}

		// Three refunds have returned everything.
		all, err := c.Refunds(t.Context(), RefundQuery{Payment: payment})
		require.NoError(t, err)
		require.Equal(t, units(8, 2), all.Refunded)
		require.Equal(t, units(0, 0), all.Refundable)
		require.Len(t, all.Refunds, 3)

		// A refund and a reversal both name their payment.
		r, err := c.GetTransfer(t.Context(), a)
		require.NoError(t, err)
		require.Equal(t, payment.String(), r.RefundOf)
		require.Len(t, r.Parts, 2)
		result, err := c.Resolve(t.Context(), y)
		require.NoError(t, err)
		require.Equal(t, payment, result.RefundOf)

		// The payer has its opening balance again.
		balance, err := c.Balance(t.Context(), 1)
		require.NoError(t, err)
		require.Equal(t, "10", balance.Balance)
	})
}

func TestCopiesOfAReversalAtOnce(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		raiseLevel(t, c)
		for range 20 {
			q := Refund{ID: NewID(), Payment: pay(t, c, ID{}, testPart{from: 1, to: 11, amount: 6}, testPart{from: 1, to: 2, amount: 4})}
			var wg sync.WaitGroup
			for range 4 {
				wg.Go(func() {
					r, err := c.Reverse(t.Context(), q)
					assert.NoError(t, err)
					assert.Equal(t, units(6, 4), moved(r))
				})
			}
			wg.Wait()
			b, err := c.Balance(t.Context(), 1)
			require.NoError(t, err)
			require.Equal(t, "10", b.Balance)
		}
	})
}

// TestReversalOvertakenByItsCopy lets a partial refund and a copy of the reversal commit after the
// reversal has read the payment.
func TestReversalOvertakenByItsCopy(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		raiseLevel(t, c)
		q := Refund{ID: NewID(), Payment: pay(t, c, ID{}, testPart{from: 1, to: 11, amount: 10})}
		slow := q
		slow.Allow = func(Account) error {
			_, partial := c.Refund(t.Context(), Refund{Payment: q.Payment, Amount: Units(3)})
			_, again := c.Reverse(t.Context(), q)
			return errors.Join(partial, again)
		}
		r, err := c.Reverse(t.Context(), slow)
		require.NoError(t, err)
		require.Equal(t, Units(7), r.Transfer.Amount)
		require.False(t, r.Already.IsZero())
	})
}

// TestReversalRefusedOnAClusterThatItsCopySkips lets a refund of the first part and a copy of the
// reversal commit after the reversal has looked its id up. The copy needs only the second cluster,
// so the first one finds no conflict: it refuses because its part is empty.
func TestReversalRefusedOnAClusterThatItsCopySkips(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		raiseLevel(t, c)
		q := Refund{ID: NewID(), Payment: pay(t, c, ID{}, testPart{from: 1, to: 2, amount: 3}, testPart{from: 11, to: 12, amount: 4})}
		paid := ledger.Link(
			ledger.Transfer{ID: ledger.TransferID(q.Payment), Debit: 1, Credit: 2, Amount: ledger.Units(3)}.Record(),
			ledger.Transfer{ID: ledger.TransferID(q.Payment), Debit: 11, Credit: 12, Amount: ledger.Units(4)}.Record())
		partial, _ := ledger.NewRefund(ledger.TransferID(NewID()), paid, []ledger.Amount{ledger.Units(3)})
		rest, _ := ledger.NewRefund(ledger.TransferID(q.ID), paid, []ledger.Amount{{}, ledger.Units(4)})
		n.set(func() {
			n.editReply = func(to shard.ServerID, r *wire.Reply) error {
				if to == n.bank.Leaders[2] && r.Level >= ledger.LevelFacts { // the last answer to the lookup
					n.editReply = nil
					n.bank.Handle(n.bank.Leaders[1], &wire.TransferRequest{Records: partial})
					n.bank.Handle(n.bank.Leaders[2], &wire.TransferRequest{Records: rest.AsReversal()})
				}
				return nil
			}
		})

		// The reversal reports what its copy has moved.
		r, err := c.Reverse(t.Context(), q)
		require.NoError(t, err)
		require.Equal(t, units(4), moved(r))
	})
}

func TestRefundOfAmbiguousID(t *testing.T) {
	inBubble(t, Options{SkipIDCheck: true}, func(t *testing.T, _ *network, c *Client) {
		raiseLevel(t, c)

		// Two payments on different clusters share an id, so a refund must name a payer.
		q := Refund{ID: NewID(), Payment: pay(t, c, NewID(), testPart{from: 1, to: 2, amount: 3}), All: true}
		pay(t, c, q.Payment, testPart{from: 11, to: 12, amount: 4})
		_, err := c.Refund(t.Context(), q)
		require.ErrorIs(t, err, ErrPaymentAmbiguous, "without the payer")
		q.From = 13
		_, err = c.Refund(t.Context(), q)
		require.ErrorIs(t, err, ErrNoPayment, "with another account")

		// With the right payer, that payment is refunded.
		q.ID = NewID() // that refusal was final
		q.From = 11
		r, err := c.Refund(t.Context(), q)
		require.NoError(t, err)
		require.Equal(t, Account(12), r.Transfer.From)
		require.Equal(t, Units(4), r.Transfer.Amount)

		// A retry finds the refund even without the payer.
		q.From = 0
		r, err = c.Refund(t.Context(), q)
		require.NoError(t, err)
		require.Equal(t, Account(12), r.Transfer.From)
		require.False(t, r.Already.IsZero())
	})
}

func TestRefundNeedsUpgrade(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		q := Refund{ID: NewID(), Payment: pay(t, c, ID{}, testPart{from: 1, to: 11, amount: 3}), All: true}
		_, err := c.Refund(t.Context(), q)
		require.ErrorContains(t, err, "raftbank upgrade finish", "before the upgrade")
		raiseLevel(t, c)
		_, err = c.Refund(t.Context(), q)
		require.NoError(t, err, "after the upgrade")
	})
}
