// This program uses what was new in the Go API of 0.8.0. Its first argument is the addresses of servers.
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
	settings := client.CompanySettings{Type: client.Liability, Payout: new(true)}
	sales := must(c.Books().OpenAccountWith(ctx, "@sales:bakery", settings))
	fmt.Println("payout", sales.Payout)

	const guid = "6F9619FF-8B86-D011-042D-00C04FC964FF"
	noor := must(c.OpenAccount(ctx, client.Opening{Name: "noor:eur", Currency: "EUR"}))
	must(c.Transfer(ctx, client.Transfer{ID: must(client.ParseID(guid)), From: client.World, To: noor, Amount: api.Units(300)}))
	deposit := must(client.Gateway{Bank: c, Owner: "noor"}.ReadTransfer(ctx, guid))
	fmt.Println("deposit", deposit.Outcome, deposit.Note.UUID(deposit.Key.String()))
	fmt.Println("shard", must(c.Balance(ctx, noor)).Shard)

	fmt.Println("ready", c.Ready(ctx) == nil)
	status := must(c.Status(ctx))
	cluster := status.Cluster(1)
	fmt.Println("unreached leader", cluster.UnreachedLeader())
	fmt.Println("revocation warnings", len(status.RevocationWarnings()))
}

func must[T any](v T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return v
}
