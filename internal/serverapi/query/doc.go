// Package query declares the kinds of wire.QueryRequest: the number, arguments, answer and pace of
// each. Clients and servers both use these declarations, so they cannot disagree about a request.
//
// # Adding a kind
//
//  1. Declare it in kinds.go with an unused number, and pin its request in kinds_test.go.
//  2. Give it a row in internal/server/replica/querytable.go, with its cost and its handler.
//  3. Give it a right in internal/network/transport/rights.go.
//
// A test fails until each step is done. Clients then send it with conn.Query.
//
// A server of an earlier release refuses an unknown kind, but ignores an unknown argument. A new
// filter therefore needs a new kind, or a field in the answer that confirms it.
//
// Read first: kinds.go.
package query
