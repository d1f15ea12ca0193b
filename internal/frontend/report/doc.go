// Package report defines the JSON that commands print with -o json, where package client has no
// type for it. Field names are stable and documented in docs/reference/cli.md. Ids, accounts, amounts and
// balances are strings; server numbers and latencies are numbers.
//
// Read first: Transfer in commands.go.
package report
