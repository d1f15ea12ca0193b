// This program uses what was new in the Go API of 0.7.0. Its first argument is the addresses of servers.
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
	noor := must(c.OpenAccount(ctx, client.Opening{Name: "noor:eur", Currency: "EUR"}))
	id := must(client.ParseID("3F2B8C1E-7A4D-4E6F-9B0A-5C1D2E3F4A5B"))
	deposit := client.Transfer{ID: id, From: client.World, To: noor, Amount: api.Units(300)}
	must(c.Transfer(ctx, deposit))
	fmt.Println("uuid", deposit.Note.UUID(id.String()))
	decline(c, noor)
	follow(c)
	forecast := c.Forecast(ctx)
	fmt.Println("too few payments for a forecast", forecast.CannotTell != "", forecast.Of("C1") == nil)

	fast := must(client.OpenWith(ctx, os.Args[1], client.Options{Deadline: time.Minute, FailFast: true}))
	defer fast.Close()
	fmt.Println("settled", must(fast.SettledBalance(ctx, noor)).Balance)
}

func must[T any](v T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return v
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
	fmt.Println("available", page.Transfers[0].Available)
}

// follow waits for the first event.
func follow(c *client.Client) {
	bounded, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	var page client.Events
	for len(page.Events) == 0 {
		page = must(c.EventsOf(bounded, client.EventQuery{Named: true, AllowUnnamed: true}))
	}
	fmt.Println("unnamed accounts", page.Events[0].Unnamed)
}
