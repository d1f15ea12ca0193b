// This program pays, refunds, reads and operates a bank. Its first argument has the addresses of servers.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	"raftbank/client"
)

var ctx = context.Background()

func main() {
	bank := must(client.OpenWith(ctx, os.Args[1], client.Options{Deadline: time.Minute}))
	defer bank.Close()
	transfers(bank)
	shop(bank)
	gateway(bank)
	refunds(bank)
	reads(bank)
	operate(bank)
	retries(bank)
}

func must[T any](v T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return v
}

func transfers(bank *client.Client) {
	t := client.Transfer{ID: must(client.TransferID("order-1")), From: 1, To: 11, Amount: client.Units(3)}
	for range 2 {
		r := must(bank.Transfer(ctx, t))
		fmt.Println(r.Transfer.ID, r.Kind, r.Outcome)
	}
	fmt.Println("balance", must(bank.Balance(ctx, 11)).Balance)
	fmt.Println("known", must(bank.LookUp(ctx, []client.Transfer{t}))[0].Result.Outcome)
	fmt.Println("record", must(bank.GetTransfer(ctx, t.ID)).Amount, must(bank.Resolve(ctx, t.ID)).Outcome)

	t.Amount = client.Units(4)
	_, err := bank.Transfer(ctx, t)
	fmt.Println("conflict", errors.Is(err, client.ErrIDConflict))

	_, err = bank.Transfer(ctx, client.Transfer{From: 2, To: 3, Amount: client.Units(2_000_000)})
	var refused *client.Error
	if errors.Is(err, client.ErrInsufficientFunds) && errors.As(err, &refused) {
		fmt.Println(refused.Code, refused.Reason, refused.Account, refused.Available, refused.Asked)
	}

	results, err := bank.TransferBatch(ctx, []client.Transfer{
		{From: 21, To: 22, Amount: client.Units(3)},
		{From: 23, To: 2, Amount: client.Units(2_000_000)},
	})
	fmt.Println("batch", errors.Is(err, client.ErrRefused), results[0].Outcome, results[1].Outcome, results[1].Reason)

	id := client.NewID()
	_, err = bank.Resolve(ctx, id)
	fmt.Println("not found", errors.Is(err, client.ErrNotFound), must(bank.Cancel(ctx, id)).Reason)
}

func shop(bank *client.Client) {
	ana := must(bank.OpenAccount(ctx, client.Opening{Name: "ana:eur", Currency: "EUR", CreditLine: client.Units(5)}))
	shop := must(bank.OpenAccount(ctx, client.Opening{Name: "shop:eur", Currency: "EUR"}))
	fmt.Println("found", must(bank.Find(ctx, "ana:eur")) == ana, must(bank.NameOf(ctx, shop)))
	must(bank.Transfer(ctx, client.Transfer{From: client.World, To: ana, Amount: client.Units(5000)}))
	must(bank.Transfer(ctx, client.Transfer{
		From: ana, To: shop, Amount: client.Units(1250), Note: client.Note{Reference: "Order 1"},
		And: []client.Part{{From: shop, To: client.Fees, Amount: client.Units(25)}},
	}))

	hold := client.Hold{ID: must(client.HoldID("booking-1")), From: ana, To: shop, Amount: client.Units(800), End: time.Now().Add(time.Hour)}
	must(bank.PlaceHold(ctx, hold))
	must(bank.CaptureHold(ctx, client.Capture{Hold: hold.ID, Amount: client.Units(200)}))
	_, err := bank.CaptureHold(ctx, client.Capture{Hold: hold.ID, Amount: client.Units(900)})
	fmt.Println("hold", errors.Is(err, client.ErrHoldExceeded), must(bank.ReleaseHold(ctx, hold.ID)).Status)
	fmt.Println("balances", must(bank.Balance(ctx, ana)).Balance, must(bank.Balance(ctx, shop)).Balance)

	statement := must(bank.History(ctx, ana, client.HistoryOptions{}))
	fmt.Println("statement", statement.Lines[0].Balance, statement.Lines[len(statement.Lines)-1].Result)

	if err := bank.ChangeAccount(ctx, shop, client.Settings{State: client.AccountClosed}); !errors.Is(err, client.ErrNotEmpty) {
		log.Fatal("closing an account with money: ", err)
	}
}
