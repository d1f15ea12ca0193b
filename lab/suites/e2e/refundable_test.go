//go:build e2e && linux

package e2e

import (
	"errors"

	"raftbank/client"
)

// whenNoLongerRefundable refunds a sale between two clusters before and after a change of @vat.
func (b *rightsBank) whenNoLongerRefundable() {
	ctx := b.t.Context()
	change := func(s client.CompanySettings) {
		_, err := b.accounts.Books().ChangeAccount(ctx, "@vat", s)
		b.must(err)
	}
	for i, settings := range []client.CompanySettings{{Refundable: new(false)}, {Type: client.Asset}} {
		sale := b.sell(client.Account(20 + i))
		half := client.Refund{ID: client.NewID(), Payment: sale.ID, Amount: client.Units(3)}
		_, err := b.refund.Refund(ctx, half)
		b.must(err)
		change(settings)
		b.movesNothing(func() {
			_, err := b.refund.Refund(ctx, half)
			b.must(err)
			if _, err := b.refund.Reverse(ctx, client.Refund{Payment: sale.ID}); !errors.Is(err, client.ErrUnauthorised) {
				b.t.Errorf("a new refund: got %v, want it to be unauthorised", err)
			}
			b.refused("a new refund", b.refund, b.reversalOf(sale), "not refundable")
		})
		change(client.CompanySettings{Type: client.Liability, Refundable: new(true)})
	}
}
