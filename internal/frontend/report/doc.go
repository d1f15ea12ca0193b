// Package report defines the JSON that commands print with -o json, where package client has no
// type for it. Field names are stable. Ids, accounts, amounts and balances are strings; server
// numbers and latencies are numbers.
//
// docs/reference/json-fields.md is generated from these types and the comments of their fields.
//
// Read first: Transfer in commands.go.
package report
