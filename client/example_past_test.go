package client_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"raftbank/client"
)

// Closing the books of the last year. The result is the same whenever it is computed.
func ExampleClient_AuditAt() {
	ctx := context.Background()
	bank, err := client.Open(ctx, servers)
	if err != nil {
		log.Fatal(err)
	}
	defer bank.Close()

	yearEnd := time.Date(time.Now().Year(), time.January, 1, 0, 0, 0, 0, time.Local).Add(-time.Nanosecond)
	audit, err := bank.AuditAt(ctx, yearEnd, client.AuditAtOptions{
		Waiting: func(cluster, why string) { log.Printf("waiting for %s: %s", cluster, why) },
	})
	if err != nil {
		log.Fatal(err)
	}
	for _, t := range audit.Totals {
		fmt.Println(t.Currency, t.Customers, t.Bank, t.InTransit)
	}
}
