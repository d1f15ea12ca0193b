// Package api holds the types in which servers answer questions of people, as JSON. Package view makes them of the applied
// state; package client decodes the same names into types of its own.
//
// Ids, accounts, amounts and balances are strings; indexes, server numbers and latencies are
// numbers; a leader is a server number or null. The package has no behaviour and no dependencies.
package api
