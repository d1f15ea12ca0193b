package client_test

import (
	"context"
	"fmt"
	"log"

	"raftbank/client"
)

// Unlike an account's name, its metadata can be erased. The account's changes show when.
func ExampleClient_EraseMetadata() {
	ctx := context.Background()
	bank, err := client.Open(ctx, servers)
	if err != nil {
		log.Fatal(err)
	}
	defer bank.Close()

	account, err := bank.OpenAccount(ctx, client.Opening{Name: "user-8841:eur", Currency: "EUR", Metadata: &client.Metadata{"city": "Lyon"}})
	if err != nil {
		log.Fatal(err)
	}
	if _, err := bank.EraseMetadata(ctx, account); err != nil {
		log.Fatal(err)
	}
	changes, _, err := bank.AccountChanges(ctx, account, client.ChangesQuery{})
	if err != nil {
		log.Fatal(err)
	}
	for _, c := range changes {
		fmt.Println(c.Version, c.Changed)
	}
	// Output:
	// 2 [metadata]
	// 1 [metadata]
	// 0 []
}
