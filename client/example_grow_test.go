package client_test

import (
	"context"
	"fmt"
	"log"

	"raftbank/client"
)

// Half of the accounts of cluster 1 move to the new cluster 4, whose servers are started separately.
// After an interruption, the same call continues the split.
func ExampleClient_Grow() {
	ctx := context.Background()
	bank, err := client.Open(ctx, servers)
	if err != nil {
		log.Fatal(err)
	}
	defer bank.Close()

	split := client.Split{Parent: 1, Child: 4, Servers: []client.SplitServer{
		{Server: 10, Addr: "d.example:9010"},
		{Server: 11, Addr: "e.example:9011"},
		{Server: 12, Addr: "f.example:9012"},
	}}
	if _, err := bank.CheckGrow(ctx, split); err != nil {
		log.Fatal(err)
	}
	done, err := bank.Grow(ctx, split, func(g client.Growth) { log.Printf("%s %d%%", g.Stage, g.Percent) })
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("the placement table has version", done.Placement)
}
