// Package tokens checks the tokens that callers present to a client server. It keeps the bank's keys
// and revocations, and accepts a token only while a leader has recently confirmed them.
//
// Read first: Verify in verifier.go, then refresh in lists.go.
package tokens
