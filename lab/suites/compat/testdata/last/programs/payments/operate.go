package main

import (
	"errors"
	"fmt"
	"os"

	"raftbank/client"
)

// operate calls the operator's methods.
func operate(bank *client.Client) {
	status := must(bank.Status(ctx))
	first := status.Cluster(1)
	leader := first.LeadingServer()
	_, mayStop := status.Health()
	fmt.Println("status", len(status.Shards), first.Cluster, first.First, first.Last, len(first.Servers), leader.Role, mayStop, status.Growth() == nil)
	fmt.Println("upgrade", status.Upgrade().Level == leader.MaxLevel, len(must(bank.Upgrade(ctx)).Old), must(bank.FinishUpgrade(ctx)).Level == leader.Level)

	check := must(bank.CheckConservation(ctx))
	fmt.Println("check", *check.OK, check.Total, check.Expected, len(check.Shards), len(check.Shards[0].Servers))
	audit := must(bank.Audit(ctx))
	fmt.Println("audit", *audit.OK, audit.Total, audit.Accounts, len(audit.Shards))
	closed := 0
	err := bank.Closing(ctx, audit.Epoch, func(some []client.AccountInfo) error { closed += len(some); return nil })
	fmt.Println("closing", err, closed)
	fmt.Println("in doubt", len(must(bank.InDoubt(ctx)).Shards), "replicas", len(must(bank.Replicas(ctx, 1)).Replicas))

	id := must(client.TransferID("order-1"))
	rows := must(bank.Datastore(ctx, 4, client.DatastoreQuery{ID: id.String()})).Servers[0].Entries
	fmt.Println("rows", len(rows), rows[0].Kind, rows[0].Amount, "explain", len(must(bank.Explain(ctx, id)).Events) > 0)

	backup := must(bank.Backup(ctx, os.Args[2], client.BackupOptions{Version: "shop", Progress: func(done, of uint64) {}}))
	fmt.Println("backup", backup.Rows > 0, backup.New == backup.Rows, backup.Noted, must(bank.Status(ctx)).Backup().IsZero())

	capacity := must(bank.Capacity(ctx))
	fmt.Println("capacity", capacity.Placement, len(capacity.Clusters), capacity.Clusters[1].Cluster, len(must(bank.Status(ctx)).Shards))
	split := client.Split{Parent: 9, Child: 4, Servers: []client.SplitServer{{6, first.Servers[0].Addr}}}
	_, checked := bank.CheckGrow(ctx, split)
	_, grown := bank.Grow(ctx, split, func(g client.Growth) { fmt.Println(g.Split.Parent, g.Stage) })
	fmt.Println("grow an unknown cluster", code(checked), code(grown), must(bank.CancelGrow(ctx)).Stage)
}

func code(err error) string {
	var e *client.Error
	if !errors.As(err, &e) {
		return fmt.Sprint(err)
	}
	return e.Code
}
