// This program uses what was new in the Go API of 0.5.0. Its arguments are the addresses of servers
// and an empty directory.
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

// issuer is a bank with one card holder.
type issuer struct {
	*client.Client
	wallet api.Account
}

func main() {
	s := issuer{Client: must(client.OpenWith(ctx, os.Args[1], client.Options{Deadline: time.Minute}))}
	defer s.Close()
	s.wallet = must(s.OpenAccount(ctx, client.Opening{Name: "noor:eur", Currency: "EUR"}))
	s.load()
	s.refundPayout()
	s.decline()
	s.read()
	must(s.Backup(ctx, os.Args[2], client.BackupOptions{}))
	fmt.Println("repaired blocks", must(s.Repair(ctx, os.Args[2], client.RepairOptions{})).Blocks)
}

func must[T any](v T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return v
}

func id(text string) api.ID { return must(client.TransferID(text)) }

// load names a caller. This bank is not protected, so it records no actor.
func (s issuer) load() {
	alice := must(client.ActingFor(ctx, "alice"))
	must(s.Transfer(alice, client.Transfer{ID: id("load"), From: client.World, To: s.wallet, Amount: api.Units(10000)}))
	fmt.Println("no actor", must(s.GetTransfer(ctx, id("load"))).Actor.IsZero())
	fmt.Println("actor", client.Actor{By: "alice", Via: "web"})
}

func (s issuer) refundPayout() {
	network := must(s.Books().OpenAccountWith(ctx, "@network", client.CompanySettings{Type: client.Liability, Refundable: new(false)}))
	must(s.Transfer(ctx, client.Transfer{ID: id("payout"), From: s.wallet, To: network.Account, Amount: api.Units(3000)}))
	refund := client.Refund{ID: id("payout:a"), Payment: id("payout"), Total: api.Units(100), Restricted: true}
	_, err := s.Refund(ctx, refund)
	fmt.Println("refundable", network.Refundable, "forbidden", errors.Is(err, client.ErrNeedsAccounts))

	network = must(s.Books().ChangeAccount(ctx, "@network", client.CompanySettings{Refundable: new(true)}))
	refund.ID = id("payout:b")
	fmt.Println("refundable", network.Refundable, must(s.Refund(ctx, refund)).Outcome)
	fmt.Println("type", must(s.Books().AccountTypes(ctx))["@network"])
}

// decline waits until a search finds the declined hold.
func (s issuer) decline() {
	_, err := s.PlaceHold(ctx, client.Hold{From: s.wallet, To: client.World, Amount: api.Units(99999), For: time.Hour})
	fmt.Println("declined", errors.Is(err, client.ErrInsufficientFunds))
	bounded, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	var page client.HoldSearchPage
	for len(page.Holds) == 0 {
		page = must(s.SearchHolds(bounded, client.SearchQuery{Declined: true}))
	}
	for _, h := range page.Holds {
		fmt.Println("hold", h.Status, h.Reason, h.Requested)
	}
}

// read waits for the events of all three payments.
func (s issuer) read() {
	for _, l := range must(s.History(ctx, s.wallet, client.HistoryOptions{Posted: true})).Lines {
		fmt.Println("statement", l.Result, l.Amount, l.Balance)
	}
	bounded, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	var page client.Events
	for len(page.Events) < 3 {
		page = must(s.EventsOf(bounded, client.EventQuery{Bulk: true, Named: true}))
	}
	for _, e := range page.Events {
		fmt.Println("event", e.Type, e.ID, e.Amount)
	}
}
