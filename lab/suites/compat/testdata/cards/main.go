// This program reads the bank of TestOldProgramsReadCardOperations with the Go API of 0.3.0, and
// repeats some of its requests without their new options. Its argument is the addresses of servers.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"slices"
	"strings"
	"time"

	"raftbank/client"
)

var ctx = context.Background()

func main() {
	c := must(client.OpenWith(ctx, os.Args[1], client.Options{Deadline: time.Minute}))
	defer c.Close()
	ana := must(c.Find(ctx, "ana:eur"))
	info := must(c.Describe(ctx, ana))[0]
	fmt.Println("account", info.Balance, info.Held, info.Available)
	for _, name := range strings.Fields("hotel fuel advice dinner taxi") {
		h := must(c.FindHold(ctx, must(client.HoldID(name))))
		fmt.Println("hold", name, h.Status, h.Amount, h.Captured, h.Rest)
	}
	for _, name := range strings.Fields("dinner:1 hotel:1 lost:1 post dinner:back over-cap") {
		r := must(c.GetTransfer(ctx, id(name)))
		fmt.Println("record", name, r.Outcome, r.Amount)
	}
	for _, name := range strings.Fields("dinner:1 lost:1 post over-cap hotel:more taxi:less") {
		r, _ := c.Resolve(ctx, id(name)) // the outcome says whether it failed
		cancelled, _ := c.Cancel(ctx, id(name))
		fmt.Println("resolve and cancel", name, r.Outcome, cancelled.Outcome)
	}
	refunds := must(c.Refunds(ctx, client.RefundQuery{Payment: id("dinner:1")}))
	fmt.Println("refunds", refunds.Refunded, refunds.Refundable)
	var amounts []string
	for _, e := range must(c.Events(ctx, "")).Events {
		amounts = append(amounts, fmt.Sprint(e.Amount))
	}
	slices.Sort(amounts)
	fmt.Println("events", amounts)

	_, err := c.Transfer(ctx, client.Transfer{ID: id("hotel:more"), From: ana, To: must(c.Find(ctx, "shop:eur")), Amount: client.Units(1000)})
	fmt.Println("transfer under the id of an adjustment", code(err))
	_, err = c.CaptureHold(ctx, client.Capture{ID: id("hotel:1"), Hold: must(client.HoldID("hotel")), Amount: client.Units(600)})
	fmt.Println("capture under the id of a forced one", code(err))
}

func code(err error) string {
	var e *client.Error
	if errors.As(err, &e) {
		return fmt.Sprintf("%s:%s", e.Code, e.Reason)
	}
	return fmt.Sprint(err)
}

func must[T any](v T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return v
}

func id(text string) client.ID { return must(client.TransferID(text)) }
