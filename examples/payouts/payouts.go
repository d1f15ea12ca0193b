package payouts

import (
	"context"
	"errors"
	"strconv"
	"time"

	"raftbank/client"
)

// Seller has the two accounts of a seller.
type Seller struct {
	bank               *client.Client
	pending, available client.Account
}

// Open returns a seller, and opens its accounts if they are new. They have the same owner, so they
// are on one cluster.
func Open(ctx context.Context, bank *client.Client, name string) (*Seller, error) {
	accounts, err := bank.OpenAccounts(ctx,
		client.Opening{Name: name + ":pending", Currency: "EUR"}, client.Opening{Name: name + ":available", Currency: "EUR"})
	if err != nil {
		return nil, err
	}
	return &Seller{bank: bank, pending: accounts[0], available: accounts[1]}, nil
}

// Earn books a card payment for an order, less the platform's fee, as pending.
func (s *Seller) Earn(ctx context.Context, order string, price, fee client.Amount) error {
	return s.transfer(ctx, "sale:"+order, client.Transfer{
		From: client.World, To: s.pending, Amount: price,
		And:   []client.Part{{From: s.pending, To: client.Fees, Amount: fee}},
		Force: true, // the card has been charged
	})
}

// Release makes the earnings of an order available. It does nothing after the order's chargeback.
func (s *Seller) Release(ctx context.Context, order string) error {
	id, err := client.TransferID("sale:" + order)
	if err != nil {
		return err
	}
	sale, err := s.bank.Refunds(ctx, client.RefundQuery{Payment: id}) // fails unless the sale has committed
	if err != nil {
		return err
	}
	net, ok := sale.Parts[0].Amount.Sub(sale.Parts[1].Amount)
	if !ok || net.IsZero() {
		return nil // the fee has left nothing
	}
	// With Force, a freeze cannot refuse the release and so use up the id that Chargeback relies on.
	err = s.transfer(ctx, "release:"+order, client.Transfer{From: s.pending, To: s.available, Amount: net, Force: true})
	if errors.Is(err, client.ErrCancelled) {
		return nil
	}
	return err
}

// Chargeback takes the money of an order back, and returns its fee. It first undoes the release, or
// prevents it. Reversing only the sale would take the pending earnings of other orders.
func (s *Seller) Chargeback(ctx context.Context, order string) error {
	release, err := client.TransferID("release:" + order)
	if err != nil {
		return err
	}
	_, err = s.bank.Cancel(ctx, release)
	if errors.Is(err, client.ErrCommitted) {
		err = s.reverse(ctx, "release:"+order)
	}
	if err != nil {
		return err
	}
	return s.reverse(ctx, "sale:"+order)
}

// PayOut pays out all that is available, and returns the amount to send to the seller's real bank.
// It fails with client.ErrInsufficientFunds if that is nothing.
func (s *Seller) PayOut(ctx context.Context, payout string) (client.Amount, error) {
	t := client.Transfer{From: s.available, To: client.World, All: true}
	if err := client.SetID(&t, "payout:"+payout); err != nil {
		return client.Amount{}, err
	}
	r, err := s.bank.Transfer(ctx, t)
	return r.Transfer.Amount, err
}

// ReturnPayout makes a payout available again after the seller's real bank has returned it.
func (s *Seller) ReturnPayout(ctx context.Context, payout string) error {
	return s.reverse(ctx, "payout:"+payout)
}

func (s *Seller) transfer(ctx context.Context, id string, t client.Transfer) error {
	if err := client.SetID(&t, id); err != nil {
		return err
	}
	_, err := s.bank.Transfer(ctx, t)
	return err
}

// reverse undoes a payment even if that overdraws an account, because the money has already moved
// outside the ledger.
func (s *Seller) reverse(ctx context.Context, id string) error {
	payment, err := client.TransferID(id)
	if err != nil {
		return err
	}
	reversal := client.Refund{Payment: payment, Force: true}
	if err := client.SetID(&reversal, "undo:"+id); err != nil {
		return err
	}
	_, err = s.bank.Reverse(ctx, reversal)
	return err
}

// Totals returns what the seller has earned after fees, and what was paid out, from one time up to
// another. It leaves out reversed payments, even if they were reversed later.
func (s *Seller) Totals(ctx context.Context, from, to time.Time) (earned, paidOut int64, err error) {
	// The other amounts of both accounts are the releases.
	earned, _, err = s.sum(ctx, s.pending, from, to)
	if err != nil {
		return 0, 0, err
	}
	_, paidOut, err = s.sum(ctx, s.available, from, to)
	return earned, paidOut, err
}

// sum adds up an account's payments in a period, without reversals and what they have reversed.
func (s *Seller) sum(ctx context.Context, a client.Account, from, to time.Time) (in, out int64, err error) {
	// The statement runs backwards from now, so each reversal comes before its payment.
	options := client.HistoryOptions{From: from, Posted: true, Limit: 1000}
	reversed := map[string]bool{}
	for {
		page, err := s.bank.History(ctx, a, options)
		if err != nil {
			return 0, 0, err
		}
		for _, line := range page.Lines {
			if line.RefundOf != "" {
				reversed[line.RefundOf] = true
				continue
			}
			if line.Result != client.LinePosted || reversed[line.ID] || !line.CommittedAt().Before(to) {
				continue
			}
			amount, err := strconv.ParseInt(line.Amount, 10, 64)
			if err != nil {
				return 0, 0, err
			}
			in += max(amount, 0)
			out += max(-amount, 0)
		}
		if page.Next == "" {
			return in, out, nil
		}
		options.Cursor = page.Next
	}
}
