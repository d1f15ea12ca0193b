// This program uses what was new in the Go API of 0.9.0. Its first argument is the addresses of servers.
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
	noor := must(c.OpenAccount(ctx, client.Opening{Name: "noor:eur", Currency: "EUR"}))
	must(c.Transfer(ctx, client.Transfer{From: client.World, To: noor, Amount: api.Units(300)}))
	must(c.Transfer(ctx, client.Transfer{From: client.World, To: noor, Amount: api.Units(1250)}))

	fmt.Println("currency", must(c.SearchCurrency(ctx, client.SearchQuery{Owner: "noor"})))
	for _, units := range []uint64{1250, 1251} {
		query := client.SearchQuery{Account: noor, Amount: api.Units(units), Currency: "EUR"}
		fmt.Println("payments of", units, len(search(c, query)))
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
	if err != nil {
		log.Fatal(err)
	}
	return v
}
