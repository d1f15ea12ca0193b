package main

import (
	"errors"
	"fmt"

	"raftbank/client"
)

// operate audits the bank, and tries to split a cluster that does not exist.
func operate(bank *client.Client) {
	audit := must(bank.Audit(ctx))
	fmt.Println("audit", *audit.OK, audit.Total, audit.Accounts, len(audit.Shards))

	split := client.Split{Parent: 9, Child: 4, Servers: []client.SplitServer{{6, "127.0.0.1:1"}}}
	_, checked := bank.CheckGrow(ctx, split)
	_, grown := bank.Grow(ctx, split, func(g client.Growth) { fmt.Println(g.Split.Parent, g.Stage) })
	fmt.Println("grow an unknown cluster", code(checked), code(grown))
}

func code(err error) string {
	var e *client.Error
	if !errors.As(err, &e) {
		return fmt.Sprint(err)
	}
	return e.Code
}
