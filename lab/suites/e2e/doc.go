// Package e2e runs the program's commands on banks of nine real server processes:
//
//	go test -tags e2e -count=1 -timeout 15m ./lab/suites/e2e
//
// What servers do under faults is the simulator's and the chaos test's to check. Here is what people type, and what they see.
// Without the build tag the package is empty. With E2E_RACE=1 in the environment the program is built with the race detector.
//
// TestSiege floods the bank with queries, idle connections, incomplete requests, audits or
// cancellations while 64 callers pay. No server's memory may grow by more than 256 MiB. With -siege 5s
// or longer, throughput must also stay at a third of normal, p99 latency within 250 ms, and no leader
// may change. The tests of limits restrict each process to 1 GiB of memory.
//
// TestPauses stops a follower while the other one's syncs take over a second, and requires that the
// leader stays. With -pauses.all, it measures other failures beside slow disks.
//
// TestPastAudits is small by default. To audit 100 moments, add -run PastAudits -past.moments 100
// -past.payments 2000.
// So is TestClosedBooks; for a larger run, add -run ClosedBooks -books.closes 12 -books.payments 400.
// TestBitFlipsUnderLoad has its full size with -v -run BitFlips -flips.bits 100 -flips.payments 10000.
// The card messages have theirs with -v -run CardMessages -cards.purchases 10000.
package e2e
