// Package view answers queries about one server's applied state: history rows, statements,
// transfers and totals. The answers are types of package api.
//
// It changes nothing. Every answer has a bound, since it is made in the server's loop, between transfers.
//
// Read first: View in view.go.
package view
