// Package api defines the values that servers return and package client exposes: amounts, accounts,
// holds, statement lines, history rows and the state of servers.
//
// Package client has an alias for every type, so programs do not need to import this package. The
// compatibility promise of package client covers these types too.
//
// Servers send the structs as JSON, and the command line and the HTTP API print them. A field may be
// added at the end, but never renamed, retyped or removed. Ids, account numbers and amounts are JSON
// strings, because many parsers lose the digits of large numbers. Amounts are in minor units.
//
// The package does no I/O. Read first: Amount in values.go, then AccountInfo in accounts.go.
package api
