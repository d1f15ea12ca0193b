// Package e2e runs the program's commands on banks of nine real server processes:
//
//	go test -tags e2e -count=1 -timeout 15m ./lab/suites/e2e
//
// What servers do under faults is the simulator's and the chaos test's to check. Here is what people type, and what they see.
// Without the build tag the package is empty. With E2E_RACE=1 in the environment the program is built with the race detector.
//
// TestPastAudits is small by default. To audit 100 moments, add -run PastAudits -past.moments 100
// -past.payments 2000.
// So is TestClosedBooks; for a larger run, add -run ClosedBooks -books.closes 12 -books.payments 400.
// TestBitFlipsUnderLoad has its full size with -v -run BitFlips -flips.bits 100 -flips.payments 10000.
// The card messages have theirs with -v -run CardMessages -cards.purchases 10000.
package e2e
