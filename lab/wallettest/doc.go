// Package wallettest plays a customer of examples/wallet, so that the shops in Go and in Python pass
// the same test.
//
// Read first: Visit.
package wallettest
