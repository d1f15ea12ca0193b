// Package serverapi defines the JSON in which servers answer queries. Package view builds these values
// from the applied state.
//
// The client decodes the same types. A type that the client returns unchanged is declared in the
// public package raftbank/api, and has an alias in shared.go. The client has its own version of
// History, with more fields. TestAnswersHaveTheServersFields fails if that lacks a field of the
// server's type.
//
// In JSON, ids, accounts, amounts and balances are strings; indexes, server numbers and latencies are
// numbers; a leader is a server number or null. Pages of events and of statements also have a binary
// encoding, which a request can ask for: see CompactEvents and Compact.
//
// Read first: Payment in payment.go.
package serverapi
