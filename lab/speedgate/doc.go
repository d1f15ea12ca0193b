// Command speedgate counts what payments and common reads cost, and fails if that has risen since a
// baseline commit. It counts instead of timing, so a busy machine does not change the result.
//
// A count runs two processes of this program under cachegrind: one with a real server for each
// cluster, and the Go client. The client sends one batch at a time over loopback. Both run on
// the fake clock of package testing/synctest, and the server's advances only when the client says so.
// The server therefore sees the same ticks between the same batches in every run, and its own timers
// start its checkpoints, packing, indexing and sums. It runs its jobs as in production, and the
// count covers all of its goroutines.
//
// Each process takes a reading before and after the counted batches, and a cost is the difference
// between the two. So it includes neither the start nor the opening of accounts.
//
// Build the program with go build -ldflags=-w. With go run it has no symbols, so cachegrind cannot
// name its functions. To compare two versions of your own:
//
//	go build -ldflags=-w -o /tmp/speedgate ./lab/speedgate
//	/tmp/speedgate count --workload shop --functions 30 --json /tmp/new.json
//	/tmp/speedgate compare /tmp/old.json /tmp/new.json
//
// # Workloads
//
//	shop       8 batches of 1,000 payments by 3,000 customers, with names, a fee, a text id and a reference
//	cross      6 such batches between two clusters; "replica" is the sum of both participants
//	plain      8 batches of 4,096 transfers between numbered accounts, without text
//	idle       the same with 200,000 more accounts, which checkpoints must not write again
//	statement  100 reads of a customer's last 20 lines, from a history that exceeds the server's cache
//	balance    1,000 reads of a customer's balance
//	home       100 home screens: an owner's accounts, holds and last 20 payments
//
// A workload of payments fails unless its run includes checkpoints, packing, indexing and sums. The
// bytes written are the server's to its disk and request log, and the client's to the network.
//
// # Invariants
//
//   - No counted work depends on real time.
//   - The baseline is counted by its own version of this program, in the same run. The two versions
//     share only the command "count --json FILE" and the fields of cost. Only a workload that the
//     baseline lacks is counted by the current version, built against the baseline's packages.
//   - Counts of different workloads are never compared.
//   - The check never skips. It fails without valgrind, or without a baseline that it can fetch.
//
// Read first: check in check.go, then runPair in count.go and runClient in client.go.
//
// # Where to find things
//
//   - Drawing the payments of a count: prepareShop in workload.go.
//   - The workloads that read: prepareStatements in reads.go, and httpRead in httpreads.go.
//   - Deciding whether a cost is too high: compare in compare.go.
//   - Saving cachegrind's counts in the middle of a run: saveInstructions in fork_linux.go.
package main
