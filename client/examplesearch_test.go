package client_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"raftbank/client"
)

func ExampleClient_Search() {
	ctx := context.Background()
	bank, err := client.Open(ctx, servers)
	if err != nil {
		log.Fatal(err)
	}
	defer bank.Close()

	for q := (client.SearchQuery{Text: "4711"}); ; {
		page, err := bank.Search(ctx, q)
		if err != nil {
			log.Fatal(err)
		}
		for _, t := range page.Transfers {
			fmt.Println(t.CommittedAt, t.Note.Reference, t.Parts[0].Amount)
		}
		q.Cursor = page.Next
		if page.Next == "" {
			break
		}
	}
}

func ExampleClient_PaymentTotals() {
	ctx := context.Background()
	bank, err := client.Open(ctx, servers)
	if err != nil {
		log.Fatal(err)
	}
	defer bank.Close()

	december, err := bank.PaymentTotals(ctx, client.TotalsQuery{From: "2026-12-01", To: "2026-12-31", Location: time.Local, Owner: "bookshop"})
	if err != nil {
		log.Fatal(err)
	}
	for _, day := range december.Totals {
		fmt.Println(day.Date, day.Volume, day.Currency)
	}
}
