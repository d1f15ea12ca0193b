// Package report holds what commands print with -o json beside the answers of package client. Field names are stable and
// documented in docs/CLI.md. Ids, accounts, amounts and balances are strings; server numbers and latencies are numbers.
// The package has no behaviour.
//
// Read first: Transfer in commands.go.
package report
