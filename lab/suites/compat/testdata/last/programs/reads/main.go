// This program reads accounts and payments. Its first argument has the addresses of servers.
package main

import (
	"context"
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
	ines := must(c.OpenAccount(ctx, client.Opening{Name: "ines:eur", Currency: "EUR", Metadata: &client.Metadata{"plan": "pro"}}))
	must(c.OpenAccount(ctx, client.Opening{Name: "omar:eur", Currency: "EUR"}))
	must(c.Transfer(ctx, client.Transfer{From: client.World, To: ines, Amount: api.Units(300)}))
	must(c.Transfer(ctx, client.Transfer{From: client.World, To: ines, Amount: api.Units(1250)}))

	balance, metadata, err := c.BalanceWithMetadata(ctx, ines)
	check(err)
	fmt.Println("balance", balance.Balance, "metadata", metadata.Map())

	found, notFound, err := c.AccountsByName(ctx, client.NamesQuery{Names: []string{"omar:eur", "nobody:eur", "ines:eur"}})
	check(err)
	for _, account := range found {
		fmt.Println("found", account.Name)
	}
	fmt.Println("not found", notFound)

	for _, units := range []uint64{1250, 1251} {
		query := client.SearchQuery{Account: ines, Net: api.Units(units), Currency: "EUR"}
		fmt.Println("payments with a net amount of", units, len(search(c, query)))
	}
}

// search repeats a query until the answer covers every cluster.
func search(c *client.Client, query client.SearchQuery) []client.FoundTransfer {
	bounded, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for {
		page := must(c.Search(bounded, query))
		if len(page.Behind) == 0 && len(page.Silent) == 0 {
			return page.Transfers
		}
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
