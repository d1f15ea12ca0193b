// Package api defines the JSON in which servers answer queries. Package view builds these values
// from the applied state.
//
// A type that the client returns unchanged is declared in the public package raftbank/api, and has
// an alias in shared.go. The client decodes the others into types that add fields or parse the
// strings, and TestAnswersHaveTheServersFields there fails if one of those lacks a field.
//
// Ids, accounts, amounts and balances are strings; indexes, server numbers and latencies are
// numbers; a leader is a server number or null.
package api
