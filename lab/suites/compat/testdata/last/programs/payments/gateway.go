package main

import (
	"fmt"
	"time"

	"raftbank/client"
)

// gateway pays, refunds and holds for an owner.
func gateway(bank *client.Client) {
	accounts := must(bank.OpenAccounts(ctx, client.Opening{Name: "mia:eur", Currency: "EUR"}, client.Opening{Name: "books:eur", Currency: "EUR"}))
	mia, books := accounts[0], accounts[1]
	must(bank.Transfer(ctx, client.Transfer{From: client.World, To: mia, Amount: client.Units(9000)}))
	order := client.Transfer{
		ID: must(client.TextID("transfer", "mia", "order-2")), From: mia, To: books, Amount: client.Units(2000),
		And: []client.Part{{books, client.Fees, client.Units(100), "EUR"}}, Note: client.Note{ID: "order-2", Reference: "Atlas"},
	}
	must(bank.Transfer(ctx, order))

	results, _ := bank.TransferBatch(ctx, []client.Transfer{{ID: client.NewID(), From: 1, To: 99, Amount: client.Units(1)}})
	fmt.Println("confirm", results[0].RefusedLocally(), client.Gateway{Bank: bank}.ConfirmRefusals(ctx, results), results[0].Reason)

	half := client.Refund{Payment: order.ID, Owner: "books", Amount: client.Units(1000)}
	fmt.Println("seller refunds", amounts(must(bank.Refund(ctx, half))))

	id := must(client.TextID("hold", "mia", "room-1"))
	must(bank.PlaceHold(ctx, client.Hold{ID: id, From: mia, To: books, Amount: client.Units(300), For: time.Hour}))
	h := must(bank.FindHold(ctx, id))
	fmt.Println("extended", must(bank.ExtendHold(ctx, client.Extension{Hold: id, End: time.Now().Add(2 * time.Hour)})).End > h.End)
}
