// Package lists defines the columns and rows of every list that both the command line and the HTTP
// API export, so that a field that is added here reaches all their formats.
//
// The interfaces were released with their columns in different orders. Each keeps its order, and
// the fields that it lacked follow. A new field goes at the end of its list's fields.
//
// Read first: columns.go, then rows.go. books.go has the company's reports, and hledger.go writes the
// journal for hledger.
package lists
