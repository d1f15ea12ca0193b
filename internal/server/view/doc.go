// Package view answers queries about one server's applied state: history rows, statements,
// transfers and totals. The answers are types of package api.
//
// It changes nothing. Every answer is bounded, because it is made in the server's event loop, between
// transfers. A query that has to read more returns a Scan, which runs outside the loop.
//
// Read first: View in view.go.
package view
