// Package view answers queries about one server's applied state: history rows, statements,
// transfers and totals. The answers are types of package serverapi.
//
// It changes no state, and only keeps what scans and the Summer have added up in a SumCache.
// Every answer is bounded, because it is made in the server's event loop, between
// transfers. A query that has to read more returns a Scan, which runs outside the loop.
//
// After a split, parent and child have the same rows up to it. What concerns a customer's account is
// answered by the shard that has the account now. Events, the bank's own accounts and the bank's totals
// are answered by the shard that wrote the row, under the table of that time.
//
// Read first: View in view.go.
package view
