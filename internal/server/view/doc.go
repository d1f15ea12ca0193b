// Package view answers questions of people about what one server has applied: rows of its history, statements, transfers,
// sums. The answers are types of package api.
//
// It changes nothing. Every answer has a bound, since it is made in the server's loop, between transfers.
//
// Read first: View in view.go.
package view
