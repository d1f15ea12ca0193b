// This program uses what was new in the Go API of 0.6.0. Its first argument is the addresses of servers.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	"raftbank/api"
	"raftbank/client"
)

var ctx = context.Background()

func main() {
	c := must(client.OpenWith(ctx, os.Args[1], client.Options{Deadline: time.Minute}))
	defer c.Close()
	noor := open(c, "noor:eur", 300)
	open(c, "ida:eur", 900)
	open(c, "ben:eur", 600)
	rank(c, client.HighestBalanceFirst)
	rank(c, client.LowestBalanceFirst)
	decline(c, noor)
	status := must(c.Status(ctx))
	fmt.Println("warnings", status.ConfigWarnings(), status.LossWarnings(), status.RevocationWarnings())
	fmt.Println("outdated clients", status.OutdatedClients())
}

func must[T any](v T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return v
}

func open(c *client.Client, name string, cents uint64) api.Account {
	account := must(c.OpenAccount(ctx, client.Opening{Name: name, Currency: "EUR"}))
	must(c.Transfer(ctx, client.Transfer{From: client.World, To: account, Amount: api.Units(cents)}))
	return account
}

func rank(c *client.Client, order client.AccountSort) {
	accounts, _, err := c.Accounts(ctx, client.AccountQuery{Currency: "EUR", Sort: order, Limit: 2})
	for _, a := range must(accounts, err) {
		fmt.Println("by", order, a.Name, a.Balance)
	}
}

// decline waits until a search finds the declined transfer.
func decline(c *client.Client, payer api.Account) {
	_, err := c.Transfer(ctx, client.Transfer{From: payer, To: client.World, Amount: api.Units(301)})
	fmt.Println("declined", errors.Is(err, client.ErrInsufficientFunds))
	bounded, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	var page client.SearchPage
	for len(page.Transfers) == 0 {
		page = must(c.Search(bounded, client.SearchQuery{Declined: true, Account: payer}))
	}
	for _, t := range page.Transfers {
		fmt.Println("found", t.Reason, "of the payer", t.ReasonAccount == payer, "with a time", !t.RefusedAt.IsZero())
	}
}
