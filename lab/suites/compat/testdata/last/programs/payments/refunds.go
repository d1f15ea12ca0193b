package main

import (
	"errors"
	"fmt"

	"raftbank/client"
)

// amounts returns what each part of a transfer has moved.
func amounts(r client.Result) []client.Amount {
	all := []client.Amount{r.Transfer.Amount}
	for _, p := range r.Transfer.And {
		all = append(all, p.Amount)
	}
	return all
}

// refunds pays back an order with a fee: in proportion, by part, and whatever is left.
func refunds(bank *client.Client) {
	accounts := must(bank.FindAll(ctx, "mia:eur", "shop:eur"))
	mia, shop := accounts[0], accounts[1]
	payment := must(bank.Transfer(ctx, client.Transfer{
		ID: must(client.TransferID("order-4")), From: mia, To: shop, Amount: client.Units(1000),
		And: []client.Part{{From: shop, To: client.Fees, Amount: client.Units(100)}},
	})).Transfer.ID

	q := client.Refund{ID: must(client.TransferID("order-4:refund")), Payment: payment, Amount: client.Units(200), Note: client.Note{Reference: "Damaged"}}
	for range 2 {
		r := must(bank.Refund(ctx, q))
		fmt.Println("refund", r.Outcome, amounts(r), r.RefundOf == payment, r.Transfer.To == mia, r.Already.IsZero())
	}
	q.Amount = client.Units(300)
	_, err := bank.Refund(ctx, q)
	fmt.Println("conflict", errors.Is(err, client.ErrIDConflict))
	fmt.Println("by part", amounts(must(bank.Refund(ctx, client.Refund{Payment: payment, Amounts: []client.Amount{client.Units(300), {}}}))))

	_, err = bank.Refund(ctx, client.Refund{Payment: payment, Amount: client.Units(501)})
	var refused *client.Error
	fmt.Println("exceeded", errors.Is(err, client.ErrRefundExceeded), errors.As(err, &refused), refused.Available)
	denied := errors.New("denied")
	_, err = bank.Refund(ctx, client.Refund{Payment: payment, All: true, Allow: func(client.Account) error { return denied }})
	fmt.Println("allow", errors.Is(err, denied))
	_, err = bank.Reverse(ctx, client.Refund{Payment: q.ID})
	fmt.Println("refund of a refund", errors.Is(err, client.ErrNotRefundable))

	left := must(bank.Refunds(ctx, client.RefundQuery{Payment: payment, From: mia}))
	fmt.Println("left", left.Refunded, left.Refundable, len(left.Refunds), left.Refunds[0].Amounts, left.Refunds[0].Note.Reference)
	fmt.Println("reverse", amounts(must(bank.Reverse(ctx, client.Refund{Payment: payment}))))
	// Strong reads finish the reversal on both clusters, which BankAccount and Describe would not wait for.
	must(bank.Balance(ctx, shop))
	must(bank.Balance(ctx, mia))
}
