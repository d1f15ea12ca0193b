// Package tokencmd has the commands token and key, which work with the bank's key file.
//
// Read first: token.go.
package tokencmd
