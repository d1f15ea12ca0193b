package client_test

import (
	"context"
	"errors"
	"fmt"
	"log"

	"raftbank/client"
)

// One reachable server is enough to discover the whole bank. A nil error from Transfer means that
// the money has moved.
func Example() {
	ctx := context.Background()
	bank, err := client.Open(ctx, servers) // "10.0.0.1:9001,10.0.0.2:9002"
	if err != nil {
		log.Fatal(err)
	}
	defer bank.Close()

	if _, err := bank.Transfer(ctx, client.Transfer{From: 7, To: 1007, Amount: client.Units(3)}); err != nil {
		log.Fatal(err)
	}
	b, err := bank.Balance(ctx, 1007)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(b.Balance)
	// Output:
	// 13
}

// The same id is never applied twice, so a transfer may be sent again whenever its outcome is not
// known. A caller that stores the id before the first call survives its own restart.
func ExampleClient_Transfer() {
	ctx := context.Background()
	bank, err := client.Open(ctx, servers)
	if err != nil {
		log.Fatal(err)
	}
	defer bank.Close()

	t := client.Transfer{From: 1, To: 2, Amount: client.Units(10)}
	if err := client.SetID(&t, "order-7:1"); err != nil {
		log.Fatal(err)
	}
	for range 2 {
		_, err := bank.Transfer(ctx, t)
		for ctx.Err() == nil && (errors.Is(err, client.ErrUnknownOutcome) || errors.Is(err, client.ErrUnavailable)) {
			_, err = bank.Transfer(ctx, t)
		}
		fmt.Println("moved:", err == nil)
	}
	if err := client.SetID(&t, "order-8:1"); err != nil { // another payment
		log.Fatal(err)
	}
	_, err = bank.Transfer(ctx, t)
	var refused *client.Error
	if errors.Is(err, client.ErrInsufficientFunds) && errors.As(err, &refused) {
		fmt.Println(refused.Account, "has", refused.Available, "of", refused.Asked)
	}
	// Output:
	// moved: true
	// moved: true
	// 1 has 0 of 10
}

// A batch is cheaper than sending its transfers one by one. Each transfer has its own outcome.
func ExampleClient_TransferBatch() {
	ctx := context.Background()
	bank, err := client.Open(ctx, servers)
	if err != nil {
		log.Fatal(err)
	}
	defer bank.Close()

	results, err := bank.TransferBatch(ctx, []client.Transfer{
		{From: 21, To: 22, Amount: client.Units(3)},
		{From: 21, To: 1022, Amount: client.Units(8)},
	})
	fmt.Println(err)
	for _, r := range results {
		fmt.Println(r.Kind, r.Outcome)
	}
	// Output:
	// transfer 2 of 2: aborted: account 21 has 7 available, 8 requested
	// intra committed
	// cross aborted
}

// Resolve finds out the outcome of a transfer. Cancel makes sure that a transfer is never applied,
// unless it already has been.
func ExampleClient_Cancel() {
	ctx := context.Background()
	bank, err := client.Open(ctx, servers)
	if err != nil {
		log.Fatal(err)
	}
	defer bank.Close()

	id := client.NewID()
	_, err = bank.Resolve(ctx, id)
	fmt.Println(errors.Is(err, client.ErrNotFound))
	_, err = bank.Cancel(ctx, id)
	fmt.Println(err)
	_, err = bank.Transfer(ctx, client.Transfer{ID: id, From: 31, To: 32, Amount: client.Units(1)})
	fmt.Println(errors.Is(err, client.ErrCancelled))
	// Output:
	// true
	// <nil>
	// true
}

// Audit adds up a consistent snapshot of the whole bank while transfers continue.
func ExampleClient_Audit() {
	ctx := context.Background()
	bank, err := client.Open(ctx, servers)
	if err != nil {
		log.Fatal(err)
	}
	defer bank.Close()

	a, err := bank.Audit(ctx)
	switch {
	case err != nil:
		log.Fatal(err)
	case a.OK == nil:
		fmt.Println("no cut could be had:", a.Error)
	default:
		fmt.Println(*a.OK, a.Total, "of", a.Expected)
	}
	// Output:
	// true 20000 of 20000
}

// History reads a statement page by page. GetTransfer returns the outcome of one transfer.
func ExampleClient_History() {
	ctx := context.Background()
	bank, err := client.Open(ctx, servers)
	if err != nil {
		log.Fatal(err)
	}
	defer bank.Close()

	var last client.Result
	for range 3 {
		if last, err = bank.Transfer(ctx, client.Transfer{From: 41, To: 42, Amount: client.Units(2)}); err != nil {
			log.Fatal(err)
		}
	}
	o := client.HistoryOptions{Limit: 2}
	for {
		page, err := bank.History(ctx, 41, o)
		if err != nil {
			log.Fatal(err)
		}
		for _, line := range page.Lines {
			fmt.Println("balance", line.Balance)
		}
		o.Cursor = page.Next
		if page.Next == "" {
			break
		}
	}
	t, err := bank.GetTransfer(ctx, last.Transfer.ID)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(t.Outcome, t.From, t.To, t.Amount)
	// Output:
	// balance 4
	// balance 6
	// balance 8
	// balance 10
	// committed 41 42 2
}

// The refunds of a payment never add up to more than was paid. A single amount is divided over the
// payment's parts in proportion.
func ExampleClient_Refund() {
	ctx := context.Background()
	bank, err := client.Open(ctx, servers)
	if err != nil {
		log.Fatal(err)
	}
	defer bank.Close()

	paid, err := bank.Transfer(ctx, client.Transfer{From: 40, To: 1040, Amount: client.Units(8),
		And: []client.Part{{From: 40, To: client.Fees, Amount: client.Units(2)}}})
	if err != nil {
		log.Fatal(err)
	}
	payment := paid.Transfer.ID

	r, err := bank.Refund(ctx, client.Refund{Payment: payment, Amount: client.Units(5)})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("from the shop:", r.Transfer.Amount, "from the fee:", r.Transfer.And[0].Amount)

	r, err = bank.Refund(ctx, client.Refund{Payment: payment, Amount: client.Units(6)})
	if errors.Is(err, client.ErrRefundExceeded) {
		fmt.Println("left:", r.Available)
	}

	if _, err = bank.Reverse(ctx, client.Refund{Payment: payment}); err != nil {
		log.Fatal(err)
	}
	all, err := bank.Refunds(ctx, client.RefundQuery{Payment: payment})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(len(all.Refunds), "refunds have paid back", all.Refunded)
	// Output:
	// from the shop: 4 from the fee: 1
	// left: 5
	// 2 refunds have paid back [8 2]
}
