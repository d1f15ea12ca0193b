// Package balances reads the balances that take several requests: those of the company accounts, of
// which every cluster has a share, those of a past time, and all those at the cut of an audit.
//
// Read first: sumShares in company.go, then Closing in closing.go.
package balances
