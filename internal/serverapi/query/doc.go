// Package query declares the kinds of wire.QueryRequest: the number, arguments, answer and pace of
// each. Clients and servers both use these declarations, so they cannot disagree about a request.
//
// # Adding a kind
//
//  1. Declare it in kinds.go with an unused number, and add it to testdata/kinds.txt.
//  2. Give it a row in internal/server/replica/querytable.go, with its cost and its handler.
//  3. Give it a right in internal/network/transport/rights.go.
//
// A test fails until each step is done. Clients then send it with conn.Query.
//
// A server of an earlier release refuses an unknown kind, and an unknown argument that is not
// skippable.
//
// Read first: kinds.go.
package query
